/** `--store sqlite|level|file|memory`, and the path of each kind in the data directory. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { HoldfastError } from '../base/index.ts';
import {
  DRIVERS,
  STORE_KINDS,
  STORE_NAMES,
  storeKindsIn,
  type DurableKind,
  type StoreKind,
} from '../log-store/data-directory.ts';
import type { LogStore } from '../log-store/index.ts';
import { markedKind } from '../log-store/store-directory.ts';
import { describeStore, viewDirectory } from '../stores/directory-view.ts';
import { usageError } from './exit.ts';

export { storeKindsIn, type DurableKind, type StoreKind };

export function parseStoreKind(text: string): StoreKind {
  const found = STORE_KINDS.find((kind) => kind === text);
  if (found !== undefined) return found;
  throw usageError(`unknown store '${text}': --store takes ${STORE_KINDS.join(', ')}`);
}

/**
 * Returns the default kind of store: that of the existing data in the directory. A new store uses
 * SQLite if its driver works, and otherwise the file store, which needs no driver. The driver is
 * tried out, since it may lack a binary for this machine.
 */
export function usualStoreKind(directory: string | undefined): DurableKind {
  const found = directory === undefined ? undefined : kindIn(directory);
  if (found !== undefined) return found;
  try {
    const Database: new (path: string) => { close(): void } = createRequire(import.meta.url)(
      'better-sqlite3',
    );
    new Database(':memory:').close();
    return 'sqlite';
  } catch {
    return 'file';
  }
}

/** A directory may also be a store itself. */
function kindIn(directory: string): DurableKind | undefined {
  return storeKindsIn(directory)[0] ?? markedKind(directory);
}

/** The kind for commands that need a durable store. `text` is the value of `--store`, if given. */
export function durableKind(text: string | undefined, directory: string): DurableKind {
  const kind = text === undefined ? usualStoreKind(directory) : parseStoreKind(text);
  if (kind !== 'memory') return kind;
  throw usageError('the memory store persists nothing: choose sqlite, level or file');
}

/** @throws ExitError for a node that would have no data directory */
export function checkHasData(flags: {
  readonly store: StoreKind;
  readonly data?: string | undefined;
  readonly discover?: string | undefined;
}): void {
  // An empty `--data`, as from an unset shell variable, means the working directory. Accept that
  // only if it already holds a store.
  const isGiven = flags.data === '' ? storeKindsIn('').length > 0 : flags.data !== undefined;
  if (isGiven || flags.store === 'memory') return;
  const rule = `--data is needed with --store ${flags.store}`;
  const memory =
    '. To keep the data in memory, where a stop of all loses them, give --may-lose-data';
  throw usageError(`${rule}: a directory for this node alone${flags.discover ? memory : ''}`);
}

/** Returns the store of a stopped node. Only the driver of this kind is loaded. */
export async function existingStore(kind: DurableKind, directory: string): Promise<LogStore> {
  const kinds = storeKindsIn(directory);
  if (kinds.length > 1) {
    const found = `'${directory}' holds the data of a ${kinds.join(' store and of a ')} store`;
    const remedy = 'run `holdfast change-store` again, with either kind as --to';
    throw new HoldfastError(
      'data-directory',
      `${found}, since change-store was interrupted: ${remedy}`,
    );
  }
  if (kinds[0] === kind) return await storeIn(kind, directory);
  const text = `'${directory}' holds the data of a ${kinds[0]} store: leave out --store`;
  throw new HoldfastError('data-directory', text);
}

/** Returns the store of this kind in `directory`, whatever else is there. */
export async function storeIn(kind: DurableKind, directory: string): Promise<LogStore> {
  return (await loadDriver(kind))(join(directory, STORE_NAMES[kind]));
}

/** `loadKind` for a command, for which a missing driver is a usage error. */
export async function loadDriver(kind: DurableKind): Promise<(path: string) => LogStore> {
  const { isMissingModule, loadKind } = await import('../stores/built-in.ts');
  return await loadKind(kind).catch((error: Error) => {
    if (kind === 'file' || !isMissingModule(error.cause)) throw error;
    const { name, version } = DRIVERS[kind];
    const rule = `--store ${kind} needs a driver that is not installed`;
    const remedy = `npm install ${name}@${version}, or use --store file, which needs none`;
    throw usageError(`${rule}: ${remedy}`);
  });
}

/** @throws HoldfastError `data-directory` if a service keeps this directory's data elsewhere */
export function checkDataAreInside(directory: string): void {
  const { remembered } = viewDirectory(directory);
  if (remembered === undefined) return;
  const remedy =
    remembered.path === undefined
      ? 'only that program can open it, as with `backupStore`'
      : `move them in with \`holdfast change-store --data ${directory} --to ${remembered.kind}\``;
  const text = `the data of '${directory}' are in ${describeStore(remembered)}`;
  throw new HoldfastError('data-directory', `${text}: ${remedy}`);
}
