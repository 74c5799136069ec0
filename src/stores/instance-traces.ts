/** Looks for the traces of an instance as `store` under release 0.6.0, which wrote no record. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { SERVICE_FILES, STORE_MARKER, STORE_NAMES } from '../log-store/data-directory.ts';
import { namesIn } from '../log-store/directory.ts';
import { OWNER } from '../log-store/store-directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';

/** A node opens its store within this time of taking the directory, and likewise closes it. */
const MARGIN_MS = 5_000;
const SQLITE_SUFFIX = /-acknowledged$/;

/** Whether a node has run on this directory, although it has no store. */
export function ranWithoutStore(
  data: string,
  inside: readonly StoreLocation[],
  servedUntil: number | undefined,
): boolean {
  return inside.length === 0 && (servedUntil !== undefined || otherStoresIn(data).length > 0);
}

/** Whether another store lies beside the file store, which a script without the option may make. */
export function hasOtherStore(data: string, [store]: readonly StoreLocation[]): boolean {
  return store?.kind === 'file' && store.path !== data && otherStoresIn(data).length > 0;
}

/**
 * Whether the file store seems to be younger than the holder's folder, or was not open while the
 * last node ran. A copy of the directory can look the same, so this may only cause a warning.
 */
export function hasOddDates(
  data: string,
  [store]: readonly StoreLocation[],
  servedUntil: number | undefined,
): boolean {
  if (store?.kind !== 'file') return false;
  if (servedUntil !== undefined && lastUseOf(store.path) < servedUntil - MARGIN_MS) return true;
  const firstHeldAt = store.path === data ? 0 : creationOf(join(data, SERVICE_FILES.holder));
  return firstHeldAt > 0 && creationOf(store.path) > firstHeldAt + MARGIN_MS;
}

/** Returns the names in the directory without which it shows no trace. */
export function namesOfTraces(data: string): string[] {
  const own = Object.values(SERVICE_FILES).filter((name) => existsSync(join(data, name)));
  return [...own, ...otherStoresIn(data)];
}

function otherStoresIn(data: string): string[] {
  return namesIn(data)
    .filter((name) => name !== STORE_NAMES.file)
    .filter((name) => SQLITE_SUFFIX.test(name) || existsSync(join(data, name, STORE_MARKER)))
    .map((name) => name.replace(SQLITE_SUFFIX, '*'));
}

/** Returns 0 if the date is unknown, as on some file systems. */
function creationOf(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  // Some systems report the last change instead.
  return stats === undefined || stats.birthtimeMs === stats.ctimeMs ? 0 : stats.birthtimeMs;
}

/** An open store keeps touching its owner file, and removes that when it closes. */
function lastUseOf(path: string): number {
  try {
    const owner = statSync(join(path, OWNER), { throwIfNoEntry: false });
    return Math.max(owner?.mtimeMs ?? 0, statSync(path).mtimeMs);
  } catch {
    // It is being moved, or belongs to another user.
    return Infinity;
  }
}
