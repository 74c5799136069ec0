/**
 * The data that survives a node's restarts: the encoded records, blocks and chunks of a
 * `BlockBackend`, as a disk with a page cache holds them. A commit is atomic, and durable when it
 * ends, as in the real stores. Chunks of snapshots become durable with the next commit.
 */
import { decodeHead } from '../../src/log-store/index.ts';
import type { BlockChange, RecordName } from '../../src/log-store/index.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { RandomSource } from './random.ts';
import { withFlippedBit } from './frame-bytes.ts';

/**
 * The contents of the disk. The byte arrays are immutable, so a copy of the maps is a full disk
 * image.
 */
export interface DiskImage {
  readonly records: Map<RecordName, Uint8Array>;
  readonly blocks: Map<number, Uint8Array>;
  /** Snapshot chunks, by snapshot id and then by position. */
  readonly chunks: Map<number, Map<number, Uint8Array>>;
}

function emptyImage(): DiskImage {
  return { records: new Map(), blocks: new Map(), chunks: new Map() };
}

/** Index of the log's first entry. Blocks before it wait to be removed: see `BlockLog`. */
function logBegin({ records }: DiskImage): number {
  const head = records.get('head');
  try {
    return head === undefined ? 0 : decodeHead(head).first;
  } catch {
    // The record itself is damaged, which the node will notice.
    return 0;
  }
}

function copyOf({ records, blocks, chunks }: DiskImage): DiskImage {
  return {
    records: new Map(records),
    blocks: new Map(blocks),
    chunks: new Map([...chunks].map(([id, parts]) => [id, new Map(parts)])),
  };
}

/**
 * Returns the block that starts at index `first`; undefined if it is missing, or precedes the log
 * and so is never read.
 */
function blockOfLog(image: DiskImage, first: number): Uint8Array | undefined {
  return first < logBegin(image) ? undefined : image.blocks.get(first);
}

/** A write that was requested and is not durable yet. */
interface PendingCommit {
  readonly change: BlockChange;
}

export type DiskFailure =
  | { readonly type: 'slow'; readonly latencyMs: number }
  | { readonly type: 'stuck' }
  | { readonly type: 'error'; readonly written: boolean }
  | { readonly type: 'full' };

/** Stored data that differs from what was written. */
interface Damage {
  readonly what: string;
  /** Whether the damaged data is still there. */
  isThere(image: DiskImage): boolean;
}

export interface DiskOptions {
  /** The shortest latency of a write. */
  readonly minLatencyMs: number;
  readonly maxLatencyMs: number;
  /** Whether the process is blocked while it writes, as with a synchronous driver. */
  readonly isSynchronous: boolean;
}

export class SimulatedDisk {
  readonly options: DiskOptions;
  readonly dice: RandomSource;
  image: DiskImage = emptyImage();
  fault: DiskFailure | undefined = undefined;
  /** The number of calls that a disk fault has delayed or failed. */
  hits = 0;
  pending: PendingCommit | undefined = undefined;
  /** The process that last took ownership of the disk. */
  owner: Pick<SimulatedProcess, 'over' | 'isFrozen'> | undefined = undefined;
  /** Whether a torn write left partial data, which is dropped when the disk is next opened. */
  tornTail = false;
  /** Whether the next block that a commit adds is misdirected, and overwrites another block. */
  misdirectNext = false;
  #damage: Damage | undefined = undefined;
  #wasDamaged = false;
  /** The contents at the last checkpoint, which remain if the journal is lost. */
  #checkpointed: DiskImage = emptyImage();
  /** Whether anything was written since the last checkpoint. */
  #needsJournal = false;
  #lacksJournal = false;
  /** Functions that undo the changes that are only in the page cache, newest last. */
  #unsynced: (() => void)[] = [];
  #waiting: (() => void)[] = [];

  constructor(options: DiskOptions, dice: RandomSource) {
    this.options = options;
    this.dice = dice;
  }

  /** Damage that a read would notice; undefined if there is none. */
  get damage(): string | undefined {
    if (this.#damage?.isThere(this.image) === false) this.#damage = undefined;
    return this.#damage?.what;
  }

  /** Whether anything was damaged since all data was last read, even if that data is gone. */
  get wasDamaged(): boolean {
    return this.#wasDamaged;
  }

  /** Whether data is damaged, or is about to be. */
  get mayBeDamaged(): boolean {
    return this.#wasDamaged || this.misdirectNext;
  }

  /** Records that all data was read and is undamaged. */
  foundSound(): void {
    this.#wasDamaged = false;
  }

  /** Whether the newest writes were in a journal that was lost. */
  get lacksJournal(): boolean {
    return this.#lacksJournal;
  }

  /** Simulates a checkpoint: all writes so far would now survive the loss of the journal. */
  checkpoint(): void {
    this.#checkpointed = copyOf(this.image);
    this.#needsJournal = false;
  }

  /**
   * Deletes the journal of a node that is down, with everything that was written since the last
   * checkpoint. Returns whether anything was lost.
   */
  loseJournal(): boolean {
    if (!this.#needsJournal) return false;
    this.replace(this.#checkpointed);
    this.#lacksJournal = true;
    this.#damaged({ what: 'journal', isThere: () => this.#lacksJournal });
    return true;
  }

  #damaged(damage: Damage): void {
    this.#damage = damage;
    this.#wasDamaged = true;
  }

  latencyMs(): number {
    const { fault, dice, options } = this;
    if (fault?.type !== 'slow') return dice.between(options.minLatencyMs, options.maxLatencyMs);
    this.hits += 1;
    return fault.latencyMs * dice.between(0.5, 1.5);
  }

  /** Calls back when the disk is not stuck. */
  whenFree(go: () => void): void {
    if (this.fault?.type !== 'stuck') return go();
    this.hits += 1;
    this.#waiting.push(go);
  }

  set(fault: DiskFailure | undefined): void {
    this.fault = fault;
    if (fault?.type === 'stuck') return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const go of waiting) go();
  }

  /** Applies the whole change atomically, which also flushes the page cache to the disk. */
  commit(change: BlockChange): void {
    this.#needsJournal = true;
    const { records, blocks } = this.image;
    for (const { name, bytes } of change.records) records.set(name, bytes);
    for (const { keys } of change.removed) for (const key of keys) blocks.delete(key);
    for (const { first, bytes } of change.added) blocks.set(this.#positionOf(first, bytes), bytes);
    this.#unsynced = [];
  }

  #positionOf(first: number, bytes: Uint8Array): number {
    if (!this.misdirectNext) return first;
    const begin = logBegin(this.image);
    const others = [...this.image.blocks.keys()].filter((key) => key >= begin);
    if (others.length === 0) return first;
    this.misdirectNext = false;
    const position = this.dice.pick(others);
    const isThere = (image: DiskImage): boolean => blockOfLog(image, position) === bytes;
    this.#damaged({ what: `block ${first} in the place of block ${position}`, isThere });
    return position;
  }

  putChunk(id: number, position: number, bytes: Uint8Array): void {
    const { chunks } = this.image;
    const parts = chunks.get(id) ?? new Map<number, Uint8Array>();
    chunks.set(id, parts);
    parts.set(position, bytes);
    this.#unsynced.push(() => parts.delete(position));
  }

  deleteChunks(id: number): void {
    const { chunks } = this.image;
    const parts = chunks.get(id);
    if (parts === undefined) return;
    chunks.delete(id);
    this.#unsynced.push(() => chunks.set(id, parts));
  }

  /**
   * Simulates a crash. With `power`, everything that was not synced is lost. An unfinished write
   * may be done, torn, or not begun. Returns whether unsynced data was lost.
   */
  crash(power: boolean): boolean {
    const { pending, dice } = this;
    this.#waiting = [];
    this.pending = undefined;
    // A completed commit has synced all earlier writes.
    if (pending !== undefined && dice.chance(0.4)) this.commit(pending.change);
    else if (pending !== undefined && dice.chance(0.5)) this.tornTail = true;
    return power && this.#loseUnsynced();
  }

  #loseUnsynced(): boolean {
    const undo = this.#unsynced.toReversed();
    this.#unsynced = [];
    const everything = this.dice.chance(0.5);
    let lost = 0;
    for (const lose of undo) {
      if (!everything && this.dice.chance(0.5)) continue;
      lose();
      lost += 1;
    }
    return lost > 0;
  }

  /** Whether data is in the page cache only. */
  get hasUnsynced(): boolean {
    return this.#unsynced.length > 0;
  }

  keepImage(): DiskImage {
    return copyOf(this.image);
  }

  /** Rolls back to an earlier image, or to an empty disk. */
  replace(image: DiskImage | undefined): void {
    this.image = image ?? emptyImage();
    this.checkpoint();
    this.#lacksJournal = false;
    this.pending = undefined;
    this.tornTail = false;
    this.misdirectNext = false;
    this.#damage = undefined;
    this.#wasDamaged = false;
    this.#unsynced = [];
  }

  /**
   * Flips one bit of the stored data and returns its location; undefined when nothing is stored.
   */
  flipBit(where: number): string | undefined {
    const stored = this.#storedValues();
    let left = where * stored.reduce((sum, { bytes }) => sum + bytes.length, 0);
    for (const value of stored) {
      const { what, bytes } = value;
      if (left >= bytes.length) {
        left -= bytes.length;
        continue;
      }
      const flipped = withFlippedBit(bytes, left / bytes.length);
      value.put(flipped);
      this.#damaged({ what, isThere: (image) => value.get(image) === flipped });
      return what;
    }
    return undefined;
  }

  #storedValues(): StoredValue[] {
    const { records, blocks, chunks } = this.image;
    const values: StoredValue[] = [];
    for (const [name, bytes] of records) {
      const get = (image: DiskImage): Uint8Array | undefined => image.records.get(name);
      values.push({ what: name, bytes, get, put: (flipped) => records.set(name, flipped) });
    }
    for (const [first, bytes] of blocks) {
      const get = (image: DiskImage): Uint8Array | undefined => blockOfLog(image, first);
      const put = (flipped: Uint8Array): unknown => blocks.set(first, flipped);
      values.push({ what: `block ${first}`, bytes, get, put });
    }
    for (const [id, parts] of chunks) {
      for (const [position, bytes] of parts) {
        const get = (image: DiskImage): Uint8Array | undefined =>
          image.chunks.get(id)?.get(position);
        const put = (flipped: Uint8Array): unknown => parts.set(position, flipped);
        values.push({ what: `chunk ${position} of snapshot ${id}`, bytes, get, put });
      }
    }
    return values;
  }
}

interface StoredValue {
  readonly what: string;
  readonly bytes: Uint8Array;
  put(flipped: Uint8Array): unknown;
  get(image: DiskImage): Uint8Array | undefined;
}
