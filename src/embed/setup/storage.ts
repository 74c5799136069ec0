/** The options `data` and `store`, before any store is opened. */
import { resolve } from 'node:path';
import {
  invalid,
  nearestName,
  oneLine,
  type HoldfastError,
  type LogLevel,
} from '../../base/index.ts';
import { STORE_NAMES } from '../../log-store/data-directory.ts';
import type { LogStore } from '../../log-store/index.ts';
import { locationOf } from '../../log-store/store-location.ts';
import type { NodeLogger } from '../../node/index.ts';
import { currentStore, customFolder, describeStore } from '../../stores/directory-view.ts';
import { viewDirectory } from '../../stores/directory-view.ts';
import { printToStderr } from '../../system/index.ts';
import { checkPath } from '../../system/typed-path.ts';
import { HOSTS } from './hosting.ts';

/** Where a node keeps its data. It needs one of the two. */
export interface StorageOptions {
  /**
   * The data directory, for this node alone. `holdfast recover` and `change-store` work on it. The
   * processes of a service on one machine share theirs, by default `.holdfast/NAME` in the project.
   */
  readonly data?: string | undefined;
  /**
   * The log store in the data directory: by default the one that is there, or else `'file'`. Naming
   * another one moves the data. A function gets a folder in that directory, and returns a store of
   * your own. An instance, not opened yet, keeps its data at its own path, and needs no `data`.
   */
  readonly store?:
    | 'file'
    | 'sqlite'
    | 'level'
    | ((directory: string) => LogStore)
    | LogStore
    | undefined;
}

export interface Storage {
  /** The full path of the data directory, if there is one. */
  readonly data: string | undefined;
  /** The option `data`. */
  readonly givenData: string | undefined;
  /** With neither this nor `data`, the data are in memory. */
  readonly store: StorageOptions['store'];
}

/** @throws HoldfastError `invalid-argument` */
export function resolveStorage(
  mode: 'fixed' | 'replica' | 'local',
  { data, store, mayLoseData }: StorageOptions & { readonly mayLoseData: boolean },
  isService: boolean,
): Storage {
  checkPath('data', data);
  checkStore(store);
  const storage = { data: data === undefined ? data : resolve(data), givenData: data, store };
  if (mode === 'local') {
    if (!isInstance(store) || store.kind !== 'memory') return storage;
    throw invalid('store: processes cannot share memory: leave it out. Tests have testService');
  }
  const hasPlace = data !== undefined || isInstance(store) || (mayLoseData && store === undefined);
  if (hasPlace) return storage;
  if (isService) throw needsDisk(store);
  const what = store === undefined ? 'a node needs `data`' : 'a name or a function needs `data`';
  throw invalid(
    `store: ${what}, a folder for this node alone, or a LogStore like new FileLogStore({ path })`,
  );
}

export function isInstance(store: Storage['store']): store is LogStore {
  return typeof store === 'object';
}

export function isInMemory({ data, store }: Storage): boolean {
  return isInstance(store) ? store.kind === 'memory' : data === undefined;
}

function checkStore(store: unknown): void {
  if (store === undefined || typeof store === 'function') return;
  if (typeof store === 'object') return checkMethods(Object(store));
  const given = typeof store === 'string' ? oneLine(store, 40) : typeof store;
  if (given === store && Object.hasOwn(STORE_NAMES, given)) return;
  const meant = nearestName(given, Object.keys(STORE_NAMES));
  const rule = `store must be 'file', 'sqlite', 'level', a function or a LogStore, not '${given}'`;
  throw invalid(meant === undefined ? rule : `${rule}: did you mean '${meant}'?`);
}

function checkMethods(store: Readonly<Record<string, unknown>>): void {
  const missing = ['open', 'write'].find((name) => typeof store[name] !== 'function');
  if (missing === undefined) return;
  const rule = 'the store must be a LogStore, for instance new FileLogStore({ path })';
  throw invalid(`store.${missing}: this method is missing: ${rule}`);
}

function needsDisk(store: Storage['store']): HoldfastError {
  const disk = 'set HOLDFAST_DATA to a folder for this replica alone, on a volume that outlasts it';
  const memory =
    'To keep the data in memory, where a restart of all replicas loses them, set ' +
    'HOLDFAST_MAY_LOSE_DATA=true';
  const remedy = store === undefined ? `${disk}. ${memory}` : `${disk}, which \`store\` uses`;
  return invalid(`a replica needs a disk: ${remedy}. ${HOSTS}`);
}

export function describeInstance(store: LogStore): string {
  if (store.kind === 'memory') return 'a memory store';
  return describeStore(locationOf(store) ?? { kind: store.kind });
}

/** Says where the data are, for the first line of the log. */
export function describeStorage({ data, store }: Storage): string {
  if (isInstance(store)) return describeInstance(store);
  if (data === undefined) return 'memory';
  if (typeof store === 'function') return customFolder(data);
  const view = viewDirectory(data);
  if (store === undefined && view.remembered) return describeStore(view.remembered);
  const kind = store ?? currentStore(view)?.kind ?? 'file';
  return kind === 'file' ? data : `${data} (${kind})`;
}

/** Returns a log for lines about where the data are. Without `log`, it prints their `info` too. */
export function locationLog(log: NodeLogger): (level: LogLevel, line: string) => void {
  return (level, line) => {
    log.write(level, line);
    if (level === 'info' && !log.isRedirected && log.level === 'info')
      printToStderr(`holdfast: ${line}`);
  };
}
