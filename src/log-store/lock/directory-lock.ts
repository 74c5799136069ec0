/** A lock for log stores that users write. The stores of this package have their own. */
import { join } from 'node:path';
import { lockPath } from './path-lock.ts';

export interface DirectoryLock {
  /** Allows other stores to use the directory. May be repeated. */
  release(): Promise<void>;
  /**
   * Returns why the directory no longer belongs to this store, or undefined. It may have been
   * deleted, or another process may have taken this one for dead. A medium passes it on as its own
   * method `ownershipLost`.
   */
  lost(): Error | undefined;
}

/**
 * Locks an existing directory for one store of this process. While it is locked, it holds a file
 * `lock`, and one or more whose names begin with `lock.`. The system releases the lock when the
 * process ends, in whatever way.
 *
 * @throws HoldfastError `data-in-use` when another store has it, in this process or another.
 */
export async function lockDirectory(path: string): Promise<DirectoryLock> {
  return await lockPath(path, join(path, 'lock'));
}
