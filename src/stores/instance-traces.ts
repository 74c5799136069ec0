/** Looks for the traces of an instance as `store` under release 0.6.0, which wrote no record. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { SERVICE_FILES, STORE_MARKER, STORE_NAMES } from '../log-store/data-directory.ts';
import { namesIn } from '../log-store/directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';

const SQLITE_SUFFIX = /-acknowledged$/;

/** Whether a node has run on this directory, although it has no store. */
export function ranWithoutStore(
  data: string,
  inside: readonly StoreLocation[],
  hasServed: boolean,
): boolean {
  return inside.length === 0 && (hasServed || otherStoresIn(data).length > 0);
}

/** Whether another store lies beside the file store, which a script without the option may make. */
export function hasOtherStore(data: string, [store]: readonly StoreLocation[]): boolean {
  return store?.kind === 'file' && store.path !== data && otherStoresIn(data).length > 0;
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
