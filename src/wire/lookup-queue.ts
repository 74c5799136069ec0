import type { TimerSource } from '../system/index.ts';

/**
 * A lookup that takes this long may have outlasted its callers. Its outcome serves further calls
 * for `KEEP_MS`, which is longer than their pauses between attempts.
 */
const SLOW_MS = 1_000;
const KEEP_MS = 2_000;
/** A lookup that takes this long waits for more than one dead name server. */
const HANGING_MS = 6_000;
/** The most names to remember. A name that is forgotten counts as new. */
export const MAX_NAMES = 4_096;

export type LookupTimers = Pick<TimerSource, 'setDeadline'>;

/**
 * Limits the lookups in flight. Those of the system resolver cannot be cancelled, and Node.js runs
 * only two at once, including the service's own. So calls for one name share a lookup, and lookups
 * run one at a time. The first lookup of a name goes ahead of repeated ones, and starts beside
 * one that hangs: a dead zone must not keep a new process from its other endpoints.
 */
export class LookupQueue<Result> {
  readonly #timers: LookupTimers;
  readonly #shared = new Map<string, Promise<Result>>();
  readonly #known = new Set<string>();
  readonly #waiting: Record<'first' | 'repeated', (() => void)[]> = { first: [], repeated: [] };
  readonly #running = new Map<string, 'young' | 'hanging'>();

  constructor(timers: LookupTimers) {
    this.#timers = timers;
  }

  /** Resolves when all lookups so far have ended. */
  get idle(): Promise<unknown> {
    return Promise.allSettled(this.#shared.values());
  }

  run(name: string, lookup: () => Promise<Result>): Promise<Result> {
    const shared = this.#shared.get(name);
    if (shared !== undefined) return shared;
    const forget = (): void => void this.#shared.delete(name);
    let isSlow = false;
    const cancel = this.#timers.setDeadline(SLOW_MS, () => (isSlow = true));
    const result = new Promise<Result>((resolve) => {
      const line = this.#waiting[this.#known.has(name) ? 'repeated' : 'first'];
      line.push(() => resolve(this.#start(name, lookup)));
    }).finally(() => {
      cancel();
      if (isSlow) this.#timers.setDeadline(KEEP_MS, forget);
      else forget();
    });
    if (this.#known.size >= MAX_NAMES) this.#known.clear();
    this.#known.add(name);
    this.#shared.set(name, result);
    this.#next();
    return result;
  }

  #next(): void {
    if (this.#running.size > 1 || [...this.#running.values()].includes('young')) return;
    const { first, repeated } = this.#waiting;
    (first.length > 0 || this.#running.size > 0 ? first : repeated).shift()?.();
  }

  #start(name: string, lookup: () => Promise<Result>): Promise<Result> {
    this.#running.set(name, 'young');
    const cancel = this.#timers.setDeadline(HANGING_MS, () => {
      this.#running.set(name, 'hanging');
      this.#next();
    });
    return lookup().finally(() => {
      cancel();
      this.#running.delete(name);
      this.#next();
    });
  }
}
