/** Only one store at a time may use a path, and a store detects the loss of its newest writes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertLog, assertRejects, entries, entry } from '../../src/log-store/conformance/rig.ts';
import type { LogIndex, NodeId, Term } from '../../src/raft/index.ts';
import { createFile, createLevel, createSqlite } from './stores.ts';
import { withRig } from './with-rig.ts';

const STORES = new URL('stores.js', import.meta.url).href;
const KINDS = [
  { name: 'sqlite', create: createSqlite, exportName: 'createSqlite', owner: 'log.db-owner' },
  { name: 'level', create: createLevel, exportName: 'createLevel', owner: 'log/HOLDFAST.owner' },
  { name: 'file', create: createFile, exportName: 'createFile', owner: 'log/HOLDFAST.owner' },
] as const;

/** Writes after which a store has neither more entries nor a higher term, and one more entry. */
const LAST_WRITES = [
  { what: 'one more entry', write: { entries: [entry(7, { term: 5 })] } },
  { what: 'a vote', write: { metadata: { term: 5 as Term, votedFor: 'n2' as NodeId } } },
  {
    what: 'entries that replaced as many others',
    write: { truncateFrom: 4 as LogIndex, entries: entries(4, 6, { term: 5 }) },
  },
] as const;

/** The outcome for another process that opens the store in this directory. */
function fromElsewhere(exportName: string, directory: string): string {
  const script = `
    const { ${exportName}: create } = await import(process.argv[1]);
    await create(process.argv[2]).open({ newStoreId: 'other' }).then(
      () => console.log('opened'),
      (error) => console.log(error.code),
    );
    process.exit();`;
  const options = ['--input-type=module', '-e', script, STORES, directory];
  return spawnSync(process.execPath, options, { encoding: 'utf8' }).stdout.trim();
}

for (const { name, create, exportName, owner } of KINDS) {
  test(`[LOG-32] ${name}: a rejected second open does not drop the lock of a store`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 3));
      await assertRejects('data-in-use', rig.open(directory));
      await assertRejects('data-in-use', create(directory).destroy());
      cpSync(directory, rig.directory(), { recursive: true });
      assert.equal(fromElsewhere(exportName, directory), 'data-in-use');
      await store.close();
      assert.equal(fromElsewhere(exportName, directory), 'opened');
    }));

  test(`[LOG-32] ${name}: a store stays locked while its owner touches the owner file`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 3));
      await store.close();
      const file = join(directory, owner);
      writeFileSync(file, 'process 7 has the store beside this file open\nanother network\n');
      const touching = setInterval(() => utimesSync(file, new Date(), new Date()), 100);
      await assertRejects('data-in-use', rig.open(directory));
      clearInterval(touching);
      await assertLog(await rig.open(directory), entries(1, 3));
    }));

  test(`[LOG-513] ${name}: an owner is seen though the attributes of its file are old`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 3));
      await store.close();
      const file = join(directory, owner);
      let count = 0;
      // Simulates a network disk whose cached attributes are some seconds old.
      const touch = (): void => {
        writeFileSync(file, `process 7 has the store\nanother network\n${100 + count++}\n`);
        utimesSync(file, 1, 1);
      };
      touch();
      const touching = setInterval(touch, 100);
      try {
        await assertRejects('data-in-use', rig.open(directory));
      } finally {
        clearInterval(touching);
      }
      await assertLog(await rig.open(directory), entries(1, 3));
    }));

  test(`[LOG-32] ${name}: a store that another owner has taken rejects writes`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 3));
      const file = join(directory, owner);
      const own = readFileSync(file, 'utf8');
      writeFileSync(`${file}.other`, `${own}of another owner\n`);
      renameSync(`${file}.other`, file);
      await assertRejects('data-in-use', store.storeEntries(entries(4, 4)));
    }));

  test(`[LOG-32] ${name}: a store whose files were deleted rejects writes`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 3));
      renameSync(directory, `${directory}-away`);
      const error = await assertRejects('disk-failed', store.storeEntries(entries(4, 4)));
      assert.match(error.message, /deleted or moved away/);
      renameSync(`${directory}-away`, directory);
    }));

  test(`[LOG-33] ${name}: a log that lost its end is rejected as damaged`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      for (let at = 1; at <= 20; at++) {
        await store.storeEntries([entry(at, { data: new Uint8Array(9000) })]);
      }
      const image = rig.directory();
      cpSync(directory, image, { recursive: true });
      const names = readdirSync(image, { recursive: true, encoding: 'utf8' });
      const log = names.find((one) => /\d+\.log$|-wal$/.test(one))!;
      truncateSync(join(image, log), 100_000);
      await assertRejects('corrupt-data', rig.open(image));
      await assertRejects('corrupt-data', rig.open(image));
    }));

  for (const { what, write } of LAST_WRITES) {
    test(`[LOG-33] ${name}: a log that ends before ${what} is rejected`, () =>
      withRig(create, async (rig, directory) => {
        const store = await rig.open(directory);
        const metadata = { term: 5 as Term, votedFor: undefined };
        await store.write({ metadata, entries: entries(1, 6) });
        const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
        const logs = names.filter((one) => /\d+\.log$|-wal$/.test(one));
        const before = logs.map((log) => [log, readFileSync(join(directory, log))] as const);
        await store.write(write);
        const image = rig.directory();
        cpSync(directory, image, { recursive: true });
        for (const [log, bytes] of before) writeFileSync(join(image, log), bytes);
        await assertRejects('corrupt-data', rig.open(image));
        await store.close();
        await rig.open(directory);
      }));
  }

  test(`[LOG-33] ${name}: a store with an older vote than the acknowledged one is rejected`, () =>
    withRig(create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeMetadata({ term: 3 as Term, votedFor: undefined });
      await store.close();
      const older = rig.directory();
      cpSync(directory, older, { recursive: true });
      const again = await rig.open(directory);
      await again.storeMetadata({ term: 4 as Term, votedFor: undefined });
      await again.close();
      const mark = owner.replace(/owner$/, 'acknowledged');
      copyFileSync(join(directory, mark), join(older, mark));
      await assertRejects('corrupt-data', rig.open(older));
    }));
}

test('[LOG-33] sqlite: the database file without its write-ahead log is rejected', () =>
  withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    for (let at = 1; at <= 700; at++) await store.storeEntries(entries(at, at));
    const image = join(directory, 'image');
    mkdirSync(image);
    copyFileSync(join(directory, 'log.db'), join(image, 'log.db'));
    for (let tries = 0; tries < 2; tries++) {
      const { message } = await assertRejects('corrupt-data', rig.open(image));
      assert.match(message, /log\.db-wal, which is missing: restore both files together/);
    }
    await store.close();
    copyFileSync(join(directory, 'log.db'), join(image, 'log.db'));
    await assertLog(await rig.open(image), entries(1, 700));
  }));
