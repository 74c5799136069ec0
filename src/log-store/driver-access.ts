/** Gives the conformance suite access to the driver inside a store, without a public member. */
import type { LogBackend } from './backend.ts';
import type { BlockMedium } from './block-medium.ts';
import type { LogStore } from './contract.ts';

type Replace = (replacement: (medium: BlockMedium) => BlockMedium) => void;

/** The backend of each `BackedLogStore`. */
export const BACKENDS: WeakMap<LogStore, LogBackend> = new WeakMap();

/** For each `BlockBackend`, a function that replaces its driver. */
export const DRIVER_SETTERS: WeakMap<LogBackend, Replace> = new WeakMap();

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
