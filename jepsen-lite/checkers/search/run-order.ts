/**
 * Orders the runs of an object, or explains why their times allow no order. A run is a write
 * followed by the reads and swaps that depend on it; see `value-links.ts`.
 */
import { describeOperation } from '../../history/describe.ts';
import type { Operation } from '../../history/operation.ts';
import { inversionOf } from '../order-groups.ts';
import type { Contradiction } from '../rules.ts';
import { byCall } from '../values.ts';
import type { Run } from './value-links.ts';

/**
 * Sorts the runs so that their times allow the order. If no order does, returns two runs that each
 * had to come before the other.
 *
 * Run A has to come before B if an operation of A ended before one of B was called. Any cycle of
 * this relation contains a cycle of two runs: the run with the earliest end has to come before
 * every run that has to come before any other.
 */
export function sortRuns(runs: Run[]): readonly [Run, Run] | undefined {
  runs.sort(byPosition);
  let latest: Run | undefined;
  for (const run of runs) {
    if (latest !== undefined && run.end < latest.start) return [latest, run];
    if (latest === undefined || run.start > latest.start) latest = run;
  }
  return undefined;
}

/**
 * Compares runs by the earlier of their first return and last call. On a tie, a run whose first
 * return precedes its last call sorts last.
 */
function byPosition(a: Run, b: Run): number {
  const difference = Math.min(a.end, a.start) - Math.min(b.end, b.start);
  return difference || Number(a.end < a.start) - Number(b.end < b.start);
}

/** The description of a run, for messages. */
export interface RunDescription {
  readonly isInitial: boolean;
  /** The run's first and last value; equal if the run has no swap. */
  readonly from: string;
  readonly to: string;
  /** The operation that ended first, and the one that was called last. */
  readonly first: Operation;
  readonly last: Operation;
  /** The swaps between `first` and `last`, which prove that both belong to one run. */
  readonly between: readonly Operation[];
}

/** Explains two runs that each had to come before the other. */
export function explainConflict(a: RunDescription, b: RunDescription): Contradiction {
  const known = a.isInitial ? [b.first, a.last] : [a.first, b.last, b.first, a.last];
  const operations = byCall([...new Set([...known, ...a.between, ...b.between])]);
  return { message: staleness(a, b) ?? staleness(b, a) ?? inconsistency(a, b), operations };
}

/** Explains a stale read: a value that was replaced by one write, and read again after that. */
function staleness(
  old: RunDescription,
  { first, last, isInitial }: RunDescription,
): string | undefined {
  if (isInitial || old.from !== old.to || !(old.isInitial || first === last)) return undefined;
  const replaced = `${old.from} had been replaced by the end of ${describeOperation(first)}`;
  return `${describeOperation(old.last)} is stale: ${replaced}`;
}

function inconsistency(a: RunDescription, b: RunDescription): string {
  const [aFirst, aLast, bFirst, bLast] = [a.first, a.last, b.first, b.last].map(describeOperation);
  if (a.isInitial) {
    return (
      `${aLast} is stale: it follows from ${a.from}, ` +
      `which had been replaced by the end of ${bFirst}`
    );
  }
  return (
    `${valuesOf(a)} came neither before ${valuesOf(b)} nor after it: ` +
    `${bFirst} had ended before ${aLast} was called, and ${aFirst} before ${bLast}`
  );
}

function valuesOf({ from, to }: RunDescription): string {
  return from === to ? from : `${from} to ${to}`;
}

/**
 * Explains a run whose order contradicts its operations' times. Each group comes before the next;
 * the groups alternate between a write and the operations that read its value.
 */
export function explainInversion(groups: readonly (readonly Operation[])[]): Contradiction {
  const { first, second } = inversionOf(groups)!;
  const [early, late] = [describeOperation(second), describeOperation(first)];
  const isRead = groups.some((group, i) => i % 2 === 1 && group.includes(first));
  const message = isRead
    ? `${late} is stale: what it found had been replaced by the end of ${early}`
    : `${early} depends on ${late}, but had ended before that was called`;
  return { message, operations: [second, first] };
}
