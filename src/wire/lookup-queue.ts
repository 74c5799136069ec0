import type { TimerSource } from '../system/index.ts';

/**
 * A lookup that takes this long may have outlasted its callers. Its outcome serves further calls
 * for `KEEP_MS`, which is longer than their pauses between attempts.
 */
const SLOW_MS = 1_000;
const KEEP_MS = 2_000;
/** How long a lookup waits for its turn before it asks whether it may pass. */
const PATIENCE_MS = 100;

export type LookupTimers = Pick<TimerSource, 'setDeadline'>;

interface Waiting {
  readonly start: () => void;
  mayPass: boolean;
}

/**
 * Limits the lookups in flight. Those of the system resolver cannot be cancelled, and Node.js runs
 * only two at once, including the service's own. So calls for one name share a lookup, and lookups
 * run one at a time. Only one that will be quick passes, so a name that hangs delays no other.
 */
export class LookupQueue<Result> {
  readonly #timers: LookupTimers;
  readonly #shared = new Map<string, Promise<Result>>();
  readonly #waiting = new Set<Waiting>();
  #running = 0;

  constructor(timers: LookupTimers) {
    this.#timers = timers;
  }

  /** Resolves when all lookups so far have ended. */
  get idle(): Promise<unknown> {
    return Promise.allSettled(this.#shared.values());
  }

  /** @param isQuick predicts whether the lookup would end at once. It must not reject. */
  run(
    name: string,
    lookup: () => Promise<Result>,
    isQuick?: () => Promise<boolean>,
  ): Promise<Result> {
    const shared = this.#shared.get(name);
    if (shared !== undefined) return shared;
    const forget = (): void => void this.#shared.delete(name);
    let isSlow = false;
    const cancel = this.#timers.setDeadline(SLOW_MS, () => (isSlow = true));
    const turn = this.#turn(isQuick);
    const result = turn.then(lookup).finally(() => {
      cancel();
      this.#running--;
      this.#next();
      if (isSlow) this.#timers.setDeadline(KEEP_MS, forget);
      else forget();
    });
    this.#shared.set(name, result);
    return result;
  }

  /** Starts no lookup that still waits, so that the process can end. */
  abandon(): void {
    this.#waiting.clear();
  }

  #turn(isQuick: (() => Promise<boolean>) | undefined): Promise<void> {
    return new Promise((resolve) => {
      const ask = async (): Promise<void> => {
        waiting.mayPass = (await isQuick?.()) === true;
        this.#next();
      };
      const cancel = this.#timers.setDeadline(PATIENCE_MS, () => void ask());
      const waiting: Waiting = { start: () => (cancel(), resolve()), mayPass: false };
      this.#waiting.add(waiting);
      this.#next();
    });
  }

  #next(): void {
    for (const waiting of this.#waiting) {
      if (this.#running > (waiting.mayPass ? 1 : 0)) continue;
      this.#waiting.delete(waiting);
      this.#running++;
      waiting.start();
    }
  }
}
