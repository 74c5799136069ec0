/** A write that a client retried after a lost response is applied once. */
import { describeOperation } from '../history/describe.ts';
import { canonicalText } from '../history/json.ts';
import type { Operation } from '../history/operation.ts';
import { withExactSums } from './exact-sums.ts';
import { inEach, ruleChecker, type Rule } from './rules.ts';
import { byKey, endOf } from './values.ts';
import type { Checker } from './verdict.ts';

/**
 * The operations on one key. For a pure counter, the sums show how many increments were applied.
 */
interface KeyHistory {
  /** The increments that may have taken effect; empty if any other write changes the key. */
  readonly increments: readonly Operation[];
  /** Completed reads, if the key has increments. */
  readonly reads: readonly Operation[];
  readonly events: readonly Operation[];
  /** For each value, by its JSON text, the number of calls that put it. */
  readonly puts: ReadonlyMap<string, number>;
}

const CHANGES: ReadonlySet<string> = new Set(['put', 'write', 'cas', 'delete', 'append', 'remove']);
const PUTS: ReadonlySet<string> = new Set(['put', 'write', 'cas', 'increment']);

function viewOf(operations: readonly Operation[]): KeyHistory {
  const isCounter = !operations.some(({ f, type }) => CHANGES.has(f) && type !== 'fail');
  const increments = operations.filter(({ f, type }) => f === 'increment' && type !== 'fail');
  const counted = isCounter && increments.every((one) => byOf(one) > 0) ? increments : [];
  const isRead = ({ f, type }: Operation): boolean =>
    type === 'ok' && (f === 'get' || f === 'read') && counted.length > 0;
  const puts = new Map<string, number>();
  for (const { f, type, value } of operations) {
    if (!PUTS.has(f) || type === 'fail') continue;
    const put: unknown = f === 'cas' && Array.isArray(value) ? value[1] : value;
    const text = canonicalText(put ?? null);
    puts.set(text, (puts.get(text) ?? 0) + 1);
  }
  return {
    increments: counted,
    reads: operations.filter(isRead),
    events: operations.filter(({ f, revision }) => f === 'event' && revision !== undefined),
    puts,
  };
}

function isSeen({ increments, reads, events }: KeyHistory): boolean {
  const hasResponded = increments.some(({ output }) => typeof output === 'number');
  return hasResponded || reads.length + events.length > 0;
}

function byOf({ value }: Operation): number {
  return Number(value ?? 1);
}

/** Each increment returns a different sum. */
const sumsDiffer: Rule<KeyHistory> = ({ increments }) => {
  const seen = new Map<number, Operation>();
  for (const increment of increments) {
    if (increment.type !== 'ok' || typeof increment.output !== 'number') continue;
    const other = seen.get(increment.output);
    if (other !== undefined) {
      const [a, b] = [describeOperation(other), describeOperation(increment)];
      return { message: `${a} and ${b} left the same sum`, operations: [other, increment] };
    }
    seen.set(increment.output, increment);
  }
  return undefined;
};

/**
 * A returned sum is at least the total of the increments acknowledged before the call, and at most
 * the total of those called before its return.
 */
const sumsAddUp: Rule<KeyHistory> = ({ increments, reads }) => {
  const byEnd = increments
    .filter(({ type }) => type === 'ok')
    .toSorted((a, b) => endOf(a) - endOf(b));
  const called = increments.toSorted((a, b) => a.call - b.call);
  const least = prefixSums(byEnd);
  const max = prefixSums(called);
  for (const read of [...reads, ...byEnd.filter(({ output }) => typeof output === 'number')]) {
    const sum = Number(read.output ?? 0);
    const acknowledged = countWhile(byEnd, (one) => endOf(one) < read.call);
    const begun = countWhile(called, (one) => one.call <= read.return!);
    const [low, high] = [least[acknowledged]!, max[begun]!];
    if (sum >= low && sum <= high) continue;
    const what =
      sum < low
        ? `less than the ${low} acknowledged before it`
        : `more than the ${high} of all increments called by then, so one was applied twice`;
    return { message: `${describeOperation(read)} is ${what}`, operations: [read] };
  }
  return undefined;
};

/** Returns an array whose element `i` is the total of the first `i` increments. */
function prefixSums(operations: readonly Operation[]): number[] {
  const sums = [0];
  for (const operation of operations) sums.push(sums.at(-1)! + byOf(operation));
  return sums;
}

/**
 * Counts the leading operations for which `holds` is true, by binary search. It must be false for
 * all later ones.
 */
function countWhile(
  operations: readonly Operation[],
  holds: (operation: Operation) => boolean,
): number {
  let [low, high] = [0, operations.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(operations[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A value that only one call put appears at one revision only. */
const eventsOnce: Rule<KeyHistory> = ({ events, puts }) => {
  const seen = new Map<string, Operation>();
  for (const event of events) {
    const put = putOf(event);
    if (put === undefined || puts.get(put) !== 1) continue;
    const other = seen.get(put);
    if (other !== undefined && other.revision !== event.revision) {
      const message =
        `${put} was put once, and watches show it at the revisions ` +
        `${other.revision} and ${event.revision}: it was applied twice`;
      return { message, operations: [other, event] };
    }
    seen.set(put, event);
  }
  return undefined;
};

/** The JSON text of the value that an event shows. */
function putOf({ output }: Operation): string | undefined {
  if (typeof output !== 'object' || output === null) return undefined;
  const { type, value } = output as { readonly type?: unknown; readonly value?: unknown };
  return type === 'put' ? canonicalText(value ?? null) : undefined;
}

const rules = ruleChecker({
  name: 'exactly-once',
  promise: 'a call takes effect at most once, however often it was sent',
  view: (history) => {
    const relevant = history.filter(({ key }) => key !== undefined);
    const parts = [...byKey(relevant)].map(([key, part]) => [key, viewOf(part)] as const);
    return { parts: new Map(parts) };
  },
  takes: 'the sum after an increment, a read of it, or an event of a put',
  couldFail: ({ parts }) => [...parts.values()].some(isSeen),
  rules: [inEach(sumsDiffer), inEach(sumsAddUp), inEach(eventsOnce)],
  counts: ({ parts }) => {
    const all = [...parts.values()];
    const increments = all.reduce((sum, part) => sum + part.increments.length, 0);
    return { increments, events: all.reduce((sum, part) => sum + part.events.length, 0) };
  },
});

export const exactlyOnce: Checker = withExactSums(rules);
