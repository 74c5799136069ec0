import { uptime } from 'node:os';
import { dateNow } from './timers.ts';

/** Simultaneous readings of this machine's clocks, in ms. All its processes share these clocks. */
export interface ClockReading {
  readonly monotonicMs: number;
  readonly wallMs: number;
  readonly uptimeMs: number;
}

/**
 * Returns the machine's uptime in ms, or `monotonicMs` on macOS and where the uptime cannot be
 * read. On macOS the uptime follows the wall clock, and so is unreliable, while the monotonic clock
 * already counts suspended time. On Windows both count it.
 */
export function readUptimeMs(monotonicMs: number): number {
  if (process.platform === 'darwin') return monotonicMs;
  try {
    return uptime() * 1_000;
  } catch {
    return monotonicMs;
  }
}

export function readClocks(): ClockReading {
  const monotonicMs = Number(process.hrtime.bigint()) / 1e6;
  return { monotonicMs, wallMs: dateNow(), uptimeMs: readUptimeMs(monotonicMs) };
}

/**
 * Returns the ms that have passed since a reading, which another process may have taken. As in
 * `MachineClock`, only a jump of both uptime and wall clock counts as suspended time.
 */
export function elapsedMs(since: ClockReading, now: ClockReading = readClocks()): number {
  const awakeMs = now.monotonicMs - since.monotonicMs;
  return Math.max(awakeMs, Math.min(now.wallMs - since.wallMs, now.uptimeMs - since.uptimeMs));
}
