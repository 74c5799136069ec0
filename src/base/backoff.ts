/** Exponential backoff: how long to wait before the next attempt. */

/** The delay begins at `firstMs`, and doubles with each retry up to `maxMs`. */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** Keeps the factor finite, however long a caller retries. */
const MAX_DOUBLINGS = 64;

/**
 * Returns the delay before a retry. `retry` is 0 for the first one. The registry stores such
 * delays in its replicated state, so the results must stay the same in all releases.
 */
export function backoffMs({ firstMs, maxMs }: Backoff, retry: number): number {
  return Math.min(firstMs * 2 ** Math.min(retry, MAX_DOUBLINGS), maxMs);
}

/**
 * Returns between half and all of `backoffMs`, so that processes that failed together do not retry
 * together. `random` is uniform in [0, 1).
 */
export function jitteredBackoffMs(backoff: Backoff, retry: number, random: number): number {
  return backoffMs(backoff, retry) * (0.5 + random / 2);
}
