/** The event loop of a process whose program makes every iteration long. */
import type { RandomSource } from './random.ts';
import type { World } from './world.ts';

/** The phases of an iteration in Node.js: due timers, I/O, and callbacks of `setImmediate`. */
export type Phase = 'timers' | 'poll' | 'check';

export interface Load {
  /** The longest iteration. */
  readonly iterationMs: number;
  readonly untilMs: number;
  readonly dice: RandomSource;
}

/** The shortest iteration, as a share of the longest. */
const SHORTEST_SHARE = 0.8;

export class BusyLoop {
  load: Load;
  readonly #world: World;
  readonly #whenAwake: (callback: () => void) => void;
  readonly #queues: Record<Phase, (() => void)[]> = { timers: [], poll: [], check: [] };
  readonly #steps = this.#iterate();
  #isRunning = true;

  /** `whenAwake` runs a callback once the process is not paused, and never after its end. */
  constructor(world: World, load: Load, whenAwake: (callback: () => void) => void) {
    this.#world = world;
    this.load = load;
    this.#whenAwake = whenAwake;
    this.#continueAfter(0);
  }

  /** False once the load has ended and all queued callbacks have run. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Queues the callback until this phase next begins. */
  enqueue(phase: Phase, callback: () => void): void {
    this.#queues[phase].push(callback);
  }

  #continueAfter(delayMs: number): void {
    const step = (): void => {
      const next = this.#steps.next();
      if (next.done === true) this.#isRunning = false;
      else this.#continueAfter(next.value);
    };
    this.#world.after(delayMs, () => this.#whenAwake(step));
  }

  get #isLoaded(): boolean {
    return this.#world.now < this.load.untilMs;
  }

  /** Runs the iterations, and yields the time that passes between their steps. */
  *#iterate(): Generator<number, void> {
    const { timers, poll, check } = this.#queues;
    while (this.#isLoaded || timers.length + poll.length + check.length > 0) {
      yield* this.#runEach(timers.splice(0));
      yield* this.#poll(poll.splice(0));
      yield* this.#runEach(check.splice(0));
    }
  }

  /** The program's work is in I/O callbacks too, so others run before, amid or after it. */
  *#poll(arrived: readonly (() => void)[]): Generator<number, void> {
    const { iterationMs, dice } = this.load;
    const workMs = this.#isLoaded ? iterationMs * dice.between(SHORTEST_SHARE, 1) : 0;
    const beforeMs = workMs * dice.pick([0, dice.random(), 1]);
    yield beforeMs;
    yield* this.#runEach(arrived);
    yield workMs - beforeMs;
  }

  /** Each callback is an event of its own, so that promise callbacks run before the next. */
  *#runEach(callbacks: readonly (() => void)[]): Generator<number, void> {
    for (const callback of callbacks) {
      callback();
      this.#world.wakeFully();
      yield 0;
    }
  }
}
