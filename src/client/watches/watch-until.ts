import { HoldfastError } from '../../base/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import type { StopSignal, WaitEnd } from '../time/waiting.ts';
import type { Watch, WatchEvent } from '../api/watches.ts';

/** Opens a watch that begins at revision `from`, and ends when `signal` aborts. */
export type OpenWatch = (from: number, signal: StopSignal) => Watch;

/**
 * Maximum time to rely on a watch. A partitioned node keeps its connections but delivers no events,
 * so the caller must check the state itself after this time.
 */
const TRUST_WATCH_MS = 10_000;

/**
 * Waits for an event after `revision` that satisfies `matches`. Also resolves when the watch has
 * ended or timed out; the caller must then check the state.
 */
export async function watchUntil(
  { environment }: { readonly environment: ClientEnvironment },
  open: OpenWatch,
  revision: number,
  end: WaitEnd,
  matches: (event: WatchEvent) => boolean,
): Promise<void> {
  const watch = open(revision + 1, end.signal);
  const cancel = environment.setTimer(TRUST_WATCH_MS, () => void watch.close());
  try {
    for await (const event of watch) {
      if (matches(event)) break;
    }
  } catch (error) {
    const code = error instanceof HoldfastError ? error.code : undefined;
    if (code !== 'compacted' && code !== 'overrun') throw error;
  } finally {
    cancel();
    await watch.close();
  }
  end.throwIfEnded();
}
