import { performance } from 'node:perf_hooks';
import { readUptimeMs } from './machine-moment.ts';
import { dateNow } from './timers.ts';

/** What a `MachineClock` reads. All are in ms. */
export interface ClockSources {
  /** Never goes back. May stop while the machine is suspended. */
  readonly monotonic: () => number;
  /** The time of day, which people and NTP set. Includes time spent suspended. */
  readonly wall: () => number;
  /** The time since the machine started. Includes time spent suspended; has a coarse resolution. */
  readonly uptime: () => number;
}

/** The other clocks are compared at most this often, so that most readings cost one call. */
const COMPARE_MS = 1;
/** The uptime is read at this interval even if the wall clock shows no jump. */
const UPTIME_MS = 100;
/** A smaller difference is the rounding of the uptime (10 ms on Linux, 16 ms on Windows). */
const LEAST_SLEEP_MS = 50;
/** A wall clock jump above this triggers a reading of the uptime, which takes 30 µs. */
const SUSPICIOUS_MS = 20;
/** The smallest jump of a single clock that counts as a leap. */
const LEAST_LEAP_MS = 1_000;
/** Readings of several clocks count as simultaneous if they are at most this far apart. */
const TOGETHER_MS = 1;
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
 * clock jumps ahead, once it is set. Such a leap is no proof that time has passed: see `leaptAtMs`.
 */
export class MachineClock {
  readonly #sources: ClockSources;
  #asleepMs = 0;
  #comparedAtMs = -Infinity;
  #uptimeReadAtMs = -Infinity;
  /**
   * The offsets of the other clocks from the monotonic one. The uptime's excludes suspended time.
   */
  #ahead: Readings;
  /**
   * When a single clock last leapt ahead, by this clock. The machine may have been paused, so
   * leases must be confirmed again from then on.
   */
  leaptAtMs: number = -Infinity;

  constructor(sources: ClockSources) {
    this.#sources = sources;
    this.#ahead = this.#read();
  }

  readonly now = (): number => {
    const awakeMs = this.#sources.monotonic();
    if (awakeMs - this.#comparedAtMs >= COMPARE_MS) this.#compare(awakeMs);
    return awakeMs + this.#asleepMs;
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
    const hasSlept = sleptMs >= LEAST_SLEEP_MS;
    if (hasSlept) this.#asleepMs += sleptMs;
    const aloneMs = Math.max(uptimeStepMs, wallStepMs) - (hasSlept ? sleptMs : 0);
    if (aloneMs >= LEAST_LEAP_MS) this.leaptAtMs = awakeMs + this.#asleepMs;
    // Rounding errors of the uptime must not accumulate.
    const isSameUptime = Math.abs(uptimeStepMs) < LEAST_SLEEP_MS;
    this.#ahead = { uptimeMs: isSameUptime ? before.uptimeMs : uptimeMs - this.#asleepMs, wallMs };
  }

  /**
   * Returns how far the other clocks are ahead of the monotonic one. If the process is interrupted
   * between the readings, the result is too small, so the largest of several counts.
   */
  #read(): Readings {
    const { monotonic, uptime, wall } = this.#sources;
    let [uptimeMs, wallMs] = [-Infinity, -Infinity];
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const beforeMs = monotonic();
      const [uptimeNowMs, wallNowMs] = [uptime(), wall()];
      const afterMs = monotonic();
      uptimeMs = Math.max(uptimeMs, uptimeNowMs - afterMs);
      wallMs = Math.max(wallMs, wallNowMs - afterMs);
      if (afterMs - beforeMs <= TOGETHER_MS) break;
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
