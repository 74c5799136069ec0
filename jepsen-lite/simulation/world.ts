/** Virtual time. Everything that happens is an event, and one seed decides all events. */
import { EventHeap } from './event-heap.ts';
import { createRandom } from './random.ts';

/** The number of log lines kept for a failing run. */
const LOG_LINES = 400;
/**
 * The number of microtask turns that run after an event that called `wake`. Longer promise chains
 * continue after the next event, in the same order in every run.
 */
const STEPS_AFTER_WAKING = 12;

const DONE = Promise.resolve();

export interface WorldOptions {
  /**
   * Runs promise callbacks only after events that called `wake`, rather than after every event.
   * That is much faster, and still deterministic, since no promise waits for real I/O.
   */
  readonly wakesOnly?: boolean;
}

export class World {
  readonly random: () => number;
  now = 0;
  /** The number of events so far. */
  events = 0;
  readonly lines: string[] = [];
  readonly #wakesOnly: boolean;
  readonly #heap = new EventHeap();
  /** Callbacks that run as soon as no event is due now. */
  #deferred: (() => void)[] = [];
  #deferredDone = 0;
  #order = 0;
  #counter = 0;
  #woken: 'no' | 'some' | 'all' = 'no';
  readonly #held = new Set<Promise<unknown>>();
  #lastInOrder: Promise<unknown> = DONE;
  #isIdle = false;

  constructor(seed = 1, options: WorldOptions = {}) {
    this.random = createRandom(seed);
    this.#wakesOnly = options.wakesOnly === true;
  }

  /**
   * Whether the promise callbacks of the last event have all run, and the next event has not begun.
   * Code that runs now was woken by a real timer or by real I/O.
   */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  count(): number {
    return ++this.#counter;
  }

  logged(line: string): void {
    this.lines.push(line);
    if (this.lines.length > 2 * LOG_LINES) this.lines.splice(0, LOG_LINES);
  }

  at(time: number, run: () => void): void {
    if (Number.isNaN(time)) throw new RangeError('the time of a simulated event is not a number');
    this.#heap.push({ at: Math.max(time, this.now), order: this.#order++, run });
  }

  after(delayMs: number, run: () => void): void {
    this.at(this.now + delayMs, run);
  }

  /** Runs the callback at the current time, after all events that are due by now. */
  defer(run: () => void): void {
    this.#deferred.push(run);
  }

  /** Signals that this event may have settled a promise that other code waits for. */
  wake(): void {
    if (this.#woken === 'no') this.#woken = 'some';
  }

  /** Like `wake`, but lets promise chains of any length finish before the next event. */
  wakeFully(): void {
    this.#woken = 'all';
  }

  /** Stops virtual time until this promise, which waits for real I/O, is settled. */
  hold(promise: Promise<unknown>): void {
    const over = (): void => {
      this.#held.delete(promise);
    };
    this.#held.add(promise);
    promise.then(over, over);
    this.wakeFully();
  }

  /**
   * Stops virtual time until the promise settles, like `hold`. Results are returned in the order of
   * the calls to this method.
   */
  async inOrder<T>(promise: Promise<T>): Promise<T> {
    const before = this.#lastInOrder;
    const settled = Promise.allSettled([before, promise]).then(() => undefined);
    this.#lastInOrder = settled;
    this.hold(settled);
    await before;
    return await promise;
  }

  /** Like `hold`, until the returned function is called. */
  holdUntilReleased(): () => void {
    const releases: (() => void)[] = [];
    this.hold(new Promise<void>((resolve) => releases.push(resolve)));
    return () => releases.pop()?.();
  }

  /**
   * Resolves after all pending promise callbacks have run. That completes all work, since no
   * simulated promise waits for real I/O.
   */
  static settled(): Promise<void> {
    return new Promise((resolve) => {
      setImmediate(resolve);
    });
  }

  /** Removes and returns the next event that is due by `byMs`. */
  #next(byMs: number): (() => void) | undefined {
    const { first } = this.#heap;
    const isDue = first !== undefined && first.at <= this.now;
    if (!isDue && this.#deferredDone < this.#deferred.length) return this.#nextDeferred();
    if (first === undefined || first.at > byMs) return undefined;
    this.now = first.at;
    return this.#heap.pop()!.run;
  }

  #nextDeferred(): () => void {
    const run = this.#deferred[this.#deferredDone++]!;
    if (this.#deferredDone === this.#deferred.length) {
      this.#deferred = [];
      this.#deferredDone = 0;
    }
    return run;
  }

  /**
   * Runs promise callbacks as the last event requested with `wake` or `wakeFully`, and awaits held
   * promises.
   */
  async #settle(): Promise<void> {
    while (this.#woken !== 'no' || this.#held.size > 0) {
      const woken = this.#woken;
      this.#woken = 'no';
      if (this.#held.size > 0) await Promise.allSettled(this.#held);
      if (woken === 'some') for (let i = 0; i < STEPS_AFTER_WAKING; i++) await DONE;
      else await this.#idle();
    }
  }

  /** Like `settled`. A tick that a promise callback queues runs after all other such callbacks. */
  #idle(): Promise<void> {
    process.nextTick(() => (this.#isIdle = true));
    return World.settled().then(() => void (this.#isIdle = false));
  }

  /**
   * Runs all events up to `endMs`. Ends early when `isOver`, which is called after every event,
   * returns true, or when no event is left.
   */
  async runUntil(endMs: number, isOver: () => boolean = () => false): Promise<void> {
    await World.settled();
    // Real I/O that began before this call must also finish before virtual time passes.
    if (this.#held.size > 0) await this.#settle();
    for (let run = this.#next(endMs); run !== undefined; run = this.#next(endMs)) {
      this.events += 1;
      run();
      if (!this.#wakesOnly) this.#woken = 'all';
      if (this.#woken !== 'no') await this.#settle();
      if (isOver()) return;
    }
    this.now = Math.max(this.now, endMs);
  }

  /** Runs until the condition holds; throws if it does not within this much virtual time. */
  async until(what: string, condition: () => boolean, withinMs = 60_000): Promise<void> {
    await World.settled();
    if (condition()) return;
    await this.runUntil(this.now + withinMs, condition);
    if (condition()) return;
    throw new Error(`not within ${withinMs} ms: ${what}\n${this.lines.slice(-60).join('\n')}`);
  }

  async run(forMs: number): Promise<void> {
    await this.runUntil(this.now + forMs);
  }
}
