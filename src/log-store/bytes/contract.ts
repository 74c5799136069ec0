/** The contract of the smallest kind of store. */
import type { OwnershipCheck } from '../ownership-check.ts';

/**
 * Storage for bytes under keys, such as a table on a database server. `logStoreOn` makes a
 * `LogStore` of it. It belongs to one node, and holds nothing else.
 *
 * Calls never overlap, so one connection is enough. A key has at most 40 lowercase letters, digits
 * and hyphens. A value has about 256 KiB at most, unless a single command is larger. Values carry
 * checksums, so the storage need not detect damage.
 *
 * A method may throw any error, which is reported as `disk-failed`. A `HoldfastError` keeps its
 * code: throw `disk-full` if there is no space, and the node waits for some.
 */
export interface ByteStore extends OwnershipCheck {
  /**
   * Connects, creates the storage if it is missing, and locks it until `close` or the end of the
   * process. Throws a `HoldfastError` with the code `data-in-use` if another store has the lock.
   * The same object is opened again after `close`, as after a failed write.
   */
  open(): Promise<void>;
  /** Resolves to all keys, in any order. */
  keys(): Promise<readonly string[]>;
  /** Resolves to the value of a key, or to undefined. Its bytes must not change afterwards. */
  get(key: string): Promise<Uint8Array | undefined>;
  /**
   * Stores all changes or none, even across a crash, and resolves once they are durable. The value
   * `undefined` deletes its key, which need not exist.
   */
  write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void>;
  /** Releases the lock. Also called after a failed `open`. */
  close(): Promise<void>;
  /**
   * Deletes all keys, and any files that hold them. Called while this store is closed. Throws
   * `data-in-use` if another store has the lock.
   */
  destroy(): Promise<void>;
}
