/**
 * Decides when iterations of the main loop run: after a batch of arrivals, after a finished write,
 * and when a timeout, a heartbeat or a retry is due.
 */
import type { Histogram } from '../../metrics/index.ts';
import type { Environment } from './contract.ts';

export interface SchedulerHooks {
  readonly iterate: () => void;
  /**
   * When the next iteration must run if nothing arrives before; Infinity if that is not known yet.
   */
  readonly nextIterationAt: () => number;
  /**
   * Called before each iteration with the time since it was due, which is negative if it is early.
   */
  readonly late?: (lateMs: number) => void;
  /** Called once, when an iteration throws. No iteration follows. */
  readonly failed: (error: unknown) => void;
}

/**
 * Runs the iterations. Never calls `iterate` reentrantly, nor after it has thrown or the loop was
 * stopped.
 */
export class LoopScheduler {
  readonly #environment: Environment;
  readonly #delays: Histogram;
  readonly #hooks: SchedulerHooks;
  #completions: (() => void)[] = [];
  #running = false;
  #scheduled = false;
  #stopped = false;
  #postpones = false;
  #cancelTimer: (() => void) | undefined;
  /** When the timer is due; Infinity without one. */
  #timerDueAt = Infinity;
  /**
   * The time from which the next iteration counts as late. It is never before the end of the last
   * iteration.
   */
  #iterationDueAt = Infinity;

  constructor(environment: Environment, delays: Histogram, hooks: SchedulerHooks) {
    this.#environment = environment;
    this.#delays = delays;
    this.#hooks = hooks;
  }

  stop(): void {
    this.#stopped = true;
    this.#completions = [];
    this.#cancelTimer?.();
  }

  /**
   * Queues the completion of an asynchronous step and runs an iteration at once, so that work that
   * waited for the disk is not delayed. A completion posted during an iteration is handled by that
   * iteration or the next.
   */
  post(completion: () => void): void {
    if (this.#stopped) return;
    this.#completions.push(completion);
    this.run();
  }

  schedule(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#environment.defer(() => {
      this.#scheduled = false;
      this.run();
    });
  }

  /** Runs an iteration once the present callback has returned, before the event loop goes on. */
  hurry(): void {
    void Promise.resolve().then(() => this.run());
  }

  /** Runs the posted completions. The main loop calls this at fixed points of an iteration. */
  runCompletions(): void {
    const completions = this.#completions;
    if (completions.length === 0) return;
    this.#completions = [];
    for (const completion of completions) completion();
  }

  /** Resets the timer at the end of this iteration, even if that moves it later. */
  postpone(): void {
    this.#postpones = true;
  }

  /**
   * Sets the timer for the next iteration. An existing timer that fires early enough is kept, so
   * most iterations set none.
   */
  #setTimer(): void {
    const dueAt = this.#hooks.nextIterationAt();
    const stays = this.#postpones ? this.#timerDueAt === dueAt : this.#timerDueAt <= dueAt;
    this.#postpones = false;
    if (stays || this.#stopped) return;
    const now = this.#environment.now();
    // Record the delay here too: after a stall, a heartbeat may cancel the late timer before it
    // fires.
    if (now > this.#timerDueAt) this.#delays.observe((now - this.#timerDueAt) / 1000);
    this.#cancelTimer?.();
    this.#timerDueAt = dueAt;
    // Round up, since timers truncate fractions. An early timer would find nothing due, and be set
    // again.
    const delayMs = Math.max(1, Math.ceil(dueAt - now));
    this.#cancelTimer = this.#environment.setTimer(delayMs, () => {
      this.#timerDueAt = Infinity;
      if (this.#stopped) return;
      this.#delays.observe(Math.max(0, this.#environment.now() - dueAt) / 1000);
      // Schedule the iteration instead of running it now, so that it also handles the messages that
      // arrived during a stall.
      this.schedule();
    });
  }

  /** Runs an iteration at once, unless one is running. */
  run(): void {
    if (this.#running || this.#stopped) return;
    this.#running = true;
    try {
      this.#hooks.late?.(this.#environment.now() - this.#iterationDueAt);
      this.#hooks.iterate();
      if (this.#completions.length > 0) this.schedule();
      this.#setTimer();
      this.#iterationDueAt = Math.max(this.#timerDueAt, this.#environment.now());
    } catch (error) {
      this.stop();
      this.#hooks.failed(error);
    } finally {
      this.#running = false;
    }
  }
}
