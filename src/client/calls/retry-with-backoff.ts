import { HoldfastError, jitteredBackoffMs, type Backoff } from '../../base/index.ts';
import { TRANSIENT_CODES } from '../link/errors.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { pause, type StopSignal } from '../time/waiting.ts';

const RETRY_BACKOFF: Backoff = { firstMs: 20, maxMs: 1_000 };
/** A node rejects every write with these for a while. A caller gets them at once. */
const NODE_TROUBLES: ReadonlySet<string> = new Set(['overloaded', 'disk-full', 'disk-failed']);

/**
 * Retries `work` with exponential backoff while `isTransient` accepts its error, until `signal`
 * aborts. Rejects with the last error. For background work, which must outlast failed calls.
 */
export async function retryWithBackoff<T>(
  work: () => Promise<T>,
  environment: ClientEnvironment,
  signal: StopSignal,
  isTransient: (error: unknown) => boolean = isTemporary,
): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await work();
    } catch (error) {
      if (!isTransient(error)) throw error;
      const delayMs = jitteredBackoffMs(RETRY_BACKOFF, failures, environment.random());
      await pause(delayMs, environment, signal);
      if (signal.aborted) throw error;
    }
  }
}

/** Whether the same call may succeed a little later. */
export function isTemporary(error: unknown): boolean {
  if (!(error instanceof HoldfastError) || error.code === 'closed') return false;
  return TRANSIENT_CODES.has(error.code) || NODE_TROUBLES.has(error.code);
}
