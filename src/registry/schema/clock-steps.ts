/**
 * Converts between cluster time and dates. Cluster time stands still while there is no leader, so
 * its offset from the wall clock grows in steps.
 */

/**
 * A period with a constant clock offset: up to cluster time `until`, date = time + `origin`, in ms.
 */
export interface ClockStep {
  readonly until: number;
  readonly origin: number;
}

/**
 * Converts a cluster time to ms since 1970. `steps` are in order, and the offset of the last one
 * also applies after it. Without steps, the result is the cluster time itself. Dates never
 * decrease: if a clock was behind the previous one, dates stand still until it has caught up.
 */
export function dateOf(steps: readonly ClockStep[], time: number): number {
  let reached = 0;
  for (const [i, { until, origin }] of steps.entries()) {
    const isLast = i === steps.length - 1;
    if (isLast || time <= until) return Math.max(reached, time + origin);
    reached = Math.max(reached, until + origin);
  }
  return time;
}

/** Returns the last cluster time whose date is at most `date`, in ms since 1970. */
export function timeAt(steps: readonly ClockStep[], date: number): number {
  // Find the first step that begins after `date`. A date in the gap between two steps maps to the
  // end of the earlier one, since cluster time stood still during the gap.
  const next = steps.findIndex((_, i) => i > 0 && date < dateOf(steps, steps[i - 1]!.until + 1));
  const last = steps.at(next === -1 ? -1 : next - 1);
  if (last === undefined) return date;
  return next === -1 ? date - last.origin : Math.min(date - last.origin, last.until);
}
