import type { TimerSource } from '../system/index.ts';

/**
 * A lookup that takes this long may have outlasted its callers. Its outcome serves further calls
 * for `KEEP_MS`, which is longer than their pauses between attempts.
 */
const SLOW_MS = 1_000;
const KEEP_MS = 2_000;
/** The most names to remember. A name that is forgotten counts as new. */
export const MAX_NAMES = 4_096;

export type LookupTimers = Pick<TimerSource, 'setDeadline'>;

/**
 * Limits the lookups in flight. Those of the system resolver cannot be cancelled, and Node.js runs
 * only two at once, including the service's own. So calls for one name share a lookup, and
 * repeated lookups run one at a time. The first lookup of a name starts at once: a name that hangs
 * must not keep a new process from its other endpoints.
 */
export class LookupQueue<Result> {
  readonly #timers: LookupTimers;
  readonly #shared = new Map<string, Promise<Result>>();
  readonly #known = new Set<string>();
  /** Resolves when all lookups so far have ended. */
  idle: Promise<unknown> = Promise.resolve();

  constructor(timers: LookupTimers) {
    this.#timers = timers;
  }

  run(name: string, lookup: () => Promise<Result>): Promise<Result> {
    const shared = this.#shared.get(name);
    if (shared !== undefined) return shared;
    const forget = (): void => void this.#shared.delete(name);
    let isSlow = false;
    const cancel = this.#timers.setDeadline(SLOW_MS, () => (isSlow = true));
    const result = (this.#known.has(name) ? this.idle.then(lookup) : lookup()).finally(() => {
      cancel();
      if (isSlow) this.#timers.setDeadline(KEEP_MS, forget);
      else forget();
    });
    if (this.#known.size >= MAX_NAMES) this.#known.clear();
    this.#known.add(name);
    this.#shared.set(name, result);
    this.idle = Promise.allSettled([this.idle, result]).then(() => undefined);
    return result;
  }
}
