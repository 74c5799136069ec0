/** The clock and timers of one node or client process, from its start to its end. */
import type { Environment, LogLevel } from '../../src/node/index.ts';
import { MachineClock } from '../../src/system/index.ts';
import { BusyLoop, type Load, type Phase } from './busy-loop.ts';
import type { World } from './world.ts';

/**
 * The monotonic clock of a process: it starts at any value, runs at its own rate, and may jump
 * ahead.
 */
export class Clock {
  readonly #world: World;
  #rate = 1;
  #read: number;
  #readAt = 0;

  constructor(world: World, startMs = 0) {
    this.#world = world;
    this.#read = startMs - world.now;
    this.#readAt = 0;
  }

  now(): number {
    return this.#read + (this.#world.now - this.#readAt) * this.#rate;
  }

  get rate(): number {
    return this.#rate;
  }

  /** Sets the clock's speed relative to simulated time; 1 is correct. */
  set rate(rate: number) {
    this.#read = this.now();
    this.#readAt = this.#world.now;
    this.#rate = rate;
  }

  jump(byMs: number): void {
    this.#read += byMs;
  }
}

/** The minimum wait, so that a timer passes its due time despite rounding. */
const LEAST_WAIT_MS = 1e-6;

/** The monotonic time that a machine counts while it falls asleep and wakes. */
const FALLING_ASLEEP_MS = 2;

/** Controls when a loop iteration ends in the middle of a command. */
export interface LongTurns {
  /** The probability that the iteration ends after a step of the command. */
  readonly chance: number;
  /** The longest time that such an iteration takes. */
  readonly maxMs: number;
}

/** How long a process takes for each command that it applies, and until when. */
interface SlowApplying {
  readonly stepMs: number;
  readonly untilMs: number;
}

/** How long a machine that slept stays unreachable after waking. */
export const AFTER_WAKING_MS = 500;

/** The start of the simulated time: 2026-01-01. */
const FIRST_DATE = 1_767_225_600_000;

/** The environment of a process. After its end, no timer and no callback of it runs. */
export class SimulatedProcess implements Environment {
  readonly #world: World;
  readonly name: string;
  readonly clock: Clock;
  readonly #random: () => number;
  readonly #wakes: boolean;
  readonly #longTurns: LongTurns | undefined;
  /** Holdfast's own clock, reading the clocks of the simulated machine. */
  readonly #machine: MachineClock;
  #slowApplying: SlowApplying = { stepMs: 0, untilMs: 0 };
  /** The time at which the last slow command ends. */
  #commandUntilMs = 0;
  /** How far each clock has jumped ahead independently of the others. */
  readonly #leaptMs = { uptime: 0, wall: 0 };
  #asleepMs = 0;
  /** The reading of `clock` when the machine fell asleep; undefined while it is awake. */
  #asleepSinceMs: number | undefined = undefined;
  #busyLoop: BusyLoop | undefined = undefined;
  #over = false;
  #workedUntil = 0;
  #waiting: (() => void)[] = [];
  /** The process is paused, and its events wait, until this time. */
  stalledUntil = 0;
  liveHeap?: NonNullable<Environment['liveHeap']>;

  /**
   * Set `wakes` if promises await this process's timers: the simulation then runs promise callbacks
   * after each of its events (`World.wake`).
   */
  constructor(
    world: World,
    name: string,
    options: {
      readonly clock?: Clock;
      readonly random?: () => number;
      readonly wakes?: boolean;
      /**
       * Spreads commands over several loop iterations. If absent, a command is applied within one
       * iteration, and takes no time.
       */
      readonly longTurns?: LongTurns | undefined;
    } = {},
  ) {
    this.#world = world;
    this.name = name;
    this.clock = options.clock ?? new Clock(world, world.now);
    this.#random = options.random ?? world.random;
    this.#wakes = options.wakes === true;
    this.#longTurns = options.longTurns;
    this.#machine = new MachineClock({
      monotonic: () => this.monotonic(),
      wall: () => this.date(),
      uptime: () => this.clock.now() + this.#leaptMs.uptime,
    });
  }

  get over(): boolean {
    return this.#over;
  }

  end(): void {
    this.#over = true;
  }

  now(): number {
    return this.#machine.now() + Math.max(0, this.#workedUntil - this.#world.now);
  }

  /** The platform's monotonic clock, which excludes time spent asleep. */
  monotonic(): number {
    const nowMs = this.clock.now();
    const sinceMs = this.#asleepSinceMs;
    if (sinceMs === undefined) return nowMs - this.#asleepMs;
    // The machine is still asleep, so its clock stands still. Only the simulation reads it now.
    if (this.stalledUntil > this.#world.now) return sinceMs - this.#asleepMs;
    this.#asleepSinceMs = undefined;
    this.#asleepMs += Math.max(0, nowMs - sinceMs - FALLING_ASLEEP_MS);
    return nowMs - this.#asleepMs;
  }

  leaptAt(): number {
    return this.#machine.jumpedAtMs;
  }

  date(): number {
    return FIRST_DATE + this.#world.now + this.#leaptMs.wall;
  }

  /** Makes one clock of the machine jump, but not the others. */
  leap(clock: 'uptime' | 'wall', byMs: number): void {
    this.#leaptMs[clock] += byMs;
  }

  /** Makes each iteration of the event loop long. It replaces an earlier load. */
  beginLoad(load: Load): void {
    if (this.isBusy) this.#busyLoop!.load = load;
    else this.#busyLoop = new BusyLoop(this.#world, load, (step) => this.#whenAwake(step));
  }

  /** Ends the load after the current iteration. */
  endLoad(): void {
    const loop = this.#busyLoop;
    if (loop !== undefined) loop.load = { ...loop.load, untilMs: this.#world.now };
  }

  get isBusy(): boolean {
    return !this.#over && this.#busyLoop?.isRunning === true;
  }

  /**
   * Runs the callback now, after a pause, or when a busy process next begins this phase. It never
   * runs after the end of the process.
   */
  run(callback: () => void, phase: Phase = 'poll'): void {
    if (this.isBusy) this.#busyLoop!.enqueue(phase, callback);
    else this.#whenAwake(callback);
  }

  #whenAwake(callback: () => void): void {
    if (this.#over) return;
    // Events that are already waiting come first.
    if (this.stalledUntil > this.#world.now || this.#waiting.length > 0) this.#wait(callback);
    else this.#runNow(callback);
  }

  /** Pauses the process. If its machine is `asleep`, its monotonic clock stops too. */
  pause(untilMs: number, asleep: boolean): void {
    this.stalledUntil = Math.max(this.stalledUntil, untilMs);
    if (asleep) this.#asleepSinceMs ??= this.clock.now();
  }

  /** Blocks the process for the time of some work. Its `now` advances at once. */
  work(ms: number): void {
    this.#workedUntil = Math.max(this.#world.now, this.stalledUntil) + ms;
    this.pause(this.#workedUntil, false);
  }

  /**
   * Freezes the process and all its threads until `endPause`. Its pending writes are not done
   * before then.
   */
  freeze(): void {
    this.pause(Infinity, false);
  }

  get isFrozen(): boolean {
    return this.stalledUntil === Infinity;
  }

  /** Ends a pause early. */
  endPause(): void {
    this.stalledUntil = Math.min(this.stalledUntil, this.#world.now);
    this.#world.defer(() => this.#runWaiting());
  }

  #runNow(callback: () => void): void {
    if (this.#wakes) this.#world.wake();
    callback();
  }

  #wait(callback: () => void): void {
    this.#waiting.push(callback);
    if (this.#waiting.length === 1) this.#world.at(this.stalledUntil, () => this.#runWaiting());
  }

  /** Runs all waiting events, in the order in which they came. */
  #runWaiting(): void {
    const waiting = this.#waiting;
    let done = 0;
    while (done < waiting.length && !this.#over && this.stalledUntil <= this.#world.now) {
      this.#runNow(waiting[done++]!);
    }
    this.#waiting = waiting.slice(done);
    if (this.#waiting.length > 0 && !this.#over)
      this.#world.at(this.stalledUntil, () => this.#runWaiting());
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    let live = true;
    const dueMs = this.now() + delayMs;
    const step = (): void => {
      if (!live) return;
      // The clock's rate may have changed meanwhile, and numbers are rounded.
      if (this.now() < dueMs) this.#after(dueMs - this.now(), step);
      else callback();
    };
    this.#after(delayMs, step);
    return () => {
      live = false;
    };
  }

  /** Schedules an event after about this delay on the process's own clock. */
  #after(delayMs: number, callback: () => void): void {
    const waitMs = Math.max(delayMs > 0 ? LEAST_WAIT_MS : 0, delayMs / this.clock.rate);
    this.#world.after(waitMs, () => this.run(callback, 'timers'));
  }

  defer(callback: () => void): void {
    if (this.isBusy) this.run(callback, 'check');
    else this.#world.defer(() => this.run(callback, 'check'));
  }

  random(): number {
    return this.#random();
  }

  randomBytes(count: number): Buffer {
    return Buffer.from(Array.from({ length: count }, () => this.#random() * 256));
  }

  /** Makes each command take `stepMs` to apply, for the next `forMs`. */
  applySlowly(stepMs: number, forMs: number): void {
    this.#slowApplying = { stepMs, untilMs: this.#world.now + forMs };
  }

  /**
   * Whether the process is paused. Being busy with a slow command does not count, since it responds
   * afterwards.
   */
  get standsStill(): boolean {
    return this.stalledUntil > this.#world.now && this.stalledUntil !== this.#commandUntilMs;
  }

  /** Whether each command takes time, and therefore its own loop iteration. */
  get appliesSlowly(): boolean {
    return this.#world.now < this.#slowApplying.untilMs;
  }

  /**
   * Decides whether a command in progress yields to the event loop. If so, pauses the process for
   * the simulated duration of its work, so that other events run first.
   */
  endsTurn(): boolean {
    if (this.appliesSlowly) {
      this.#commandUntilMs = this.#world.now + this.#slowApplying.stepMs;
      this.pause(this.#commandUntilMs, false);
      return true;
    }
    if (this.#longTurns === undefined) return false;
    const { chance, maxMs } = this.#longTurns;
    if (this.#random() >= chance) return false;
    this.pause(this.#world.now + maxMs * this.#random(), false);
    return true;
  }

  newId(): string {
    return `store-${this.name}-${this.#world.count()}`;
  }

  log(level: LogLevel, line: string): void {
    this.#world.logged(`${this.#world.now.toFixed(1)} ${this.name} ${level} ${line}`);
  }
}
