/** Binary searches over data that is sorted by time. */

/**
 * How many of the first `length` positions hold a value below `limit`; `numberAt` never decreases.
 */
export function countBelow(
  length: number,
  limit: number,
  numberAt: (position: number) => number,
): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (numberAt(middle) < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The value that a list of changes has at a moment; undefined before the first change. */
export function valueAt<T>(
  changes: readonly (readonly [atMs: number, value: T])[],
  atMs: number,
): T | undefined {
  const position = indexAt(changes, atMs);
  return position < 0 ? undefined : changes[position]![1];
}

/** The index of the change that applies at a moment; -1 before the first. */
export function indexAt(
  changes: readonly (readonly [atMs: number, value: unknown])[],
  atMs: number,
): number {
  let low = 0;
  let high = changes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (changes[middle]![0] <= atMs) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
