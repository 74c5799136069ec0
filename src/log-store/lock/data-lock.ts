/**
 * Locks a data directory, so that only one command at a time changes it. The store's lock is not
 * enough, since such a command closes one store and creates another.
 */
import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { lockPath } from './path-lock.ts';

const NAME = 'holdfast.lock';

/** Throws if another process has taken the lock. */
export type StillLocked = () => void;

/**
 * Runs `work` with the existing directory `data` locked against other commands and starting nodes.
 * `work` must call `stillLocked` before each step that cannot be undone.
 * @throws HoldfastError `data-in-use` while another process uses the directory
 */
export async function whileLocked<T>(
  data: string,
  work: (stillLocked: StillLocked) => Promise<T>,
): Promise<T> {
  const lock = await lockPath(data, join(data, NAME));
  try {
    return await work(() => {
      const loss = lock.lost();
      if (loss !== undefined) throw loss;
    });
  } finally {
    await lock.release();
  }
}

/** Whether a file in a data directory belongs to this lock. */
export function isLockFile(name: string): boolean {
  return name.startsWith(NAME);
}

/** Removes the files of a lock from a directory that was moved while it was locked. */
export async function removeLockFiles(moved: string): Promise<void> {
  const names = readdirSync(moved).filter(isLockFile);
  for (const name of names) await rm(join(moved, name), { force: true });
}
