/**
 * Replaces the store within a data directory that cannot be renamed, such as a mount point. A store
 * may consist of several files, so the name of the old store's folder records the step:
 *
 * 1. `movingOut`: the old files move into it. All store files in the directory are old.
 * 2. `movedOut`: the new files move out of `staging`. All store files in the directory are new.
 * 3. `kept`: the recovery is complete.
 *
 * No node starts in the first two steps, and both can be undone.
 */
import { accessSync, constants, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { lstatSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { inPlaceRecoveryPaths, isPartOfStore } from '../../log-store/data-directory.ts';
import { renameSync } from '../../system/rename.ts';
import { STORE_NAMES, type DurableKind } from '../../log-store/data-directory.ts';
import { syncDirectory } from '../../log-store/directory.ts';
import type { StillLocked } from '../../log-store/lock/data-lock.ts';
import { restoreInto, type RestoreFlags } from './restore-directory.ts';

/** Whether this process may create files beside the directory. A root has no such place. */
export function mayWriteBeside(data: string): boolean {
  try {
    accessSync(dirname(data), constants.W_OK);
    return dirname(data) !== data;
  } catch {
    return false;
  }
}

/** Whether the directory can be renamed: its parent is writable, and it is no mount point. */
export function isMovable(data: string): boolean {
  // Windows cannot rename a directory in which any process works or has a file open.
  if (process.platform === 'win32') return false;
  // Moving a symbolic link would leave the old cluster at its target.
  if (lstatSync(data).isSymbolicLink()) return false;
  if (!mayWriteBeside(data) || statSync(data).dev !== statSync(dirname(data)).dev) return false;
  // A bind mount may be on its parent's device. Linux compares the mounts before it looks for the
  // file, so renaming a file that does not exist reveals one.
  const name = 'holdfast.absent';
  try {
    renameSync(join(data, name), join(dirname(data), name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EXDEV') return false;
  }
  return true;
}

/** Restores a backup in place of the directory's store, which moves to the `kept` path. */
export async function restoreInPlace(
  file: string,
  flags: RestoreFlags,
  stillLocked: StillLocked,
): Promise<void> {
  const { data } = flags;
  const { staging, movingOut, movedOut, kept } = inPlaceRecoveryPaths(data);
  await rm(staging, { recursive: true, force: true });
  try {
    await restoreInto(file, { ...flags, data: staging });
    stillLocked();
    mkdirSync(movingOut, { mode: 0o700 });
    syncDirectory(data);
    moveStore(data, movingOut);
    renameDurably(movingOut, movedOut);
    moveStore(staging, data);
    await rm(staging, { recursive: true });
    stillLocked();
    renameDurably(movedOut, kept);
  } catch (error) {
    // Without the lock, another command may be at work in the directory.
    stillLocked();
    await undoInPlace(data);
    throw error;
  }
}

/** Puts the old store back after an interrupted `restoreInPlace`. Call it with `data` locked. */
export async function undoInPlace(data: string): Promise<void> {
  const { staging, movingOut, movedOut } = inPlaceRecoveryPaths(data);
  if (existsSync(movedOut)) {
    for (const name of storeFilesIn(data)) await rm(join(data, name), { recursive: true });
    syncDirectory(data);
    renameDurably(movedOut, movingOut);
  }
  if (existsSync(movingOut)) {
    moveStore(movingOut, data);
    await rm(movingOut, { recursive: true });
    syncDirectory(data);
  }
  await rm(staging, { recursive: true, force: true });
}

function storeFilesIn(directory: string): string[] {
  const kinds = Object.keys(STORE_NAMES) as DurableKind[];
  return readdirSync(directory).filter((name) => kinds.some((kind) => isPartOfStore(name, kind)));
}

function moveStore(from: string, to: string): void {
  for (const name of storeFilesIn(from)) renameSync(join(from, name), join(to, name));
  syncDirectory(to);
  syncDirectory(from);
}

function renameDurably(from: string, to: string): void {
  renameSync(from, to);
  syncDirectory(dirname(to));
}
