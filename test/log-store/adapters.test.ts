/** Guarantees of the built-in durable stores only: foreign directories, and write-ahead logs. */
import assert from 'node:assert/strict';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import Database from 'better-sqlite3';
import type { ErrorCode } from '../../src/base/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { Entry, LogStore } from '../../src/log-store/index.ts';
import { Child } from '../../src/log-store/conformance/child.ts';
import {
  assertLog,
  assertRejects,
  chunksOf,
  entries,
  index,
  snapshotMeta,
  term,
} from '../../src/log-store/conformance/rig.ts';
import { crashScript } from '../../src/log-store/conformance/crash-script.ts';
import { createFile, createLevel, createSqlite, module } from './stores.ts';
import { withRig } from './with-rig.ts';

const KINDS = [
  { exportName: 'createSqlite', create: createSqlite, location: 'log.db' },
  { exportName: 'createLevel', create: createLevel, location: 'log' },
  { exportName: 'createFile', create: createFile, location: 'log' },
] as const;
/** The stores whose driver keeps a write-ahead log. */
const DRIVEN = KINDS.slice(0, 2);
type Kind = (typeof KINDS)[number];

function ignoreCase(): void {}

function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true }).map((name) => join(directory, String(name)));
}

async function rejectedUntouched(
  store: LogStore,
  files: readonly string[],
  code: ErrorCode = 'data-directory',
): Promise<void> {
  const before = files.map((file) => readFileSync(file));
  const error = await assertRejects(code, store.open({ newStoreId: 'x' }));
  assert.match(error.message, /[;:]/, 'says what to do');
  await assertRejects(code, store.destroy());
  assert.deepEqual(
    files.map((file) => readFileSync(file)),
    before,
  );
}

for (const kind of KINDS) {
  const name = kind.create('.').kind;

  test(`[L3] [LOG-18] ${name}: a directory with other files is rejected and left untouched`, () =>
    withRig(kind.create, async (rig, directory) => {
      const path = join(directory, kind.location);
      let file = path;
      if (kind.location === 'log') {
        mkdirSync(path);
        file = join(path, 'CURRENT');
      }
      writeFileSync(
        file,
        'the only copy of my thesis, which is longer than any header is\n'.repeat(3),
      );
      await rejectedUntouched(rig.create(directory), [file]);
    }));

  test(`[LOG-18] ${name}: a store of a later version is rejected untouched`, () =>
    withRig(kind.create, async (rig, directory) => {
      await (await rig.open(directory)).close();
      const path = join(directory, kind.location);
      const file = kind.location === 'log' ? join(path, 'HOLDFAST') : path;
      const bytes = readFileSync(file);
      if (kind.location === 'log') bytes.write('9', bytes.indexOf('layout ') + 7);
      else bytes.writeUInt32BE(9, 60);
      writeFileSync(file, bytes);
      await rejectedUntouched(rig.create(directory), [file], 'wrong-version');
    }));

  test(`[LOG-18] ${name}: a directory that cannot be made is rejected`, () =>
    withRig(kind.create, async (rig, directory) => {
      writeFileSync(join(directory, 'file'), '');
      const below = join(directory, 'file', 'below');
      await assertRejects('data-directory', kind.create(below).open({ newStoreId: 'x' }));
      assert.equal(
        await rig.open(join(directory, 'made', 'on', 'the', 'way')).then((s) => s.kind),
        name,
      );
    }));

  test(`[LOG-19] ${name}: destroy leaves no file behind`, () =>
    withRig(kind.create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 10));
      await store.close();
      await store.destroy();
      assert.deepEqual(readdirSync(directory), []);
      await store.destroy();
    }));

  test(`[LOG-516] ${name}: a relative path survives a change of the working directory`, () =>
    withRig(kind.create, async (rig, directory) => {
      const before = process.cwd();
      process.chdir(directory);
      const store = kind.create('.');
      process.chdir(before);
      await store.open({ newStoreId: 'relative' });
      try {
        await store.storeEntries(entries(1, 4));
        await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(10)));
      } finally {
        await store.close();
      }
      const reopened = await rig.open(directory);
      assert.equal(reopened.lastIndex(), 4);
      assert.ok(filesBelow(directory).some((path) => /snapshot-\d+$/.test(path)));
    }));

  test(`[LOG-30] ${name}: a store whose destroy was interrupted opens empty`, () =>
    withRig(kind.create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 10));
      await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(10)));
      await store.close();
      // A directory cannot be removed like a file, so `destroy` fails at this point.
      const snapshot = filesBelow(directory).find((path) => /snapshot-\d+$/.test(path))!;
      rmSync(snapshot);
      mkdirSync(snapshot);
      await assert.rejects(store.destroy());
      rmSync(snapshot, { recursive: true });
      const next = rig.create(directory);
      assert.equal((await next.open({ newStoreId: 'next' })).storeId, 'next');
      assert.equal(next.hasData(), false);
      await next.close();
      await next.destroy();
      assert.deepEqual(readdirSync(directory), []);
    }));
}

for (const kind of DRIVEN) {
  const name = kind.create('.').kind;

  test(`[LOG-10] [LOG-23] ${name}: damage within the write-ahead log is reported`, () =>
    withRig(kind.create, async (rig, directory) => {
      const { file, expected } = await killedChild(kind, directory, 7);
      const intact = readFileSync(file);
      // Damage the first third, so that many acknowledged writes follow it.
      for (const share of [0.05, 0.1, 0.2, 0.3]) {
        const bytes = Buffer.from(intact);
        bytes[Math.floor(bytes.length * share)]! ^= 4;
        writeFileSync(file, bytes);
        await assertRejects('corrupt-data', rig.open(directory));
        await assertRejects('corrupt-data', rig.open(directory));
      }
      writeFileSync(file, intact);
      await assertLog(await rig.open(directory), expected);
    }));

  test(`[LOG-23] ${name}: a torn end of the write-ahead log is dropped`, () =>
    withRig(kind.create, async (rig, directory) => {
      const { file, expected } = await killedChild(kind, directory, 9);
      const bytes = readFileSync(file);
      writeFileSync(file, bytes.subarray(0, bytes.length - 10));
      await assertLog(await rig.open(directory), expected);
    }));
}

test('[LOG-26] sqlite: opening cuts off what a torn transaction left', () =>
  withRig(KINDS[0].create, async (rig, directory) => {
    const { file, expected } = await killedChild(KINDS[0], directory, 9);
    const bytes = readFileSync(file);
    const frameBytes = 24 + bytes.readUInt32BE(8);
    const frames = (bytes.length - 32) / frameBytes;
    const frameAt = (number: number): Buffer => {
      const at = 32 + (number - 1) * frameBytes;
      return bytes.subarray(at, at + frameBytes);
    };
    // A torn frame of one transaction, and behind it two frames of another that had gone further.
    const torn = Buffer.from(frameAt(frames));
    torn.writeUInt32BE(0, 4);
    const alone = Buffer.concat([bytes, torn]);
    writeFileSync(file, alone);
    const store = await rig.open(directory);
    await assertLog(store, expected);
    assert.equal(readFileSync(file).length, bytes.length, 'it is cut away');
    await store.close();
    writeFileSync(file, Buffer.concat([alone, frameAt(frames), frameAt(frames)]));
    await assertRejects('corrupt-data', rig.open(directory));
  }));

function isLog(path: string): boolean {
  return /\d+\.log$|-wal$/.test(path);
}

/** Lets a child work until it is killed; returns the newest log and what the store must hold. */
async function killedChild(
  kind: Kind,
  directory: string,
  seed: number,
): Promise<{ file: string; expected: readonly Entry[] }> {
  const { create, exportName } = kind;
  const count = 8;
  const options = { test: ignoreCase, create, module, exportName };
  const child = new Child(options, { type: 'work', directory, seed, count });
  await child.waitForLine('never said');
  await child.ended('killed');
  const logs = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter(isLog);
  // The last operation is a snapshot; without it, or with all, the entries are the same.
  const expected = crashScript(seed, count).states.at(-1)!.entries;
  return { file: join(directory, logs.toSorted().at(-1)!), expected };
}

const LOSSES = [
  { what: 'the last block', sql: 'DELETE FROM block WHERE first = 7', record: 'entry', index: 7 },
  { what: 'the first block', sql: 'DELETE FROM block WHERE first = 4', record: 'entry', index: 4 },
  { what: 'a block between', sql: 'DELETE FROM block WHERE first = 5', record: 'entry', index: 5 },
  { what: 'every block', sql: 'DELETE FROM block', record: 'entry', index: 4 },
  { what: 'the vote', sql: "DELETE FROM record WHERE name = 'metadata'", record: 'metadata' },
  { what: 'the snapshot', sql: "DELETE FROM record WHERE name = 'snapshot'", record: 'snapshot' },
  { what: 'the identity', sql: "DELETE FROM record WHERE name = 'identity'", record: 'identity' },
] as const;

for (const { what, sql, ...details } of LOSSES) {
  test(`[LOG-10] sqlite: the loss of ${what} is reported`, () =>
    withRig(KINDS[0].create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 4));
      await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(300_000)));
      const votedFor = 'a' as NodeId;
      await store.write({ metadata: { term: term(1), votedFor }, compactThrough: index(3) });
      for (const from of [5, 7]) await store.storeEntries(entries(from, from + 1));
      await store.close();
      const db = new Database(join(directory, 'log.db'));
      assert.equal(db.exec(sql), db);
      db.close();
      const { cause } = await assertRejects('corrupt-data', rig.open(directory));
      assert.deepEqual(cause, details);
    }));
}

for (const kind of KINDS) {
  const { kind: name } = kind.create('.');

  test(`[LOG-10] ${name}: a shortened or missing snapshot file is reported`, () =>
    withRig(kind.create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.storeEntries(entries(1, 4));
      await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(300_000)));
      await store.close();
      const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
      const file = join(
        directory,
        names.find((one) => one.includes('snapshot-'))!,
      );
      const { size } = statSync(file);
      for (const left of [size - 1, 262_158, 1, 0]) {
        truncateSync(file, left);
        const { cause } = await assertRejects('corrupt-data', rig.open(directory));
        assert.deepEqual(cause, { record: 'snapshot' }, `${left} bytes of ${size} left`);
      }
      rmSync(file);
      await assertRejects('corrupt-data', rig.open(directory));
    }));

  test(`[LOG-508] ${name}: other work goes on while a long log is opened`, () =>
    withRig(kind.create, async (rig, directory) => {
      const store = await rig.open(directory);
      const data = new Uint8Array(1024 * 1024);
      for (let at = 1; at <= 30; at++) await store.storeEntries(entries(at, at, { data }));
      await store.close();
      let turns = 0;
      const count = (): void => {
        turns++;
        if (turns < 1000) setImmediate(count);
      };
      const opening = rig.open(directory);
      count();
      await opening;
      assert.ok(turns > 3, `${turns} turns`);
    }));

  test(`[LOG-13] ${name}: an incomplete snapshot is removed after a crash`, () =>
    withRig(kind.create, async (rig, directory) => {
      const store = await rig.open(directory);
      await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(10)));
      await store.close();
      const filesOf = (): string[] =>
        readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((one) =>
          one.includes('snapshot-'),
        );
      const [current] = filesOf();
      const staged = current!.replace(/\d+$/, '7');
      writeFileSync(join(directory, staged), 'the beginning of a chunk');
      const reopened = await rig.open(directory);
      assert.deepEqual(filesOf(), [current]);
      await reopened.close();
      await reopened.destroy();
      assert.deepEqual(readdirSync(directory), []);
    }));
}
