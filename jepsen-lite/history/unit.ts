/** The unit of a history's times. */
import type { Operation } from './operation.ts';

/** `tick`: any unit other than nanoseconds, such as the steps of a program. */
export type TimeUnit = 'ns' | 'tick';

/**
 * If calls average less than this apart, the times cannot be nanoseconds: no client is that fast.
 */
const LEAST_NS_PER_CALL = 1_000;
const NS_PER_MS = 1e6;

let shown: TimeUnit = 'ns';

/** Sets the unit in which this process, or page, shows times from now on. */
export function showTimesIn(unit: TimeUnit = 'ns'): void {
  shown = unit;
}

export function areTicksShown(): boolean {
  return shown === 'tick';
}

export function unitOf(history: readonly Operation[]): TimeUnit {
  const { first, last } = spanOf(history);
  return last - first < LEAST_NS_PER_CALL * history.length ? 'tick' : 'ns';
}

/** The first and the last time; both 0 for an empty history. */
export function spanOf(history: readonly Operation[]): {
  readonly first: number;
  readonly last: number;
} {
  let [first, last] = [history[0]?.call ?? 0, 0];
  for (const { call, return: end } of history) {
    first = Math.min(first, call);
    last = Math.max(last, end ?? call);
  }
  return { first, last };
}

/** Formats a time as `12.345 ms`, or unconverted if the unit is `tick`. */
export function timeText(time: number): string {
  return areTicksShown() ? String(time) : `${(time / NS_PER_MS).toFixed(3)} ms`;
}
