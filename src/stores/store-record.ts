/**
 * The file in which a data directory of a service remembers which store has its data. Releases
 * share it in a reload, so it may only gain members.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { HoldfastError, messageOf } from '../base/index.ts';
import { SERVICE_FILES } from '../log-store/data-directory.ts';
import { makeDirectory, replaceFile } from '../log-store/directory.ts';
import { realPathOf, type StoreLocation } from '../log-store/store-location.ts';

/** A store that only its own program can open, and whose location is unknown. */
interface CustomStore {
  readonly kind: string;
  readonly path?: undefined;
  readonly relativePath?: undefined;
}

export type KnownStore = (StoreLocation | CustomStore) & { readonly isFromFunction?: boolean };

export interface StoreRecord {
  /** When the process started that chose the present store, in ms since 1970. */
  readonly chosenAt?: number;
  /** The store that a program gave as an instance or a function. */
  readonly store?: KnownStore | undefined;
  /** The store from which the data were moved, which an older program may still give. */
  readonly movedFrom?: StoreLocation | undefined;
  /** The kind of the built-in store in the directory. */
  readonly kind?: string;
  /** Whether a process without the option chose `kind`, despite the traces of another store. */
  readonly hadTraces?: true;
}

export function recordFile(data: string): string {
  return join(data, SERVICE_FILES.record);
}

/** @throws HoldfastError `data-directory` if the file is unreadable or damaged */
export function readRecord(data: string): StoreRecord {
  const file = recordFile(data);
  if (!existsSync(file)) return {};
  try {
    const record = JSON.parse(readFileSync(file, 'utf8')) as StoreRecord;
    const { store } = record;
    if (store?.path === undefined) return record;
    return { ...record, store: { ...store, path: resolve(realPathOf(data), store.path) } };
  } catch (cause) {
    const remedy = 'delete it, and start the process that has the right option `store` first';
    const text = `cannot read ${file} (${messageOf(cause)}): ${remedy}`;
    throw new HoldfastError('data-directory', text, { cause });
  }
}

export function writeRecord(data: string, record: StoreRecord): void {
  const store = record.store && portable(record.store, realPathOf(data));
  makeDirectory(data);
  // Processes of other users may be clients of the holder, and read it too.
  replaceFile(recordFile(data), `${JSON.stringify({ ...record, store })}\n`, 0o644);
}

/** Makes a path relative to the directory, so that a copied project names its own store. */
function portable(store: KnownStore, data: string): KnownStore {
  if (store.path === undefined) return store;
  const movesAlong = store.relativePath !== undefined || store.path.startsWith(data + sep);
  return movesAlong ? { ...store, path: relative(data, store.path) } : store;
}
