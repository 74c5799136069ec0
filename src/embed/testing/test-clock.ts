/** The clock of `testJobs` and `testService`, which only a test moves. */
import { invalid } from '../../base/index.ts';
import type { Duration } from '../../client/index.ts';
import { durationOrZero } from '../../client/jobs/options.ts';

/** Options of `testJobs`. */
export interface TestJobsOptions {
  /** The date at which the clock begins; the present by default. */
  readonly now?: Date | undefined;
  /**
   * How much real time `advance` gives a handler before the clock moves on without it; 1 s by
   * default.
   */
  readonly patience?: Duration | undefined;
}

interface Timer {
  due: number;
  readonly callback: () => void;
}

export class TestClock {
  /** In ms since 1970. */
  date = 0;
  patienceMs = 0;
  /** The sum of all steps of the date. */
  #steppedMs = 0;
  readonly #timers = new Set<Timer>();

  constructor(options: TestJobsOptions) {
    this.set(options);
  }

  /** The time that has passed, which never goes back. */
  get elapsedMs(): number {
    return this.date - this.#steppedMs;
  }

  /** Steps the date. Timers keep the time that they have left. */
  set({ now, patience }: TestJobsOptions): void {
    const date = (now ?? new Date()).getTime?.();
    if (!(date >= 0)) throw invalid('now must be a valid Date');
    this.patienceMs = durationOrZero(patience ?? '1s', 'patience');
    for (const timer of this.#timers) timer.due += date - this.date;
    this.#steppedMs += date - this.date;
    this.date = date;
  }

  readonly setTimer = (delayMs: number, callback: () => void): (() => void) => {
    const timer = { due: this.date + delayMs, callback };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  };

  /** Takes the first timer that is due by `end`, and moves the clock to it. */
  nextTimer(end: number): Timer | undefined {
    let first: Timer | undefined;
    for (const timer of this.#timers) if (timer.due < (first?.due ?? end + 1)) first = timer;
    if (first !== undefined && this.#timers.delete(first)) this.date = first.due;
    return first;
  }
}
