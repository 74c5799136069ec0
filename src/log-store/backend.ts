/**
 * The operations of a log store that access storage. `BackedLogStore` checks arguments, orders
 * writes and decides how to recover, so a backend can rely on valid calls.
 */
import type { Entry, Metadata } from '../raft/index.ts';
import type { OwnershipCheck } from './ownership-check.ts';
import type { StoredSnapshot } from './record-codec.ts';

/** What a backend found when it was opened. */
export interface StoredState {
  readonly storeId: string;
  /** The term and the vote; undefined if they were never written. */
  readonly metadata: Metadata | undefined;
  /** The current snapshot. */
  readonly snapshot: StoredSnapshot | undefined;
  /** Greater than the id of every snapshot of which any chunk is stored. */
  readonly nextSnapshotId: number;
  /** One sentence for each repair that opening has made, such as dropping a torn write. */
  readonly repaired: readonly string[];
}

/**
 * A write that was checked against the log. It is applied atomically and durably, in the order of
 * the fields. Parts that were not requested are undefined or empty.
 */
export interface LogChange {
  readonly metadata: Metadata | undefined;
  /** The first index to drop, along with all later ones. It is in the log. */
  readonly truncateFrom: number | undefined;
  readonly entries: readonly Entry[];
  /** The last index to drop, along with all earlier ones. It is in the log or among `entries`. */
  readonly compactThrough: number | undefined;
}

/**
 * The storage layer under `BackedLogStore`.
 *
 * Commits never overlap. A commit that removes entries overlaps no read of entries; any other may.
 * Snapshot chunks may arrive during a commit too: those of one snapshot in order, those of two
 * snapshots concurrently. Reads that return promises may overlap each other.
 *
 * Errors are thrown as `HoldfastError`: `disk-full`, `disk-failed`, `corrupt-data`, `data-in-use`,
 * `data-directory`. A commit may also throw the system's own error. A method that completes
 * synchronously can return undefined instead of a promise. The write then finishes in the same
 * tick.
 */
export interface LogBackend extends OwnershipCheck {
  readonly kind: string;
  /**
   * Opens the storage for this process alone, creates or checks its content, verifies every record,
   * and passes each entry to `visit`, oldest first and without gaps. After an error, `close` is
   * called. `newStoreId` and `newMetadata` are those of `OpenOptions`.
   */
  open(
    newStoreId: string,
    visit: (entry: Entry) => void,
    newMetadata?: Metadata,
  ): StoredState | Promise<StoredState>;
  commit(change: LogChange): void | Promise<void>;
  /**
   * Reads and verifies the entries `from` to `through`, which are in the log: at least one, and
   * then as many as fit into `maxBytes` of data.
   */
  read(
    from: number,
    through: number,
    maxBytes: number,
  ): readonly Entry[] | Promise<readonly Entry[]>;
  /**
   * Stores one chunk of a snapshot that is not current yet. The bytes may be reused once this has
   * finished.
   */
  putChunk(id: number, position: number, data: Uint8Array): void | Promise<void>;
  /** Makes a snapshot with all its chunks current, atomically and durably. */
  commitSnapshot(snapshot: StoredSnapshot): void | Promise<void>;
  /** Reads and verifies the data of a stored chunk. */
  readChunk(id: number, position: number): Uint8Array | Promise<Uint8Array>;
  /** Deletes the chunks of a snapshot that is not current. This need not be durable. */
  deleteChunks(id: number): void | Promise<void>;
  /** Closes the storage. Idempotent. */
  close(): void | Promise<void>;
  /** Removes what the backend created. Called while it is closed. */
  destroy(): void | Promise<void>;
}
