/**
 * The contract of a storage driver ("medium"), which keeps bytes under keys: in rows of SQLite, in
 * LevelDB, or in files. `BlockBackend` builds a Raft log on top of it.
 */
import type { OwnershipCheck } from './ownership-check.ts';

/**
 * The methods that every storage driver has. A driver stores three kinds of values, and never needs
 * to decode them: four named records, blocks of log entries, and chunks of snapshots.
 *
 * Every value contains its own checksum, so a driver need not detect damage. It returns the stored
 * bytes, or throws. Its errors are a `HoldfastError` with the code `disk-full`, `disk-failed`,
 * `corrupt-data`, `data-in-use` or `data-directory`. `commit` may also throw the system's error.
 *
 * Calls never overlap if all methods are synchronous. Otherwise commits still run one at a time,
 * but reads and calls of `putChunk` can arrive during a commit: `LogBackend` has the exact rules.
 */
export interface BasicBlockMedium {
  /** A short name for status and messages, such as `sqlite`. */
  readonly kind: string;
  /**
   * Opens the storage for this process alone, and creates it if it does not exist. New storage must
   * make `identity` durable, as the record of that name, before anything else. Returns one sentence
   * for each thing that it has dropped or repaired.
   */
  open(identity: Uint8Array): readonly string[] | Promise<readonly string[]>;
  /** Writes a change atomically, even across a crash. It is durable when the call has finished. */
  commit(change: BlockChange): void | Promise<void>;

  /** Returns a record, or undefined if it was never written. */
  getRecord(name: RecordName): Uint8Array | undefined;
  /** Returns the block with this key, or undefined if there is none. */
  readBlock(first: number): Uint8Array | undefined;
  /**
   * Passes every block to `visit`, lowest key first. The driver may reuse the buffer after each
   * call of `visit`.
   */
  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): void | Promise<void>;

  /**
   * Stores one chunk of a new snapshot; `position` counts from 0. The chunk must be durable by the
   * end of the next `commit`, because that commit may make the snapshot the current one.
   */
  putChunk(id: number, position: number, bytes: Uint8Array): void | Promise<void>;
  /**
   * Returns a chunk, or undefined if there is none. The next call may overwrite the returned bytes.
   */
  readChunk(id: number, position: number): Uint8Array | undefined;
  /** Returns the ids of all snapshots that have at least one stored chunk. */
  snapshotIds(): readonly number[] | Promise<readonly number[]>;
  /** Deletes all chunks of a snapshot. The deletion need not be durable. */
  deleteChunks(id: number): void | Promise<void>;

  /** Closes the storage, so that another process can open it. Also called after a failed `open`. */
  close(): void | Promise<void>;
  /**
   * Deletes what the driver has created, and nothing else. Throws `data-in-use` while a process has
   * the storage open.
   */
  destroy(): void | Promise<void>;
}

/**
 * A storage driver: a `BasicBlockMedium` with its extensions. Every member of an extension is
 * optional. `new BackedLogStore(new BlockBackend(medium))` makes a `LogStore` of it.
 */
export interface BlockMedium
  extends BasicBlockMedium, OwnershipCheck, MediumTailCheck, MediumPerformance {}

/** An optional part of `BlockMedium`: how the store detects that its newest writes were lost. */
export interface MediumTailCheck {
  /**
   * Whether the driver detects by itself that its newest writes were lost; false by default. If so,
   * a commit that only appends entries leaves out the record `head`, which says where the log ends.
   * The store reads this property before each commit.
   */
  readonly detectsLostTail?: boolean;
  /**
   * The path of an extra file, for a driver that cannot detect every lost write by itself. The
   * store records there how much it has acknowledged, and compares that with the log when it opens.
   * The driver's `destroy` must delete the file.
   */
  readonly markPath?: string;
}

/** An optional part of `BlockMedium`: properties of the driver that let the store do less work. */
export interface MediumPerformance {
  /**
   * Whether `putChunk` no longer needs its bytes once it has finished; false by default. If so, the
   * store reuses the buffer, which saves much garbage collection.
   */
  readonly copiesChunks?: boolean;
  /**
   * Whether `open` makes all stored data durable, even those that a killed process had not synced.
   * If not (the default), the store makes an extra commit after opening existing data, and that
   * commit must flush them.
   */
  readonly syncsAtOpen?: boolean;
  /**
   * The number of compacted blocks that one commit may remove, whatever their size. Set it if the
   * cost of a removal is independent of size, as with tombstones. By default the store limits the
   * removed bytes instead.
   */
  readonly mostCleared?: number;
}

/** One atomic and durable write, applied in the order of the fields. */
export interface BlockChange {
  readonly records: readonly StoredRecord[];
  readonly removed: readonly KeyRange[];
  readonly added: readonly Block[];
}

/** The names of the four records. A write always replaces a record as a whole. */
export type RecordName = 'identity' | 'metadata' | 'head' | 'snapshot';

/** A record with its new value. */
export interface StoredRecord {
  readonly name: RecordName;
  readonly bytes: Uint8Array;
}

/** Consecutive log entries, stored as one value. Its key is `first`, the index of the first one. */
export interface Block {
  readonly first: number;
  readonly last: number;
  readonly bytes: Uint8Array;
}

/** All blocks with a key between `from` and `through`, both included. */
export interface KeyRange {
  readonly from: number;
  readonly through: number;
  /** The keys of these blocks, for a driver that cannot delete a range. There is at least one. */
  readonly keys: readonly number[];
}
