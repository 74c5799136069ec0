/** What `logStoreOn` promises to a `ByteStore`, and how it reports a faulty one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import {
  assertEntries,
  assertLog,
  bytesOf,
  chunksOf,
  entries,
  entry,
  index,
  snapshotMeta,
  term,
} from '../../src/log-store/conformance/rig.ts';
import { logStoreOn, type ByteStore } from '../../src/log-store/index.ts';
import { CHUNK_BYTES } from '../../src/log-store/record-codec.ts';
import { SlowBytes } from './slow-bytes.ts';

const NEW = { newStoreId: 'store' };

/** An open store with the entries 1 to 9, in three blocks. */
async function filled() {
  const bytes = new SlowBytes();
  const store = logStoreOn(bytes);
  await store.open(NEW);
  for (const first of [1, 4, 7]) await store.storeEntries(entries(first, first + 2));
  return { bytes, store };
}

function failAt(bytes: SlowBytes, call: string, error: Error): void {
  bytes.during = (one) => {
    if (one === call) throw error;
  };
}

test('[LOG-80] the keys are those that every release reads', async () => {
  const { bytes, store } = await filled();
  await store.storeMetadata({ term: term(1), votedFor: undefined });
  await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(CHUNK_BYTES + 1)));
  assert.equal(
    [...bytes.values.keys()].toSorted().join(' '),
    'block-1 block-4 block-7 chunk-1-0 chunk-1-1 head identity metadata snapshot',
  );
});

test('[LOG-80] a write is one call, and a read fetches only the blocks that it needs', async () => {
  const { bytes, store } = await filled();
  await store.close();
  await store.open(NEW);
  bytes.calls.length = 0;
  await store.storeEntries(entries(10, 12));
  assertEntries(await store.slice(index(6), index(7), Infinity), entries(6, 7));
  assert.deepEqual(bytes.calls, ['write', 'get block-4', 'get block-7']);
});

test('[LOG-37] replaced and unfinished snapshots lose their keys', async () => {
  const { bytes, store } = await filled();
  const chunkKeys = () => [...bytes.values.keys()].filter((key) => key.startsWith('chunk-'));
  for (const at of [3, 6]) await store.saveSnapshot(snapshotMeta(at), chunksOf(bytesOf('state')));
  assert.deepEqual(chunkKeys(), ['chunk-2-0']);
  await store.close();
  bytes.values.set('chunk-3-0', bytesOf('left by a crash'));
  await store.open(NEW);
  assert.deepEqual(chunkKeys(), ['chunk-2-0']);
});

test('[LOG-3] a read that has begun is not torn by a truncation', async () => {
  const { store } = await filled();
  const reading = store.slice(index(1), index(9), Infinity);
  const writing = store.write({ truncateFrom: index(4), entries: [entry(4, { term: 2 })] });
  assertEntries(await reading, entries(1, 9));
  await writing;
  await assertLog(store, [...entries(1, 3), entry(4, { term: 2 })]);
});

test('[LOG-3] an append does not wait for a long read', async () => {
  const { bytes, store } = await filled();
  const reading = store.dump();
  await store.write({ metadata: { term: term(5), votedFor: undefined }, entries: [entry(10)] });
  assert.ok(bytes.calls.lastIndexOf('write') > bytes.calls.indexOf('get block-1'));
  assert.ok(!bytes.calls.includes('get block-7'));
  const dump = await reading;
  assertEntries(dump.entries, entries(1, 9));
  assert.equal(dump.metadata.term, 0);
});

test('[LOG-12] close waits for the reads of entries and of a snapshot', async () => {
  const { bytes, store } = await filled();
  await store.saveSnapshot(snapshotMeta(3), chunksOf(new Uint8Array(6 * CHUNK_BYTES)));
  for (const read of [
    async () => void store.slice(index(1), index(9), Infinity),
    async () => void (await store.openSnapshot())!.read(0, Infinity),
  ]) {
    await read();
    await store.close();
    await store.open(NEW);
    assert.equal(bytes.calls[bytes.calls.lastIndexOf('close') + 1], 'open');
  }
});

test('[LOG-14] a replaced snapshot stays until a read that has begun is over', async () => {
  const { bytes, store } = await filled();
  const state = new Uint8Array(3 * CHUNK_BYTES).fill(7);
  await store.saveSnapshot(snapshotMeta(3), chunksOf(state));
  const reader = (await store.openSnapshot())!;
  await store.saveSnapshot(snapshotMeta(6), chunksOf(bytesOf('newer')));
  const [read] = await Promise.all([reader.read(0, state.length), reader.close()]);
  assert.deepEqual(read, state);
  assert.ok(!bytes.values.has('chunk-1-0'));
});

for (const call of ['open', 'keys', 'get head', 'get block-4', 'get chunk-1-0']) {
  test(`[LOG-81] a failure of ${call} is not reported as damage`, async () => {
    const { bytes, store } = await filled();
    await store.saveSnapshot(snapshotMeta(3), chunksOf(bytesOf('state')));
    await store.close();
    const cause = new Error('connection lost');
    failAt(bytes, call, cause);
    const message = `\`${call.split(' ')[0]}\` of the ByteStore failed: connection lost`;
    await assert.rejects(store.open(NEW), { code: 'disk-failed', message, cause });
    assert.equal(bytes.calls.at(-1), 'close');
    bytes.during = () => {};
    await store.open(NEW);
    await assertLog(store, entries(1, 9));
  });
}

test('[LOG-81] a full disk and a lock keep their codes', async () => {
  const { bytes, store } = await filled();
  failAt(bytes, 'write', Object.assign(new Error('no space'), { code: 'ENOSPC' }));
  await assert.rejects(store.storeEntries([entry(10)]), { code: 'disk-full', outcome: 'unknown' });
  await store.close();
  failAt(bytes, 'open', new HoldfastError('data-in-use', 'locked'));
  await assert.rejects(store.open(NEW), { code: 'data-in-use', message: 'locked' });
});

test('[LOG-81] a store that has lost its lock acknowledges nothing', async () => {
  const { bytes, store } = await filled();
  Object.assign(bytes, { ownershipLost: () => new HoldfastError('data-in-use', 'taken over') });
  await assert.rejects(store.storeEntries([entry(10)]), { code: 'data-in-use' });
});

test('[LOG-81] a missing method is named at once', () => {
  const partial = { open() {}, keys() {}, get() {}, close() {} } as unknown as ByteStore;
  assert.throws(() => logStoreOn(partial), { message: /this one lacks write, destroy:/ });
  assert.throws(() => logStoreOn(undefined as never), { code: 'invalid-argument' });
});

const WRONG_RESULTS: readonly [fault: string, methods: object, message: RegExp][] = [
  ['rows as keys', { keys: async () => [{ key: 'head' }] }, /`keys\(\)`.*an array of strings/],
  ['no keys', { keys: async () => [] }, /`keys` must list every key/],
  ['null as a value', { get: async () => null }, /`get\('identity'\)`.* to null: .*undefined/],
  ['text as a value', { get: async () => 'AAEC' }, /resolved to 'AAEC': .*a Uint8Array/],
];

for (const [fault, methods, message] of WRONG_RESULTS) {
  test(`[LOG-81] a store that gives ${fault} is rejected, and keeps its data`, async () => {
    const { bytes, store } = await filled();
    await store.close();
    const before = new Map(bytes.values);
    Object.assign(bytes, methods);
    await assert.rejects(store.open({ newStoreId: 'other' }), {
      code: 'invalid-argument',
      message,
    });
    assert.deepEqual(bytes.values, before);
  });
}

test('[LOG-18] a ByteStore with other keys is rejected untouched', async () => {
  const bytes = new SlowBytes();
  bytes.values.set('user-7', bytesOf('Ada'));
  await assert.rejects(logStoreOn(bytes).open(NEW), { code: 'data-directory', message: /user-7/ });
  assert.deepEqual([...bytes.values.keys()], ['user-7']);
});

for (const key of ['identity', 'head', 'block-1', 'block-4', 'block-7']) {
  test(`[LOG-10] a ByteStore that has lost the key ${key} is damaged`, async () => {
    const { bytes, store } = await filled();
    await store.saveSnapshot(snapshotMeta(3), chunksOf(bytesOf('state')));
    await store.close();
    bytes.values.delete(key);
    await assert.rejects(store.open(NEW), { code: 'corrupt-data' });
  });
}
