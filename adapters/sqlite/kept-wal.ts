/**
 * Keeps the write-ahead log (WAL) through a close. SQLite deletes it then, even on a full disk,
 * since a checkpoint overwrites pages in place. If the database still says that it needs its WAL,
 * it would count as damaged from then on.
 */
import { existsSync, linkSync, renameSync, rmSync } from 'node:fs';
import { writeFailure } from '../../src/log-store/index.ts';
import { hasFrames } from './wal-check.ts';

export function keepingWal(path: string, close: () => void): void {
  tryTo(() => hasFrames(path) && linkSync(path, `${path}-kept`));
  close();
  tryTo(() => restoreKeptWal(path));
}

/** Also completes a `keepingWal` that was interrupted. */
export function restoreKeptWal(path: string): void {
  const kept = `${path}-kept`;
  if (!existsSync(kept)) return;
  try {
    if (existsSync(path)) rmSync(kept);
    else renameSync(kept, path);
  } catch (error) {
    throw writeFailure('sqlite', error);
  }
}

/** The database must be closed whatever fails. */
function tryTo(step: () => unknown): void {
  try {
    step();
  } catch {
    // The next start reports the state of the files.
  }
}
