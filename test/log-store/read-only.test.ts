/** `dumpLog` and `readOnly` show what a node would find, and change nothing. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import {
  assertEntries,
  bytesOf,
  chunksOf,
  entries,
  entry,
  index,
  readAll,
  snapshotMeta,
  term,
} from '../../src/log-store/conformance/rig.ts';
import { dumpLog, logStoreOn, type LogStore } from '../../src/log-store/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { createStore as createOwnMedium } from './planted-driver.ts';
import { SlowBytes } from './slow-bytes.ts';
import { createFile, createLevel, createMemory, createSqlite } from './stores.ts';

const NEW = { newStoreId: 'store' };
const READ_ONLY = { newStoreId: 'unused', readOnly: true };
const METADATA = { term: term(3), votedFor: 'b' as NodeId };

function newDirectory(t: TestContext): string {
  const path = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-dumped-')));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** Opens a store, and gives it a vote, a snapshot at 4, and the entries 3 to 9. */
async function fill(store: LogStore): Promise<LogStore> {
  await store.open(NEW);
  await store.write({ metadata: METADATA, entries: entries(1, 6) });
  await store.saveSnapshot(snapshotMeta(4), chunksOf(bytesOf('state')));
  await store.write({ compactThrough: index(2) });
  for (const one of entries(7, 9)) await store.storeEntries([one]);
  return store;
}

async function assertFilled(store: LogStore): Promise<void> {
  const { entries: found, ...rest } = await dumpLog(store);
  assert.deepEqual(rest, { storeId: 'store', metadata: METADATA, snapshot: snapshotMeta(4) });
  assertEntries(found, entries(3, 9));
}

function pathsIn(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.toSorted().map((name) => join(directory, name));
}

/** The names, dates and contents of a directory and of everything in it. */
function stateOf(directory: string): string[] {
  return [directory, ...pathsIn(directory)].map((path) => {
    const stat = statSync(path, { bigint: true });
    const hash = createHash('sha256').update(stat.isFile() ? readFileSync(path) : '');
    return `${path} ${stat.mtimeNs} ${hash.digest('hex')}`;
  });
}

function fileWith(directory: string, text: string): string {
  const has = (path: string) => statSync(path).isFile() && readFileSync(path).includes(text);
  return pathsIn(directory).find(has)!;
}

for (const create of [createFile, createSqlite, createLevel]) {
  const name = create.name.replace('create', '').toLowerCase();

  test(`[LOG-82] ${name}: a dump changes no file, and the store opens afterwards`, async (t) => {
    const directory = newDirectory(t);
    const store = await fill(create(directory));
    await store.close();
    const before = stateOf(directory);
    await assertFilled(store);
    assert.deepEqual(stateOf(directory), before);
    await store.open(NEW);
    await store.storeEntries([entry(10)]);
    await store.close();
  });

  test(`[LOG-82] ${name}: what a crash has left is read, and stays`, async (t) => {
    const [running, crashed] = [newDirectory(t), newDirectory(t)];
    const store = await fill(create(running));
    cpSync(running, crashed, { recursive: true });
    await store.close();
    const snapshot = fileWith(crashed, 'state');
    writeFileSync(snapshot.replace(/\d+$/, '9'), 'an unfinished snapshot');
    const before = stateOf(crashed);
    await assertFilled(create(crashed));
    assert.deepEqual(stateOf(crashed), before);
  });

  test(`[LOG-82] ${name}: a mistyped path is rejected, and not created`, async (t) => {
    const directory = newDirectory(t);
    for (const path of [directory, join(directory, 'typo')]) {
      const expected = { code: 'data-directory', message: /there is no log store in/ };
      await assert.rejects(dumpLog(create(path)), expected);
    }
    assert.deepEqual(readdirSync(directory), []);
  });

  test(`[LOG-82] ${name}: the store of a running node is rejected`, async (t) => {
    const directory = newDirectory(t);
    const store = await fill(create(directory));
    await assert.rejects(dumpLog(create(directory)), { code: 'data-in-use' });
    await assert.rejects(dumpLog(store), { code: 'data-in-use' });
    await store.storeEntries([entry(10)]);
    await store.close();
  });

  test(`[LOG-82] ${name}: damage is reported, and left as it is`, async (t) => {
    const directory = newDirectory(t);
    await (await fill(create(directory))).close();
    const file = fileWith(directory, 'entry 7');
    writeFileSync(file, readFileSync(file, 'latin1').replaceAll('entry 7', 'entry X'), 'latin1');
    const before = stateOf(directory);
    const expected = { code: 'corrupt-data', message: /^(?!.*holdfast-read-)/ };
    await assert.rejects(dumpLog(create(directory)), expected);
    assert.deepEqual(stateOf(directory), before);
  });

  test(`[LOG-82] ${name}: a read-only store reads its snapshot, and rejects writes`, async (t) => {
    const directory = newDirectory(t);
    const store = await fill(create(directory));
    await store.close();
    await store.open(READ_ONLY);
    assert.deepEqual(await readAll((await store.openSnapshot())!), bytesOf('state'));
    const expected = { code: 'invalid-argument', message: /read-only/ };
    await assert.rejects(store.storeEntries([entry(10)]), expected);
    await assert.rejects(store.deleteRange(index(9), index(9)), expected);
    await assert.rejects(store.saveSnapshot(snapshotMeta(9), chunksOf(bytesOf('.'))), expected);
    assert.equal((await store.lastEntry())?.index, 9);
    await store.close();
  });
}

test('[LOG-82] the temporary copy of a database is deleted, also after an error', async (t) => {
  const [directory, temporary] = [newDirectory(t), newDirectory(t)];
  const store = await fill(createSqlite(directory));
  await store.close();
  const variable = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';
  const usual = tmpdir();
  t.after(() => void (process.env[variable] = usual));
  process.env[variable] = temporary;
  await store.open(READ_ONLY);
  assert.equal(readdirSync(temporary).length, 1);
  await store.close();
  writeFileSync(join(directory, 'log.db'), 'no database');
  await assert.rejects(dumpLog(store), { message: /dumped-.*log\.db is not a holdfast log store/ });
  assert.deepEqual(readdirSync(temporary), []);
});

test('[LOG-82] an empty database file is no store', async (t) => {
  const directory = newDirectory(t);
  writeFileSync(join(directory, 'log.db'), '');
  await assert.rejects(dumpLog(createSqlite(directory)), { message: /there is no log store in/ });
});

test('[LOG-82] a log that its snapshot replaces is not shown, and not deleted', async () => {
  const bytes = new SlowBytes();
  const store = await fill(logStoreOn(bytes));
  await store.saveSnapshot(snapshotMeta(20), chunksOf(bytesOf('from the leader')));
  await store.close();
  bytes.calls.length = 0;
  const dump = await dumpLog(store);
  assert.deepEqual([dump.snapshot?.index, dump.entries], [20, []]);
  assert.ok(!bytes.calls.includes('write'));
});

test('[LOG-82] a ByteStore and a store in memory are read only once they exist', async () => {
  for (const store of [logStoreOn(new SlowBytes()), createMemory()]) {
    await assert.rejects(dumpLog(store), { code: 'data-directory' });
    await (await fill(store)).close();
    await assertFilled(store);
  }
});

test("[LOG-82] a user's BlockMedium is not opened, since it might write", async (t) => {
  const directory = newDirectory(t);
  const expected = { code: 'invalid-argument', message: /cannot be opened read-only/ };
  await assert.rejects(dumpLog(createOwnMedium(directory)), expected);
  assert.deepEqual(readdirSync(directory), []);
});

test('[LOG-82] dumpLog rejects a path in place of a store', async () => {
  await assert.rejects(dumpLog('data/a' as never), { message: /takes a log store/ });
});
