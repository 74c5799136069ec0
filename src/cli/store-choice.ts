/** `--store sqlite|level|file|memory`, and the path of each kind in the data directory. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { checkDriverVersion } from '../../adapters/sqlite/driver-version.ts';
import { HoldfastError } from '../base/index.ts';
import {
  DRIVERS,
  STORE_KINDS,
  STORE_MARKER,
  STORE_NAMES,
  storeKindsIn,
  type DurableKind,
  type StoreKind,
} from '../log-store/data-directory.ts';
import { makeDirectory } from '../log-store/directory.ts';
import type { LogStore } from '../log-store/index.ts';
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
 * tried out, since npm 12 and pnpm install it without building it.
 */
export function usualStoreKind(directory: string | undefined): DurableKind {
  const [found] = directory === undefined ? [] : storeKindsIn(directory);
  if (found !== undefined) return found;
  try {
    checkDriverVersion(import.meta.url);
    const Database: new (path: string) => { close(): void } = createRequire(import.meta.url)(
      'better-sqlite3',
    );
    new Database(':memory:').close();
    return 'sqlite';
  } catch {
    return 'file';
  }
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
}): void {
  // An empty `--data`, as from an unset shell variable, means the working directory. Accept that
  // only if it already holds a store.
  const isGiven = flags.data === '' ? storeKindsIn('').length > 0 : flags.data !== undefined;
  if (isGiven || flags.store === 'memory') return;
  const rule = `--data is needed with --store ${flags.store}`;
  throw usageError(`${rule}: a directory for this node alone`);
}

/** Creates the directory and its store. Only the driver of this kind is loaded. */
export async function createStore(kind: StoreKind, directory: string): Promise<LogStore> {
  if (kind === 'memory') {
    const { MemoryLogStore } = await import('../log-store/index.ts');
    return new MemoryLogStore();
  }
  checkDataAreInside(directory);
  const kinds = storeKindsIn(directory);
  if (kinds.length > 1) {
    const found = `'${directory}' holds the data of a ${kinds.join(' store and of a ')} store`;
    const remedy = 'run `holdfast change-store` again, with either kind as --to';
    throw new HoldfastError(
      'data-directory',
      `${found}, since change-store was interrupted: ${remedy}`,
    );
  }
  const other = kinds.find((found) => found !== kind);
  if (other !== undefined) {
    throw new HoldfastError(
      'data-directory',
      `'${directory}' holds the data of a ${other} store: start with --store ${other}, ` +
        'or give another directory with --data',
    );
  }
  if (kinds.length === 0 && existsSync(join(directory, STORE_MARKER))) {
    const { file, level } = STORE_NAMES;
    throw new HoldfastError(
      'data-directory',
      `'${directory}' is the store of an embedded node: move it to DIR/${file} if its program ` +
        `used FileLogStore, or to DIR/${level} for LevelLogStore, and give the new DIR as --data`,
    );
  }
  makeDirectory(directory);
  return await storeIn(kind, directory);
}

/**
 * Returns the store of this kind in `directory`. Unlike `createStore`, it allows other stores
 * there.
 */
export async function storeIn(kind: DurableKind, directory: string): Promise<LogStore> {
  return (await loadDriver(kind))(join(directory, STORE_NAMES[kind]));
}

/** `loadKind` for a command, for which a missing driver is a usage error. */
export async function loadDriver(kind: DurableKind): Promise<(path: string) => LogStore> {
  const { isMissingModule, loadKind } = await import('../stores/built-in.ts');
  if (kind === 'sqlite') checkDriverVersion(import.meta.url);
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
