/** Gives the package access to the layers inside a store, without public members. */
import type { Entry } from '../raft/index.ts';
import type { LogBackend, StoredState } from './backend.ts';
import type { BlockMedium } from './block-medium.ts';
import type { LogStore } from './contract.ts';

type Replace = (replacement: (medium: BlockMedium) => BlockMedium) => void;

/** The backend of each `BackedLogStore`. */
export const BACKENDS: WeakMap<LogStore, LogBackend> = new WeakMap();

/** For each `BlockBackend`, a function that replaces its driver. */
export const DRIVER_SETTERS: WeakMap<LogBackend, Replace> = new WeakMap();

type OpenReadOnly = (visit: (entry: Entry) => void) => Promise<StoredState>;

/** For each `BlockBackend` whose driver has that mode, the read-only form of its `open`. */
export const READ_ONLY_OPENERS: WeakMap<LogBackend, OpenReadOnly> = new WeakMap();

/**
 * Replaces the driver of a closed store by `wrap(driver)`, and returns that. Returns undefined for
 * a store that is no `BackedLogStore` on a `BlockBackend`.
 */
export function wrapDriver<T extends BlockMedium>(
  store: LogStore,
  wrap: (medium: BlockMedium) => T,
): T | undefined {
  const backend = BACKENDS.get(store);
  let wrapped: T | undefined;
  if (backend !== undefined) DRIVER_SETTERS.get(backend)?.((medium) => (wrapped = wrap(medium)));
  return wrapped;
}
