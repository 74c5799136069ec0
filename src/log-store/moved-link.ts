/**
 * A broken symbolic link in the place of a store whose data have moved. Release 0.6.0 reads no
 * record, and would create an empty store there. It cannot create one through the link, and unlike
 * a file, the link does not look like a second store to any release.
 */
import { readlinkSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const TARGET = join('moved', 'see-holdfast-store.json');

export function leaveMovedLink(path: string): void {
  try {
    symlinkSync(TARGET, path);
  } catch {
    // Some file systems have no links, and Windows may not permit them.
  }
}

export function isMovedLink(path: string): boolean {
  try {
    // A copy of the directory may have made the target absolute.
    return readlinkSync(path).endsWith(TARGET);
  } catch {
    return false;
  }
}

/** Frees the place for a new store. */
export function removeMovedLink(path: string): void {
  if (isMovedLink(path)) unlinkSync(path);
}
