/** Validation of arguments that many calls take: numbers, durations, consistency. */
import { HoldfastError, type Consistency } from '../../base/index.ts';
import type { SessionId } from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { Duration } from '../api/common.ts';

/**
 * @throws HoldfastError `invalid-argument` unless the value is a whole number from 0 to 2^53 - 1.
 */
export function wholeNumber(value: number, what: string): number {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  const shown = typeof value === 'string' ? `the string ${show(value)}` : show(value);
  const message = `${what} is ${shown}: it must be a whole number, 0 or above`;
  throw new HoldfastError('invalid-argument', message);
}

/** @throws HoldfastError `invalid-argument` unless the value is a string. */
export function string(value: string, what: string): string {
  if (typeof value === 'string') return value;
  throw new HoldfastError('invalid-argument', `${what} must be a string, not ${typeof value}`);
}

/** @throws HoldfastError `invalid-argument` unless the value is an array or a typed array. */
export function list<T>(value: readonly T[], what: string): readonly T[] {
  if (typeof value?.map === 'function') return value;
  throw new HoldfastError('invalid-argument', `${what} must be an array, not ${typeof value}`);
}

/** @throws HoldfastError `invalid-argument` unless `ref` is a session, or the id of one. */
export function sessionIdOf(ref: number | { readonly id: number }, what = 'session'): SessionId {
  return wholeNumber(typeof ref === 'object' && ref !== null ? ref.id : ref, what) as SessionId;
}

/** @throws HoldfastError `invalid-argument` for an unknown consistency. */
export function consistencyOf(options: ReadOptions): Consistency {
  const { consistency } = options;
  if (consistency === undefined) return 'linearizable';
  if (consistency === 'linearizable' || consistency === 'lease' || consistency === 'local') {
    return consistency;
  }
  const message = `consistency is '${String(consistency)}': use linearizable, lease or local`;
  throw new HoldfastError('invalid-argument', message);
}

const DAY_MS = 86_400_000;
const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: DAY_MS,
};

/** The maximum for timeouts and other durations that a program waits for. */
const YEAR: Longest = { ms: 365 * DAY_MS, text: 'a duration is at most 365 days' };
/** The maximum for TTLs of keys and sessions. The cluster's limits decide what is accepted. */
const CENTURY: Longest = { ms: 36_500 * DAY_MS, text: 'a TTL is at most 36500 days' };

interface Longest {
  readonly ms: number;
  readonly text: string;
}

const RULE =
  "a duration is a number of milliseconds above 0, or text like '250ms', '10s', '5m', '2h', '1d'";

/**
 * Reads a duration as whole milliseconds, rounded up. `what` names the option in the error.
 *
 * @throws HoldfastError `invalid-argument` for zero, negatives, more than 365 days, other types and
 * unreadable text.
 * @example parseDuration('10s', 'ttl') // 10000
 */
export function parseDuration(value: Duration, what = 'duration'): number {
  return durationWithin(YEAR, value, what);
}

/** Reads the TTL of a key or a session, as `parseDuration` reads other durations. */
export function parseTtl(value: Duration, what = 'ttl'): number {
  return durationWithin(CENTURY, value, what);
}

function durationWithin(longest: Longest, value: Duration, what: string): number {
  const ms = toMilliseconds(value);
  if (ms === undefined || !(ms > 0)) {
    throw new HoldfastError('invalid-argument', `${what} is ${show(value)}: ${RULE}`);
  }
  if (ms > longest.ms) {
    const text = `${what} is ${show(value)}: ${longest.text}, whatever limits are set`;
    throw new HoldfastError('invalid-argument', text);
  }
  return Math.ceil(ms);
}

function toMilliseconds(value: unknown): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return undefined;
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(value.trim());
  const unitMs = UNIT_MS[match?.[2] ?? ''];
  return match === null || unitMs === undefined ? undefined : Number(match[1]) * unitMs;
}

export function show(value: unknown): string {
  if (typeof value === 'object' && value !== null && !('toString' in value)) return 'an object';
  return typeof value === 'string' ? `'${value}'` : String(value);
}

/** Checks the function of `update`, in whose place a value is easily passed. */
export function checkChange(change: unknown): void {
  if (typeof change === 'function') return;
  const rule = 'update takes a function that returns the new value';
  throw new HoldfastError('invalid-argument', `${rule}: to store a value as it is, call put`);
}
