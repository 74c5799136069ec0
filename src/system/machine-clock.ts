import { performance } from 'node:perf_hooks';
import { readUptimeMs } from './clock-reading.ts';
import { dateNow } from './timers.ts';

/** The clocks that a `MachineClock` reads, all in ms. */
export interface ClockSources {
  /** Reads a clock that never goes back, but may stop while the machine is suspended. */
  readonly monotonic: () => number;
  /** The time of day, which people and NTP set. Includes time spent suspended. */
  readonly wall: () => number;
  /** The time since the machine started. Includes time spent suspended; has a coarse resolution. */
  readonly uptime: () => number;
}

/**
 * The minimum interval between comparisons of the monotonic clock with the wall clock and the
 * uptime. So most calls of `now` read only one clock.
 */
const COMPARE_MS = 1;
/** The uptime is read at this interval even if the wall clock shows no jump. */
const UPTIME_MS = 100;
/**
 * The shortest suspend that is detected. A smaller jump may be due to the resolution of the uptime
 * (10 ms on Linux, 16 ms on Windows).
 */
const MIN_SLEEP_MS = 50;
/** A wall clock jump above this triggers a reading of the uptime, which takes 30 µs. */
const SUSPICIOUS_MS = 20;
/** The smallest jump of only the wall clock or only the uptime that sets `jumpedAtMs`. */
const MIN_JUMP_MS = 1_000;
/** Readings of several clocks count as simultaneous if they are at most this far apart. */
const SIMULTANEOUS_MS = 1;
const ATTEMPTS = 5;

/**
 * A monotonic clock that also counts the time for which the machine was suspended.
 *
 * On Linux `performance.now()` stops during a suspend, so a lease that is measured by it alone
 * looks valid after waking, although it expired long ago:
 *
 *                            asleep for 60 s
 *     performance.now()  5 s ─────────── 5 s
 *     uptime             5 s ────────── 65 s    both have moved ahead by 60 s
 *     wall clock       12:00 ───────── 12:01
 *
 * Only a jump of both uptime and wall clock counts as a suspend, because each alone can be wrong.
 * People and NTP set the wall clock. In a container the uptime is the container's until one read of
 * `/proc/uptime` fails, and then that of the host, which may be months ahead.
 *
 * More than `COMPARE_MS` of monotonic time always passes around a suspend, since the kernel stops
 * the processes first and wakes them last. So the first reading after waking compares the clocks.
 *
 * In a virtual machine that was paused or restored, all clocks may have stopped. Then only the wall
 * clock jumps ahead, once it is set. Such a leap is no proof that time has passed: see
 * `jumpedAtMs`.
 */
export class MachineClock {
  readonly #sources: ClockSources;
  #asleepMs = 0;
  #comparedAtMs = -Infinity;
  #uptimeReadAtMs = -Infinity;
  /**
   * How far the wall clock and the uptime were ahead of the monotonic clock at the last comparison.
   * The uptime's offset excludes the suspended time detected so far.
   */
  #ahead: Readings;
  /**
   * The value of `now()` when only the wall clock or only the uptime last jumped ahead. The machine
   * may have been paused, so a lease from before that time must be confirmed again.
   */
  jumpedAtMs: number = -Infinity;

  constructor(sources: ClockSources) {
    this.#sources = sources;
    this.#ahead = this.#read();
  }

  readonly now = (): number => {
    const awakeMs = this.#sources.monotonic();
    if (awakeMs - this.#comparedAtMs >= COMPARE_MS) this.#compare(awakeMs);
    return awakeMs + this.#asleepMs;
  };

  /** Returns the total time of the suspends that this clock has counted. */
  readonly asleepMs = (): number => {
    this.now();
    return this.#asleepMs;
  };

  #compare(awakeMs: number): void {
    this.#comparedAtMs = awakeMs;
    const before = this.#ahead;
    const isSuspicious = Math.abs(this.#sources.wall() - awakeMs - before.wallMs) > SUSPICIOUS_MS;
    if (!isSuspicious && awakeMs - this.#uptimeReadAtMs < UPTIME_MS) return;
    this.#uptimeReadAtMs = awakeMs;
    const { uptimeMs, wallMs } = this.#read();
    const uptimeStepMs = uptimeMs - this.#asleepMs - before.uptimeMs;
    const wallStepMs = wallMs - before.wallMs;
    const sleptMs = Math.min(uptimeStepMs, wallStepMs);
    const hasSlept = sleptMs >= MIN_SLEEP_MS;
    if (hasSlept) this.#asleepMs += sleptMs;
    const aloneMs = Math.max(uptimeStepMs, wallStepMs) - (hasSlept ? sleptMs : 0);
    if (aloneMs >= MIN_JUMP_MS) this.jumpedAtMs = awakeMs + this.#asleepMs;
    // If the uptime's offset from the monotonic clock barely changed, keep the old offset, so that
    // rounding errors do not accumulate.
    const isSameUptime = Math.abs(uptimeStepMs) < MIN_SLEEP_MS;
    this.#ahead = { uptimeMs: isSameUptime ? before.uptimeMs : uptimeMs - this.#asleepMs, wallMs };
  }

  /**
   * Returns how far the uptime and the wall clock are ahead of the monotonic clock. If the process
   * is preempted between the readings, the offsets come out too small. It then retries, and keeps
   * the largest.
   */
  #read(): Readings {
    const { monotonic, uptime, wall } = this.#sources;
    let [uptimeMs, wallMs] = [-Infinity, -Infinity];
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const beforeMs = monotonic();
      const uptimeNowMs = uptime();
      const wallNowMs = wall();
      const afterMs = monotonic();
      uptimeMs = Math.max(uptimeMs, uptimeNowMs - afterMs);
      wallMs = Math.max(wallMs, wallNowMs - afterMs);
      if (afterMs - beforeMs <= SIMULTANEOUS_MS) break;
    }
    return { uptimeMs, wallMs };
  }
}

interface Readings {
  readonly uptimeMs: number;
  readonly wallMs: number;
}

const monotonic = performance.now.bind(performance);

/** The clock of this process. */
export const machineClock: MachineClock = new MachineClock({
  monotonic,
  wall: dateNow,
  uptime: () => readUptimeMs(monotonic()),
});
