import { machineClock, type MachineClock } from './machine-clock.ts';
import { clearInterval, clearTimeout, setInterval, setTimeout } from './timers.ts';

/** The longest delay that Node's timers support. Longer delays take several timers. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;
/**
 * The interval at which the clock is polled to detect a suspend, while a listener or an alarm with
 * a longer delay is registered.
 */
const POLL_INTERVAL_MS = 100;
/** A gap between two polls above this many ms means that the machine or the process was paused. */
const LONG_GAP_MS = 1_000;

interface Alarm {
  readonly dueMs: number;
  timer: NodeJS.Timeout;
  readonly check: () => void;
}

/**
 * Timers on a clock that counts time spent suspended. Node's own timers do not: a timer that had 5
 * s left when the machine was suspended fires 5 s after waking.
 */
export class Alarms {
  readonly #clock: Pick<MachineClock, 'now' | 'jumpedAtMs'>;
  readonly #pending = new Set<Alarm>();
  readonly #listeners = new Set<() => void>();
  #pollTimer: NodeJS.Timeout | undefined = undefined;
  #polledAtMs = 0;
  /**
   * The last stall of the event loop, detected by a poll that was more than `POLL_INTERVAL_MS`
   * late.
   */
  #stall = { endMs: -Infinity, lengthMs: 0 };
  /** The last two gaps between polls. */
  #gapsMs: readonly [number, number] = [0, 0];

  constructor(clock: Pick<MachineClock, 'now' | 'jumpedAtMs'>) {
    this.#clock = clock;
  }

  /**
   * Calls `callback` once after `delayMs`, and never early. Returns a function that cancels the
   * alarm. Node's timers drop fractions of a ms and can fire early. The alarm then waits for the
   * rest, because a callback that finds its deadline not yet reached would never check it again.
   * @param isBackground whether the alarm lets the process exit
   */
  readonly set = (delayMs: number, callback: () => void, isBackground = false): (() => void) => {
    const dueMs = this.#clock.now() + delayMs;
    const check = (): void => {
      const leftMs = dueMs - this.#clock.now();
      if (leftMs > 0) {
        alarm.timer = setTimeout(check, wholeDelay(leftMs));
        if (isBackground) alarm.timer.unref();
        return;
      }
      this.#pending.delete(alarm);
      callback();
    };
    const alarm: Alarm = { dueMs, timer: setTimeout(check, wholeDelay(delayMs)), check };
    if (isBackground) alarm.timer.unref();
    if (delayMs > POLL_INTERVAL_MS) {
      this.#pending.add(alarm);
      this.#schedulePoll();
    }
    return () => {
      clearTimeout(alarm.timer);
      this.#pending.delete(alarm);
    };
  };

  /**
   * Calls `listener` each time the machine has been suspended, or may have been: see `jumpedAtMs`.
   * Returns a function that unsubscribes.
   */
  readonly onWake = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    this.#schedulePoll();
    return () => this.#listeners.delete(listener);
  };

  /**
   * Returns the length of the last stall of the event loop, if it ended after `sinceMs`, and
   * otherwise 0. Stalls are measured only while a listener, or an alarm with a delay above
   * `POLL_INTERVAL_MS`, is registered.
   */
  readonly stallSince = (sinceMs: number): number => {
    if (this.#pollTimer !== undefined) this.#noteStall(this.#clock.now());
    return this.#stall.endMs > sinceMs ? this.#stall.lengthMs : 0;
  };

  /**
   * Returns how long the iterations of a busy event loop take, and otherwise 0. That is the shorter
   * of the last two, since one pause predicts nothing. It is measured like `stallSince`.
   */
  readonly iterationMs = (): number => {
    const gapMs = Math.min(this.#gapsMs[0], this.#gapsMs[1]);
    return gapMs > 2 * POLL_INTERVAL_MS ? gapMs : 0;
  };

  #noteStall(nowMs: number): void {
    const lengthMs = nowMs - this.#polledAtMs - POLL_INTERVAL_MS;
    if (lengthMs > POLL_INTERVAL_MS) this.#stall = { endMs: nowMs, lengthMs };
  }

  #schedulePoll(): void {
    if (this.#pollTimer !== undefined) return;
    this.#polledAtMs = this.#clock.now();
    // The poll must not keep the process alive.
    this.#pollTimer = setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref();
  }

  /** Polls the clock. After a suspend, alarms that are due fire at once. */
  #poll(): void {
    const nowMs = this.#clock.now();
    const lastMs = this.#polledAtMs;
    this.#noteStall(nowMs);
    this.#polledAtMs = nowMs;
    this.#gapsMs = [this.#gapsMs[1], nowMs - lastMs];
    if (this.#pending.size === 0 && this.#listeners.size === 0) {
      this.#gapsMs = [0, 0];
      clearInterval(this.#pollTimer);
      this.#pollTimer = undefined;
    }
    const wasPaused = nowMs - lastMs > LONG_GAP_MS || this.#clock.jumpedAtMs > lastMs;
    if (!wasPaused) return;
    for (const alarm of this.#pending) {
      if (alarm.dueMs > nowMs) continue;
      clearTimeout(alarm.timer);
      alarm.timer = setTimeout(alarm.check, 0);
    }
    for (const listener of this.#listeners) listener();
  }
}

function wholeDelay(delayMs: number): number {
  return Math.min(Math.ceil(delayMs), MAX_TIMER_MS);
}

/** Timers on the clock of this process. */
export const alarms: Alarms = new Alarms(machineClock);
