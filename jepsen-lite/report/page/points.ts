/**
 * Chooses a moment for each operation of an order, between its call and its return, and after the
 * moment of the previous one. Each is in the middle of its possible range, if there is one.
 */
export function drawnPoints(
  order: readonly number[],
  callMs: Float64Array,
  returnMs: Float64Array,
): Float64Array {
  const points = new Float64Array(order.length);
  let earliest = -Infinity;
  order.forEach((operation, i) => {
    earliest = Math.max(earliest, callMs[operation]!);
    points[i] = earliest;
  });
  // An operation that never returned has no upper bound, so use the last return in the order.
  let latest = order.reduce((ms, operation) => {
    const end = returnMs[operation]!;
    return end === Infinity ? ms : Math.max(ms, end);
  }, earliest);
  for (let i = order.length - 1; i >= 0; i--) {
    latest = Math.min(latest, returnMs[order[i]!]!);
    points[i] = (points[i]! + latest) / 2;
  }
  return points;
}
