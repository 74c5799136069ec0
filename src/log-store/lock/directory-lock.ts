/** A directory lock for custom log stores. The built-in stores lock their files themselves. */
import { join } from 'node:path';
import { lockPath } from './path-lock.ts';

export interface DirectoryLock {
  /** Allows other stores to use the directory. Idempotent. */
  release(): Promise<void>;
  /**
   * Returns an error if this store no longer owns the directory, otherwise undefined. The directory
   * may have been deleted, or another process may have presumed this one dead. A `BlockMedium`
   * returns the result from its `ownershipLost`.
   */
  lost(): Error | undefined;
}

/**
 * Locks an existing directory for one store of this process. While locked, the directory contains a
 * file `lock`, and may contain files whose names begin with `lock.`. The system releases the lock
 * when the process ends for any reason.
 *
 * @throws HoldfastError `data-in-use` when another store holds the lock, in any process.
 */
export async function lockDirectory(path: string): Promise<DirectoryLock> {
  return await lockPath(path, join(path, 'lock'));
}
