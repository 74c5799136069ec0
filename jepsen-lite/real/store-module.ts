/** A user's log store, which `--store` names by its module: `my-store.js` or `my-store.js#name`. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { storeIn, type StoreKind } from '../../src/cli/store-choice.ts';
import {
  makeDirectory,
  MemoryLogStore,
  type LogStore,
  type Term,
} from '../../src/log-store/index.ts';
import { unbundleImports } from '../../src/system/unbundle.ts';

/** The path of a module. Unlike the name of a built-in store, it has a dot. */
export type StoreModule = `${string}.${string}`;

export type StoreChoice = StoreKind | StoreModule;

export function isStoreModule(store: string): store is StoreModule {
  return store.includes('.');
}

/** Returns the URL of the module, and the name of its function that creates a store. */
export function exportOf(store: StoreModule): { module: string; exportName: string } {
  const [, file = store, exportName = 'createStore'] = /^(.*)#([\w$]+)$/.exec(store) ?? [];
  return { module: pathToFileURL(resolve(file)).href, exportName };
}

function invalid(text: string, cause?: unknown): HoldfastError {
  return new HoldfastError('invalid-argument', text, { cause });
}

/** @throws HoldfastError `invalid-argument` if the module does not load, or lacks the function */
export async function loadStoreModule(
  store: StoreModule,
): Promise<(directory: string) => LogStore> {
  unbundleImports();
  const { module, exportName } = exportOf(store);
  const loaded: Record<string, unknown> = await import(module).catch((error: unknown) => {
    throw invalid(`cannot load '${store}': ${messageOf(error)}`, error);
  });
  const create = loaded[exportName];
  if (typeof create === 'function') return create as (directory: string) => LogStore;
  const rule = `it has to \`export const ${exportName} = (directory) => store\``;
  throw invalid(`'${store}' exports no function ${exportName}: ${rule}, or add #name to its path`);
}

/** Creates the directory, and a store in it that is not open yet. */
export async function createChosenStore(store: StoreChoice, directory: string): Promise<LogStore> {
  if (store === 'memory') return new MemoryLogStore();
  makeDirectory(directory);
  if (!isStoreModule(store)) return await storeIn(store, directory);
  return (await loadStoreModule(store))(directory);
}

/**
 * Tries a store out in a new directory, so that a missing driver or a wrong module is reported
 * before any process starts.
 *
 * @throws HoldfastError `invalid-argument` for a user's store that cannot be tested
 */
export async function tryStore(store: StoreChoice, directory: string): Promise<void> {
  if (!isStoreModule(store)) return void (await createChosenStore(store, directory));
  const create = await loadStoreModule(store);
  mkdirSync(directory, { recursive: true });
  try {
    const created = create(directory);
    if (typeof created?.write !== 'function') {
      throw new TypeError('its function must return a LogStore, not a driver or a promise');
    }
    await created.open({ newStoreId: 'trial' });
    await created.write({ metadata: { term: 1 as Term, votedFor: undefined } });
    await created.close();
  } catch (error) {
    throw invalid(`the store of '${store}' does not work: ${messageOf(error)}`, error);
  }
  if (readdirSync(directory).length > 0) return;
  throw invalid(
    `the store of '${store}' keeps no files in the directory that it is given, and this command ` +
      'works on those files. Check a store in memory or on a server with holdfast/conformance.',
  );
}

/** Like `tryStore`, in a temporary directory that it removes again. */
export async function checkStore(store: StoreChoice): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-store-'));
  try {
    await tryStore(store, directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
