/**
 * Keeps times beyond 2^53, such as nanoseconds since 1970, exact by making them relative to the
 * first call.
 */
import { HistoryError } from './format.ts';
import type { Located } from './jepsen/edn.ts';
import { isLargeInteger } from './large-numbers.ts';

const TIMES = ['call', 'return'] as const;

export function hasLargeTime(json: unknown): boolean {
  return TIMES.some((field) => isLargeInteger(Object(json)[field]));
}

/**
 * Makes the operations' times relative to the earliest call.
 * @param origin the time to subtract instead, if earlier operations have already fixed it
 * @throws HistoryError for a time that is too large even then
 */
export function withSmallTimes(operations: readonly Located[], origin?: bigint): Located[] {
  const calls = operations.flatMap(({ value }) => timeOf(Object(value).call) ?? []);
  const first = origin ?? calls.reduce((a, b) => (b < a ? b : a), calls[0] ?? 0n);
  return operations.map(({ value, line }) => {
    for (const field of TIMES) {
      const time = timeOf(Object(value)[field]);
      if (time === undefined) continue;
      // Clamp return times: some tools use the largest integer for an operation that never
      // returned.
      const latest = field === 'return' ? Number.MAX_SAFE_INTEGER : Infinity;
      const since = Math.min(Number(time - first), latest);
      if (!Number.isSafeInteger(since)) {
        const rule = `${field} is more than 2^53 after the first call: use one clock`;
        throw new HistoryError(line, rule);
      }
      Object.assign(value as object, { [field]: since });
    }
    return { value, line };
  });
}

/**
 * Converts a time to a `bigint`; undefined for null or an invalid value, which is left for the
 * line's own checks.
 */
function timeOf(value: unknown): bigint | undefined {
  if (typeof value === 'number') return value < 0 ? undefined : BigInt(Math.floor(value));
  return isLargeInteger(value) && !value.startsWith('-') ? BigInt(value) : undefined;
}
