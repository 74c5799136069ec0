/** `--store sqlite|level|file|memory`, and the path of each kind in the data directory. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { checkDriverVersion } from '../../adapters/sqlite/driver-version.ts';
import { HoldfastError } from '../base/index.ts';
import {
  STORE_KINDS,
  STORE_MARKER,
  STORE_NAMES,
  storeKindsIn,
  type DurableKind,
  type StoreKind,
} from '../log-store/data-directory.ts';
import { makeDirectory } from '../log-store/directory.ts';
import { driverFailure } from '../log-store/errors.ts';
import type { LogStore } from '../log-store/index.ts';
import { usageError } from './exit.ts';

export { storeKindsIn, STORE_NAMES, type DurableKind, type StoreKind };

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
    checkDriverVersion();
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
  const path = join(directory, STORE_NAMES[kind]);
  if (kind === 'file') {
    const { FileLogStore } = await import('../log-store/index.ts');
    return new FileLogStore({ path });
  }
  if (kind === 'sqlite') {
    const sqlite = import('../../adapters/sqlite/index.ts');
    const { SqliteLogStore } = await withDriver(kind, 'better-sqlite3@12', sqlite);
    return new SqliteLogStore({ path });
  }
  tryDriver('classic-level');
  const level = import('../../adapters/level/index.ts');
  const { LevelLogStore } = await withDriver(kind, 'classic-level@3', level);
  return new LevelLogStore({ path });
}

/**
 * Throws if a driver fails to load. It uses `require`, since after a failed `import` Node 20
 * reports the error a second time, with a stack trace.
 */
function tryDriver(driver: string): void {
  try {
    createRequire(import.meta.url)(driver);
  } catch (error) {
    const failure = driverFailure(driver, error);
    if (failure !== undefined) throw failure;
  }
}

/**
 * Awaits the import of a store adapter, and explains a missing or broken driver. The drivers are
 * optional packages.
 */
async function withDriver<T>(kind: StoreKind, driver: string, adapter: Promise<T>): Promise<T> {
  try {
    return await adapter;
  } catch (error) {
    const failure = driverFailure(driver.replace(/@.*/, ''), error);
    if (failure !== undefined) throw failure;
    if (!(error instanceof Error) || !('code' in error)) throw error;
    if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
    const rule = `--store ${kind} needs a driver that is not installed`;
    throw usageError(`${rule}: npm install ${driver}, or use --store file, which needs none`);
  }
}
