/**
 * One flipped bit must be detected and reported. The damaged record must not be returned, nor be
 * mistaken for the end of the log.
 */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { NodeId } from '../../raft/index.ts';
import type { CorruptionDetails } from '../contract.ts';
import { contentOf, difference, EMPTY_MODEL } from './model.ts';
import type { DurableStoreOptions } from './options.ts';
import {
  assertLog,
  assertRejects,
  bytesOf,
  chunksOf,
  entry,
  index,
  snapshotMeta,
  term,
} from './rig.ts';
import type { Define, Rig } from './rig.ts';
import { Random } from './random.ts';

const NO_SILENT_LOSS =
  'a damaged write must fail `open`. An engine that drops it in silence needs a `BlockMedium` ' +
  'with `markPath`';

/**
 * Returns a needle: a marker to store in one record, so that the record can be found in the files
 * and damaged. No other record contains it, not even as part of another needle.
 */
function needleOf(text: string): string {
  return `needle-${text}-elden`;
}

function filesIn(directory: string): string[] {
  const found = readdirSync(directory, { recursive: true, withFileTypes: true });
  return found.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
}

/** Flips one bit in every occurrence of `needle` in the directory's files. */
function flipEverywhere(directory: string, needle: Uint8Array): void {
  let found = 0;
  for (const file of filesIn(directory)) {
    const bytes = readFileSync(file);
    let at = bytes.indexOf(needle);
    if (at === -1) continue;
    for (; at !== -1; at = bytes.indexOf(needle, at + 1)) {
      bytes[at + (needle.length >> 1)]! ^= 1;
      found++;
    }
    writeFileSync(file, bytes);
  }
  const remedy = 'if the store compresses or encrypts, give `testLogStore` the `damage` option';
  assert.notEqual(found, 0, `the record to damage was not found in the files: ${remedy}`);
}

/**
 * The distance between flipped bytes. At 3, a flip hits one of the three high bytes of every 32-bit
 * length field.
 */
const FLIP_DISTANCE = 3;
const MAX_FRAMING_BYTES = 200;
const ENTRY_COUNT = 9;
const ADDRESS = needleOf('address');
const VOTED_FOR = needleOf('voted-for') as NodeId;
const STORE_ID = needleOf('store-id');
const SNAPSHOT = needleOf('snapshot-chunk');

/**
 * Creates and closes a store with entries 4 to 12 after a snapshot at 3. Every kind of record
 * contains a unique text (a needle), by which it can be found in the files.
 */
async function fill(rig: Rig, directory: string): Promise<void> {
  const store = rig.create(directory);
  await store.open({ newStoreId: STORE_ID });
  await store.storeEntries([entry(1), entry(2), entry(3)]);
  const random = new Random(4);
  const parts = chunksOf(random.bytes(300_000), bytesOf(SNAPSHOT), random.bytes(1000));
  await store.saveSnapshot(snapshotMeta(3, 1, ADDRESS), parts);
  await store.write({
    metadata: { term: term(3), votedFor: VOTED_FOR },
    compactThrough: index(3),
  });
  for (let from = 4; from < 4 + ENTRY_COUNT; from += 3) {
    const batch = [from, from + 1, from + 2];
    await store.storeEntries(batch.map((at) => entry(at, { data: bytesOf(needleOf(`${at}`)) })));
  }
  await store.close();
}

/**
 * Damages the record that contains the text `needle`, and returns the `CorruptionDetails` that the
 * next `open` reports.
 */
async function detailsAfterDamage(
  rig: Rig,
  options: DurableStoreOptions,
  needle: string,
): Promise<CorruptionDetails> {
  const directory = rig.directory();
  await fill(rig, directory);
  await (options.damage ?? flipEverywhere)(rig.shared(directory), bytesOf(needle));
  // Open the store twice, to check that a failed `open` does not remove the damage.
  await assertRejects('corrupt-data', rig.open(directory), NO_SILENT_LOSS);
  const { cause } = await assertRejects('corrupt-data', rig.open(directory));
  assert.ok(typeof cause === 'object' && cause !== null && 'record' in cause, 'details as cause');
  return cause as CorruptionDetails;
}

/**
 * Finds the stored bytes between the texts `one` and `other`, at most `MAX_FRAMING_BYTES` before
 * `other`. Returns their file, and the offsets of the bytes to flip.
 */
function between(directory: string, one: string, other: string): [string, number[]] | undefined {
  for (const file of filesIn(directory)) {
    const bytes = readFileSync(file);
    const end = bytes.lastIndexOf(other);
    if (end === -1) continue;
    const at = bytes.lastIndexOf(one, end);
    const afterOne = at === -1 ? 0 : at + one.length;
    const start = Math.max(afterOne, end - MAX_FRAMING_BYTES);
    const count = Math.floor((end - start) / FLIP_DISTANCE);
    return [file, Array.from({ length: count }, (_, i) => end - 1 - i * FLIP_DISTANCE)];
  }
  return undefined;
}

/**
 * Flips bits, one at a time, in the lengths, keys and checksums between two writes that are not the
 * last. The store must either fail with any error, or still hold all of its data.
 */
async function keepsItsFraming(rig: Rig): Promise<void> {
  const original = rig.directory();
  const store = await rig.open(original);
  const log = [1, 2, 3, 4].map((at) => entry(at, { data: bytesOf(needleOf(`${at}`)) }));
  for (const one of log) await store.storeEntries([one]);
  await store.close();
  const [file, offsets = []] = between(original, needleOf('1'), needleOf('2')) ?? [];
  if (file === undefined) {
    rig.gaps.push(
      'damage between records, because the files do not hold entries as they are. ' +
        'That is expected if the store compresses or encrypts them, or keeps them on a server',
    );
    return;
  }
  const name = relative(original, file);
  for (const offset of offsets) {
    const directory = rig.shared();
    cpSync(original, directory, { recursive: true, verbatimSymlinks: true });
    const bytes = readFileSync(file);
    bytes[offset]! ^= 0x10;
    writeFileSync(join(directory, name), bytes);
    const damaged = rig.create(directory);
    const opening = damaged.open({ newStoreId: 'damaged' });
    const content = await opening.then(() => contentOf(damaged)).catch(() => undefined);
    await damaged.close();
    const found = content && difference(content, { ...EMPTY_MODEL, entries: log });
    const flip = `the test flipped a bit in byte ${offset} of '${name}'`;
    assert.ok(!found, `${flip}: \`open\` must reject with corrupt-data, but ${found}`);
  }
}

/** `onFiles` defines the cases that need the data to be in the store's directory. */
export function defineDamage(define: Define, onFiles: Define, options: DurableStoreOptions): void {
  const onRecords = options.damage === undefined ? onFiles : define;
  const check = async (rig: Rig, needle: string, expected: CorruptionDetails): Promise<void> => {
    assert.deepEqual(await detailsAfterDamage(rig, options, needle), expected);
  };
  define('[LOG-10] undamaged, the same store opens', async (rig) => {
    const directory = rig.directory();
    await fill(rig, directory);
    const log = Array.from({ length: ENTRY_COUNT }, (_, i) =>
      entry(4 + i, { data: bytesOf(needleOf(`${4 + i}`)) }),
    );
    await assertLog(await rig.open(directory), log);
  });
  for (let at = 4; at < 4 + ENTRY_COUNT; at++) {
    onRecords(`[L12] [LOG-10] a flipped bit in entry ${at} of 4 to 12 is reported as such`, (rig) =>
      check(rig, needleOf(`${at}`), { record: 'entry', index: index(at) }),
    );
  }
  onRecords('[L12] [LOG-10] a flipped bit in the metadata is reported', (rig) =>
    check(rig, VOTED_FOR, { record: 'metadata' }),
  );
  onRecords('[L12] [LOG-10] a flipped bit in a snapshot is reported', (rig) =>
    check(rig, SNAPSHOT, { record: 'snapshot' }),
  );
  onRecords('[L12] [LOG-10] a flipped bit in the membership of a snapshot is reported', (rig) =>
    check(rig, ADDRESS, { record: 'snapshot' }),
  );
  onRecords('[L12] [LOG-10] a flipped bit in the identity is reported', (rig) =>
    check(rig, STORE_ID, { record: 'identity' }),
  );
  define('[LOG-10] a flipped bit between two records is not the end of the log', keepsItsFraming);
}
