/** Checks a store over a node's whole life: many entries and snapshots, restarts, reinstalls. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { inspect } from 'node:util';
import type { Entry, NodeId } from '../../raft/index.ts';
import type { LogStore, RecoveredLog } from '../contract.ts';
import { copyLogStore } from '../fill/copy-store.ts';
import { markedBy, markOf } from '../fill/incomplete.ts';
import { MemoryLogStore } from '../memory.ts';
import { CHUNK_BYTES } from '../record-codec.ts';
import { applied, assertModel, contentOf, EMPTY_MODEL, perform } from './model.ts';
import type { Model, Operation } from './model.ts';
import { Random } from './random.ts';
import { assertLog, bytesOf, chunksOf, entries, entry, index, snapshotMeta, term } from './rig.ts';
import type { Define, Rig } from './rig.ts';

/** Writes a vote, entries and a snapshot, which differ with `life`. Returns the store's content. */
async function fill(store: LogStore, life: number): Promise<Model> {
  const metadata = { term: term(9 - life), votedFor: 'b' as NodeId };
  const data = new Random(life).noise(CHUNK_BYTES + 100);
  const operations: Operation[] = [
    { type: 'write', batch: { metadata, entries: entries(1, 3, { data: bytesOf(`${life}`) }) } },
    { type: 'snapshot', meta: snapshotMeta(2), data },
    { type: 'write', batch: { entries: entries(4, 9 - life), compactThrough: index(1) } },
  ];
  for (const operation of operations) await perform(store, operation);
  return operations.reduce(applied, EMPTY_MODEL);
}

/** A node does this when it is reinstalled, and a replica when it becomes a member again. */
async function startsAnewAfterDestroy(rig: Rig): Promise<void> {
  const directory = rig.directory();
  const store = rig.create(directory);
  for (const life of [1, 2, 3]) {
    const { storeId } = await store.open({ newStoreId: `life ${life}` });
    assert.equal(storeId, `life ${life}`, `\`open\` gave the id '${storeId}' after \`destroy\``);
    await assertModel(store, EMPTY_MODEL);
    const content = await fill(store, life);
    await store.close();
    await store.open({ newStoreId: 'another' });
    await assertModel(store, content);
    await store.close();
    for (let times = 0; times < life; times++) await store.destroy();
    const left = existsSync(directory) ? readdirSync(directory) : [];
    assert.ok(left.length === 0, `\`destroy\` left '${left.join("', '")}'`);
  }
}

/** A program may open its store again after a tool has used another object for the same data. */
async function readsAgainAfterClose(rig: Rig): Promise<void> {
  const directory = rig.directory();
  const stores = [rig.create(directory), rig.create(directory)];
  for (let at = 1; at <= 5; at++) {
    const store = stores[at % 2]!;
    await store.open({ newStoreId: 'shared' });
    await assertLog(store, entries(1, at - 1));
    await store.storeEntries([entry(at)]);
    await store.close();
  }
}

/** The log of replicas, or of a restored cluster, begins at an index that is made from the date. */
const WIDE_EDGES = [10 ** 12, 2 ** 48, 10 ** 15, 2 ** 52];

/** Writes single entries around the indexes at which keys get another digit or byte. */
async function ordersLargeIndexes(rig: Rig): Promise<void> {
  const directory = rig.directory();
  const store = await rig.open(directory);
  for (const edge of [10, 100, 2 ** 8, 2 ** 16, 10 ** 6, 2 ** 31, 2 ** 32, ...WIDE_EDGES]) {
    await store.write({ truncateFrom: store.firstIndex() });
    await store.saveSnapshot(snapshotMeta(edge - 3), chunksOf());
    const log = entries(edge - 2, edge + 2);
    for (const one of log) await store.storeEntries([one]);
    await store.write({ truncateFrom: index(edge + 1) });
    await store.close();
    await store.open({ newStoreId: 'again' });
    await assertLog(store, log.slice(0, 3));
  }
}

/** Compares each number in `expected` with the one at the same path in `found`. */
function assertNumbers(path: string, found: unknown, expected: unknown): void {
  if (typeof expected === 'number' && found !== expected) {
    const rule = 'a store must keep terms, indexes and times of up to 53 bits';
    assert.fail(`\`${path}\` is ${inspect(found)} instead of ${expected}: ${rule}`);
  }
  for (const [name, part] of Object.entries(expected instanceof Object ? expected : {})) {
    assertNumbers(`${path}.${name}`, Reflect.get(Object(found), name), part);
  }
}

/** Replicas and restored clusters make terms from the date, and 2^32 ms are only 50 days. */
async function keepsLargeNumbers(rig: Rig): Promise<void> {
  const store = await rig.open();
  const large = 2 ** 52 + 987_654_321_012_345;
  const snapshot = { ...snapshotMeta(large, large + 10), time: large + 20 };
  const metadata = { term: term(large + 12), votedFor: undefined };
  const reopen = async (expected: Partial<RecoveredLog>): Promise<void> => {
    await store.close();
    const recovered = await store.open({ newStoreId: 'again' });
    assertNumbers('open()', recovered, { metadata, snapshot, ...expected });
    assertNumbers('getMetadata()', store.getMetadata(), metadata);
    assertNumbers('openSnapshot().meta', (await contentOf(store)).snapshot?.meta, snapshot);
  };
  await store.saveSnapshot(snapshot, chunksOf());
  await store.storeMetadata(metadata);
  await reopen({
    firstIndex: index(large + 1),
    lastIndex: snapshot.index,
    lastTime: snapshot.time,
  });
  const fields = { term: large + 11, type: 'membership' } as const;
  const last = { ...entry(large + 1, fields), time: large + 21 };
  const numbers = { index: last.index, term: last.term, time: last.time };
  await store.storeEntries([last]);
  const termRuns = [{ first: last.index, term: last.term }];
  const membershipEntries = [numbers as Entry];
  await reopen({ lastIndex: last.index, lastTime: last.time, termRuns, membershipEntries });
  assertNumbers('slice()', await store.slice(last.index, last.index, 1), [numbers]);
  assertNumbers('dump()', await store.dump(), { metadata, snapshot, entries: [numbers] });
  Object.assign(snapshot, numbers);
  await store.saveSnapshot(snapshot, chunksOf());
  await store.write({ compactThrough: last.index });
  await reopen({ firstIndex: index(last.index + 1) });
}

/** Keeps the first snapshot open until ids and positions have two digits. */
async function deletesOldSnapshots(rig: Rig): Promise<void> {
  const store = await rig.open();
  const random = new Random(6);
  await store.saveSnapshot(snapshotMeta(1), chunksOf(random.noise(CHUNK_BYTES + 1)));
  const reader = (await store.openSnapshot())!;
  for (let at = 2; at < 12; at++)
    await store.saveSnapshot(snapshotMeta(at), chunksOf(bytesOf('.')));
  const data = random.noise(11 * CHUNK_BYTES);
  const last: Operation = { type: 'snapshot', meta: snapshotMeta(12), data };
  await perform(store, last);
  await reader.close();
  await assertModel(store, applied(EMPTY_MODEL, last));
  await store.saveSnapshot(snapshotMeta(13), chunksOf(bytesOf('.')));
  await rig.assertOnlyCurrentSnapshot(store);
  if (!rig.hasDriver(store)) {
    rig.gaps.push('the calls of a `BlockMedium` driver, since this store has none, as it may');
  }
}

/** Closes the store in the middle of a snapshot, whose chunks the next `open` has to find. */
async function deletesUnfinishedSnapshots(rig: Rig): Promise<void> {
  const directory = rig.directory();
  const store = await rig.open(directory);
  const content = await fill(store, 1);
  let closing: Promise<void> | undefined;
  async function* interrupted(): AsyncGenerator<Uint8Array> {
    yield new Random(7).noise(3 * CHUNK_BYTES);
    // This write makes the chunks so far durable.
    await store.storeMetadata(content.metadata);
    closing = store.close();
    throw new Error('interrupted');
  }
  await assert.rejects(store.saveSnapshot(snapshotMeta(3), interrupted()));
  await closing;
  const again = await rig.open(directory);
  await assertModel(again, content);
  await rig.assertOnlyCurrentSnapshot(again);
}

/** A copy or a restore creates its target with a mark, which the last write replaces. */
async function takesCopy(rig: Rig): Promise<void> {
  // No model: a driver need not replace the record `identity`.
  const store = rig.create(rig.shared());
  const options = { newStoreId: 'source', newMetadata: markOf('copy') };
  const { metadata } = await store.open(options);
  await store.close();
  const again = await store.open({ newStoreId: 'another' });
  await store.close();
  assert.deepEqual(again.metadata, metadata, '`open` did not persist its option `newMetadata`');
  if (markedBy(metadata) === undefined)
    rig.gaps.push('the option `newMetadata`, which `open` ignores, as it may');
  const source = new MemoryLogStore();
  await source.open({ newStoreId: 'source' });
  const content = await fill(source, 1);
  await source.close();
  await copyLogStore(source, store);
  const copy = await store.open(options);
  assert.deepEqual(copy.metadata, content.metadata, 'only a new store may take `newMetadata`');
}

export function defineReuse(define: Define): void {
  define('[LOG-40] a store that was created as incomplete takes a copy', takesCopy);
  define('[LOG-36] the same object opens as a new store after destroy', startsAnewAfterDestroy);
  define(
    '[LOG-36] the same object finds what was written while it was closed',
    readsAgainAfterClose,
  );
  define('[LOG-9] entries keep their order at indexes of up to 53 bits', ordersLargeIndexes);
  define('[LOG-9] terms, indexes and times are kept with all their bits', keepsLargeNumbers);
  define('[LOG-37] replaced snapshots are deleted, and no others', deletesOldSnapshots);
  define('[LOG-37] an unfinished snapshot is deleted by the next open', deletesUnfinishedSnapshots);
}
