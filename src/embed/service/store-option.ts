/** The option `store` of a service, before any store is opened. */
import { HoldfastError, messageOf, nearestName, oneLine, type LogLevel } from '../../base/index.ts';
import { STORE_NAMES } from '../../log-store/data-directory.ts';
import { MemoryLogStore, type LogStore } from '../../log-store/index.ts';
import { locationOf } from '../../log-store/store-location.ts';
import type { NodeLogger } from '../../node/index.ts';
import {
  currentStore,
  customFolder,
  describeStore,
  viewDirectory,
} from '../../stores/directory-view.ts';
import { printToStderr } from '../../system/index.ts';
import { nodeCode } from '../node-loader.ts';
import type { ServiceOptions } from './api.ts';

type Option = ServiceOptions['store'];

export interface StoreChoice {
  readonly store?: Option;
  readonly isStoreFromVariable?: boolean;
}

/** Resolves to the option. HOLDFAST_STORE may be set for `serve`, so it needs a driver to count. */
export async function usableStore(choice: StoreChoice, log: NodeLogger): Promise<Option> {
  const { store, isStoreFromVariable } = choice;
  if (isStoreFromVariable !== true || typeof store !== 'string') return store;
  const { loadKind } = await nodeCode.load();
  try {
    await loadKind(store);
    return store;
  } catch (error) {
    log.write('warn', `HOLDFAST_STORE=${store} has no effect: ${messageOf(error)}`);
    return undefined;
  }
}

/** @throws HoldfastError `invalid-argument` */
export function checkStoreOption(store: unknown): void {
  if (store === undefined || typeof store === 'function' || typeof store === 'object') return;
  const given = typeof store === 'string' ? oneLine(store, 40) : typeof store;
  if (given === store && Object.hasOwn(STORE_NAMES, given)) return;
  const meant = nearestName(given, Object.keys(STORE_NAMES));
  const rule = `store must be 'file', 'sqlite', 'level', a function or a LogStore, not '${given}'`;
  const hint = meant === undefined ? '' : `: did you mean '${meant}'?`;
  throw new HoldfastError('invalid-argument', rule + hint);
}

/** Returns a store with which the other options can be validated. It is never opened. */
export function storeForChecks(store: Option): LogStore {
  return typeof store === 'object' ? store : new MemoryLogStore();
}

export function describeInstance(store: LogStore): string {
  if (store.kind === 'memory') return 'a memory store';
  return describeStore(locationOf(store) ?? { kind: store.kind });
}

/** Says where the data of a directory are, for the first line of the log. */
export function describeData(data: string, store: Option): string {
  if (typeof store === 'object') return describeInstance(store);
  if (typeof store === 'function') return customFolder(data);
  const view = viewDirectory(data);
  if (store === undefined && view.remembered) return describeStore(view.remembered);
  const kind = store ?? currentStore(view)?.kind ?? 'file';
  return kind === 'file' ? data : `${data} (${kind})`;
}

/** Returns a log for lines about where the data are. Without `log`, it prints their `info` too. */
export function locationLog(
  options: ServiceOptions,
  log: NodeLogger,
): (level: LogLevel, line: string) => void {
  return (level, line) => {
    log.write(level, line);
    if (level === 'info' && !options.log && log.level === 'info')
      printToStderr(`holdfast: ${line}`);
  };
}
