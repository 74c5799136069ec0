/** Waits in real time for a condition. Tests on virtual time use that of their simulation. */
import { setImmediate as nextIteration, setTimeout as sleep } from 'node:timers/promises';

export interface Patience {
  /** The deadline, 20 s by default. It only ends a test that would hang. */
  readonly withinMs?: number;
  /** The pause between probes, 5 ms by default. With 0 it is one iteration of the event loop. */
  readonly everyMs?: number;
  /** Whether an error of the probe means "not yet". By default it ends the wait. */
  readonly retriesErrors?: boolean;
}

type Falsy = false | 0 | '' | null | undefined;

/** Tests may mock the global one. */
const now = performance.now.bind(performance);

/**
 * Resolves to the first truthy result of `probe`, and rejects after the deadline.
 * @param what the condition, for the error. A function can add what the probe has last seen.
 */
export async function until<T>(
  what: string | (() => string),
  probe: () => T | Falsy | Promise<T | Falsy>,
  { withinMs = 20_000, everyMs = 5, retriesErrors = false }: Patience = {},
): Promise<T> {
  const deadline = now() + withinMs;
  let cause: unknown;
  for (;;) {
    try {
      const found = await probe();
      if (found) return found;
    } catch (error) {
      if (!retriesErrors) throw error;
      cause = error;
    }
    if (now() > deadline) {
      const condition = typeof what === 'string' ? what : what();
      throw new Error(`${condition}: not within ${withinMs} ms`, { cause });
    }
    await (everyMs === 0 ? nextIteration() : sleep(everyMs));
  }
}

/** Returns `until` with other defaults, for a suite that waits for slow programs. */
export function untilWith(defaults: Patience): typeof until {
  return (what, probe, patience) => until(what, probe, { ...defaults, ...patience });
}
