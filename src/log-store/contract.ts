/**
 * The contract between a node and its disk. A store belongs to one node. `holdfast/conformance`
 * checks an implementation against every rule below.
 */
import type {
  Entry,
  LogIndex,
  Membership,
  Metadata,
  SnapshotMeta,
  Term,
  TermRun,
} from '../raft/index.ts';
import type { OwnershipCheck } from './ownership-check.ts';

export interface OpenOptions {
  /** The id for a new store; an existing store keeps its own. */
  readonly newStoreId: string;
  /**
   * The term and the vote of a new store, to be stored atomically with its id. A copy or a restore
   * marks its target as incomplete with them. A store may ignore this option: the mark is then its
   * first write, and a crash just before that write leaves an empty store without a mark.
   */
  readonly newMetadata?: Metadata | undefined;
  /**
   * Opens an existing store without changing it. Reads give what a normal `open` would recover, and
   * writes reject. `open` rejects with `data-directory` if there is no store, and with
   * `invalid-argument` if the store has no such mode.
   */
  readonly readOnly?: boolean | undefined;
}

/** What `open` has found and repaired. */
export interface RecoveredLog {
  readonly storeId: string;
  readonly metadata: Metadata;
  /** The index of the first entry; `lastIndex + 1` if the log is empty. */
  readonly firstIndex: LogIndex;
  /** The index of the last entry, or the snapshot's index if the log is empty. */
  readonly lastIndex: LogIndex;
  /** Cluster time of the last entry, or of the snapshot. */
  readonly lastTime: number;
  readonly snapshot: SnapshotMeta | undefined;
  /** The terms of the stored entries, as runs of entries with the same term, oldest first. */
  readonly termRuns: readonly TermRun[];
  readonly membershipEntries: readonly Entry[];
  /**
   * One sentence for each repair, such as a torn last write that was dropped, or a log older than
   * its snapshot that was discarded.
   */
  readonly repaired: readonly string[];
}

/**
 * One atomic write, applied in the order of the fields. After a crash the store has all of it or
 * nothing. The store rejects it, and changes nothing, if the entries would leave a gap, if they
 * begin within the compacted part of the log, or if `compactThrough` is beyond the snapshot.
 */
export interface WriteBatch {
  readonly metadata?: Metadata | undefined;
  /** Drops this index and all after it. Nothing is dropped beyond the end of the log. */
  readonly truncateFrom?: LogIndex | undefined;
  /** Consecutive entries, beginning right after the last index. */
  readonly entries?: readonly Entry[] | undefined;
  /** Drops this index and all before it. At or beyond the last entry, the log is left empty. */
  readonly compactThrough?: LogIndex | undefined;
}

/**
 * A durable snapshot. It stays readable until it is closed, even if a newer one is saved meanwhile.
 */
export interface SnapshotReader {
  readonly meta: SnapshotMeta;
  /** The size of the snapshot's data in bytes. */
  readonly size: number;
  /**
   * Returns `length` bytes from `offset`, or fewer at the end of the snapshot. If they are damaged,
   * rejects with an error that names the offset.
   */
  read(offset: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

export interface LogDump {
  readonly storeId: string;
  readonly metadata: Metadata;
  readonly snapshot: SnapshotMeta | undefined;
  readonly entries: readonly Entry[];
}

/** Which record is damaged. `index` is that of the entry, if an entry is damaged. */
export interface CorruptionDetails {
  readonly record: 'entry' | 'metadata' | 'snapshot' | 'identity';
  readonly index?: LogIndex;
}

/**
 * The core of a `LogStore`: an atomic write, a read of entries, and one current snapshot.
 *
 * To write a store, implement `ByteStore` instead. `logStoreOn` makes a whole `LogStore` of it.
 */
export interface BasicLogStore {
  /** A short name for status and messages: `sqlite`, `level`, `file`, `memory`, or your own. */
  readonly kind: string;

  /**
   * Opens or creates the store, verifies the checksum of every record, and recovers from a crash.
   * Rejects with `data-in-use` while another process has the store open.
   *
   * It may drop only a torn last write that was never acknowledged. It must report any other damage
   * with its index, and never mistake it for the end of the log. If the log has no entry with the
   * snapshot's index and term, the snapshot is newer, and the log is discarded (Raft paper,
   * section 7).
   *
   * The recovered data are durable when it resolves, even those that a killed process had not
   * synced yet, because the node reports them to its leader as stored.
   */
  open(options: OpenOptions): Promise<RecoveredLog>;

  /**
   * Writes a batch atomically, and resolves once it is durable. Writes take effect in the order of
   * the calls. After a failure every later write rejects, until the store is opened again.
   */
  write(batch: WriteBatch): Promise<void>;

  /**
   * Returns the entries `from` to `through`, both included. It stops early where their data would
   * exceed `maxBytes`, but returns at least one entry. Rejects with `compacted` if `from` is no
   * longer in the log, and with `invalid-argument` if the range goes beyond the end of the log.
   */
  slice(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[]>;

  /**
   * Saves a snapshot durably, and makes it the current one. The previous snapshot stays current
   * until then, even after a crash. The log does not change, and writes may continue meanwhile.
   * If `chunks` throws, the store discards the new snapshot and rejects with that error. It also
   * rejects a snapshot that is older than the current one.
   *
   * Copy or write each chunk before you request the next. A store that keeps the chunks works as
   * well, but the node then has to copy them.
   */
  saveSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>;

  /** Opens the current snapshot for reading. Resolves to undefined if there is none. */
  openSnapshot(): Promise<SnapshotReader | undefined>;

  /**
   * Waits for pending calls, and closes the store. It may be called repeatedly. Later reads and
   * writes fail with `closed`, until the store is opened again.
   */
  close(): Promise<void>;
}

/**
 * Everything that a node needs from its disk: a `BasicLogStore` with its extensions. All members
 * are required, except for `ownershipLost`.
 */
export interface LogStore
  extends BasicLogStore, LogStoreState, LogStoreShortcuts, LogStoreMaintenance, OwnershipCheck {}

/** A part of `LogStore`: synchronous reads of its state after the last write that has resolved. */
export interface LogStoreState {
  /** Returns the index of the first entry, or `lastIndex() + 1` if the log is empty. */
  firstIndex(): LogIndex;
  /** Returns the index of the last entry; without entries that of the snapshot, or else 0. */
  lastIndex(): LogIndex;
  /** Returns the current term and the vote. */
  getMetadata(): Metadata;
  /** Returns whether the store holds any entries, metadata or a snapshot. */
  hasData(): boolean;
}

/** A part of `LogStore`: short forms of `write` and `slice`. */
export interface LogStoreShortcuts {
  /** Does `write({ entries })`, and resolves to the last index. An empty list writes nothing. */
  storeEntries(entries: readonly Entry[]): Promise<LogIndex>;
  /** Does `write({ metadata })`. */
  storeMetadata(metadata: Metadata): Promise<void>;
  /**
   * Deletes a range of entries, both ends included. The range must be at the beginning of the log
   * (compaction) or at its end (truncation).
   */
  deleteRange(from: LogIndex, through: LogIndex): Promise<void>;
  /** Resolves to the entry at an index, or to undefined if the log does not hold it. */
  getEntry(index: LogIndex): Promise<Entry | undefined>;
  /** Resolves to the last entry, or to undefined if the log is empty. */
  lastEntry(): Promise<Entry | undefined>;
}

/** A part of `LogStore`: inspects or deletes a whole store. */
export interface LogStoreMaintenance {
  /** Reads the store's id, metadata and entries, and the snapshot's metadata, for debugging. */
  dump(): Promise<LogDump>;
  /** Deletes what the store has created, and nothing else. Rejects while the store is open. */
  destroy(): Promise<void>;
}

export type { Entry, LogIndex, Membership, Metadata, SnapshotMeta, Term, TermRun };
