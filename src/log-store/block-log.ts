/** The index of a log's blocks: finds them, and plans how a write changes them. */
import type { Entry } from '../raft/index.ts';
import type { Block, KeyRange } from './block-medium.ts';
import type { LogChange } from './backend.ts';
import { encodeRecords, joinRecords, recordLength, RecordReader } from './entry-codec.ts';
import { readingRecord } from './errors.ts';

/** The largest size of a block, unless a single entry is larger. */
const MAX_BLOCK_BYTES = 256 * 1024;
/**
 * For each byte written, this many bytes of compacted blocks are removed, so that removal keeps up
 * with writes.
 */
const CLEARED_PER_BYTE = 4;
/**
 * The smallest batch of compacted blocks, in bytes, that a write removes. A smaller batch would
 * slow the write nearly as much, and a higher minimum would make the write take too long.
 */
const CLEARED_BYTES = 512 * 1024;

/** A block in storage. */
interface StoredBlock {
  readonly first: number;
  readonly last: number;
  /** The size in bytes, including an allowance for the block's key. */
  readonly size: number;
}

/** The first and last index of a log; 1 and 0 if it is empty. */
export interface LogBounds {
  readonly first: number;
  readonly last: number;
}

/** The bytes of the stored blocks that a change splits, by their keys. */
export type SplitBlocks = ReadonlyMap<number, Uint8Array>;

/** How a change affects the blocks. */
interface BlockPlan {
  readonly removed: readonly KeyRange[];
  /**
   * How many of the removed blocks go because of a compaction, in this change or an earlier one.
   */
  readonly cleared: number;
  /** The blocks at positions `keptFrom` to `keptTo` (exclusive) stay. */
  readonly keptFrom: number;
  readonly keptTo: number;
  /**
   * The blocks to write. If compaction splits a block, the part that stays is the first of them,
   * although in the log it precedes the kept blocks.
   */
  readonly added: readonly Block[];
  /** The bounds of the log after the change. */
  readonly bounds: LogBounds;
}

/** Returns the range that spans `keys`, which must be the keys of one or more adjacent blocks. */
function rangeOf(keys: readonly number[]): KeyRange {
  return { from: keys[0]!, through: keys.at(-1)!, keys };
}

function sizeOf(bytes: Uint8Array): number {
  return 64 + bytes.length;
}

function stored({ first, last, bytes }: Block): StoredBlock {
  return { first, last, size: sizeOf(bytes) };
}

function sizeOfAll(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { bytes }) => sum + sizeOf(bytes), 0);
}

/** Packs entries into as few blocks as the size limit allows. */
function packBlocks(entries: readonly Entry[], into: Block[]): void {
  encodeRecords(entries);
  let from = 0;
  let bytes = 0;
  const close = (to: number): void => {
    into.push({
      first: entries[from]!.index,
      last: entries[to - 1]!.index,
      bytes: joinRecords(entries, from, to),
    });
    from = to;
    bytes = 0;
  };
  for (let at = 0; at < entries.length; at++) {
    const length = recordLength(entries[at]!);
    if (bytes > 0 && bytes + length > MAX_BLOCK_BYTES) close(at);
    bytes += length;
  }
  if (from < entries.length) close(entries.length);
}

/** Returns the part of a block from `first` through `last`, and verifies its records. */
function sliceBlock(block: Block, first: number, last: number): Block {
  const reader = new RecordReader(block.bytes);
  let begin = 0;
  for (let index = block.first; index <= last; index++) {
    if (index === first) begin = reader.offset;
    nextEntry(reader, index);
  }
  return { first, last, bytes: block.bytes.subarray(begin, reader.offset) };
}

/**
 * Reads the next record, which must be the one of `index`. Throws `corrupt-data` with the index.
 */
export function nextEntry(reader: RecordReader, index: number): Entry {
  return readingRecord(
    'entry',
    () => {
      const entry = reader.next();
      if (entry.index !== index) throw new Error(`the record there is of entry ${entry.index}`);
      return entry;
    },
    index,
  );
}

/**
 * The in-memory index of a log's blocks. Compaction may drop hundreds of MiB, and removing them at
 * once would block the storage for too long. So compaction only moves the start of the log, and
 * later writes remove the compacted blocks in small batches.
 */
export class BlockLog {
  #blocks: StoredBlock[] = [];
  /** The blocks before the start of the log that are still in storage. */
  readonly #compacted: Pick<StoredBlock, 'first' | 'size'>[] = [];
  /** Bytes written since compacted blocks were last removed. */
  #writtenBytes = 0;
  readonly #maxCleared: number | undefined;

  /** `mostCleared` is `BlockMedium.mostCleared`. */
  constructor(mostCleared: number | undefined) {
    this.#maxCleared = mostCleared;
  }

  /** Adds a stored block. Blocks must be added in order. */
  add(block: Block): void {
    this.#blocks.push(stored(block));
  }

  /** Adds a stored block that precedes the start of the log. */
  addCompacted(first: number, bytes: Uint8Array): void {
    this.#compacted.push({ first, size: sizeOf(bytes) });
  }

  /** Index of the last entry; undefined without entries. */
  get last(): number | undefined {
    return this.#blocks.at(-1)?.last;
  }

  get bounds(): LogBounds {
    return { first: this.#blocks[0]?.first ?? 1, last: this.last ?? 0 };
  }

  /** The position of the block that holds `index`, which must be in the log. */
  #find(index: number): number {
    let low = 0;
    let high = this.#blocks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#blocks[middle]!.first <= index) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** The bounds of the blocks from the one that holds `from` through the one with `through`. */
  *blocks(from: number, through: number): Generator<LogBounds> {
    const end = this.#find(through);
    for (let position = this.#find(from); position <= end; position++) {
      yield this.#blocks[position]!;
    }
  }

  /** The keys of the stored blocks of which a change may keep only a part: at most two. */
  keysSplitBy({ truncateFrom, compactThrough }: LogChange): number[] {
    const keys: number[] = [];
    if (truncateFrom !== undefined) {
      const { first } = this.#blocks[this.#find(truncateFrom)]!;
      if (first < truncateFrom) keys.push(first);
    }
    if (compactThrough !== undefined && compactThrough < this.bounds.last) {
      const { first } = this.#blocks[this.#find(compactThrough + 1)]!;
      if (first <= compactThrough && !keys.includes(first)) keys.push(first);
    }
    return keys;
  }

  #withBytes(position: number, split: SplitBlocks): Block {
    const { first, last } = this.#blocks[position]!;
    return { first, last, bytes: split.get(first)! };
  }

  /** The keys of the blocks at positions `from` to `to`, exclusive. */
  #keys(from: number, to: number): number[] {
    return this.#blocks.slice(from, to).map((block) => block.first);
  }

  /** `split` must have the blocks that `keysSplitBy` names. */
  plan(change: LogChange, split: SplitBlocks): BlockPlan {
    const added: Block[] = [];
    const removed: KeyRange[] = [];
    let keptTo = this.#blocks.length;
    if (change.truncateFrom !== undefined) {
      keptTo = this.#find(change.truncateFrom);
      const { first } = this.#blocks[keptTo]!;
      removed.push(rangeOf(this.#keys(keptTo, this.#blocks.length)));
      if (first < change.truncateFrom) {
        added.push(sliceBlock(this.#withBytes(keptTo, split), first, change.truncateFrom - 1));
      }
    }
    packBlocks(change.entries, added);
    const { compactThrough } = change;
    const keptFrom =
      compactThrough === undefined ? 0 : this.#compact(compactThrough, keptTo, added, split);
    const isEmpty = keptFrom === keptTo && added.length === 0;
    // Remove all compacted blocks if the log becomes empty. Recovery recognizes them by lying
    // before the log's first entry, and an empty log has none.
    const cleared = isEmpty
      ? this.#oldestCompacted(keptFrom, Infinity, Infinity)
      : this.#oldestCompacted(keptFrom, this.#clearable(added), this.#maxCleared ?? Infinity);
    if (cleared.length > 0) removed.push(rangeOf(cleared));
    const bounds = this.#boundsAfter(keptFrom, keptTo, added);
    return { removed, cleared: cleared.length, keptFrom, keptTo, added, bounds };
  }

  /**
   * Plans a compaction through index `through`. Updates `added`: drops its compacted entries, or
   * prepends the remainder of a split block. Returns how many existing blocks are dropped.
   */
  #compact(through: number, keptTo: number, added: Block[], split: SplitBlocks): number {
    let keptFrom = 0;
    while (keptFrom < keptTo && this.#blocks[keptFrom]!.last <= through) keptFrom++;
    if (keptFrom < keptTo) {
      const { first, last } = this.#blocks[keptFrom]!;
      if (first > through) return keptFrom;
      added.unshift(sliceBlock(this.#withBytes(keptFrom, split), through + 1, last));
      return keptFrom + 1;
    }
    while (added.length > 0 && added[0]!.last <= through) added.shift();
    const sliced = added[0];
    if (sliced !== undefined && sliced.first <= through)
      added[0] = sliceBlock(sliced, through + 1, sliced.last);
    return keptFrom;
  }

  /** How many bytes of compacted blocks may be removed together with a write of `added`. */
  #clearable(added: readonly Block[]): number {
    if (this.#maxCleared !== undefined) return Infinity;
    const due = CLEARED_PER_BYTE * (this.#writtenBytes + sizeOfAll(added));
    return due < CLEARED_BYTES ? 0 : due;
  }

  /**
   * Returns the keys of the oldest compacted blocks, up to `maxBytes` and `maxBlocks`. The first
   * `keptFrom` blocks of the log are included, since the planned change compacts them.
   */
  #oldestCompacted(keptFrom: number, maxBytes: number, maxBlocks: number): readonly number[] {
    const keys: number[] = [];
    // Most writes have nothing to remove.
    if (this.#compacted.length === 0 && keptFrom === 0) return keys;
    let left = maxBytes;
    for (const blocks of [this.#compacted, this.#blocks.slice(0, keptFrom)]) {
      for (const { first, size } of blocks) {
        if (left <= 0 || keys.length >= maxBlocks) return keys;
        keys.push(first);
        left -= size;
      }
    }
    return keys;
  }

  #boundsAfter(keptFrom: number, keptTo: number, added: readonly Block[]): LogBounds {
    const first = added[0]?.first ?? Infinity;
    const last = added.at(-1)?.last ?? 0;
    if (keptFrom === keptTo) return { first: added.length === 0 ? 1 : first, last };
    return {
      first: Math.min(first, this.#blocks[keptFrom]!.first),
      last: Math.max(last, this.#blocks[keptTo - 1]!.last),
    };
  }

  /** Updates this in-memory list of blocks once the plan has been committed to storage. */
  settle(plan: BlockPlan): void {
    this.#blocks.length = plan.keptTo;
    if (plan.keptFrom > 0) {
      for (const block of this.#blocks.splice(0, plan.keptFrom)) this.#compacted.push(block);
    }
    if (plan.cleared > 0) this.#compacted.splice(0, plan.cleared);
    const waits = plan.cleared === 0 && this.#compacted.length > 0;
    this.#writtenBytes = waits ? this.#writtenBytes + sizeOfAll(plan.added) : 0;
    const { first } = this.bounds;
    for (const block of plan.added) {
      if (block.first < first) this.#blocks.unshift(stored(block));
      else this.add(block);
    }
  }
}
