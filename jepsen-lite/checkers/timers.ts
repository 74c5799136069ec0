/**
 * Timers of a state machine. `set` starts the timer that `key` names, `cancel` returns whether it
 * did so in time, and `read` shows how often the timer has fired, and how many milliseconds of
 * cluster time it was late. `last-read` is made when every timer should have fired.
 */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { inEach, ruleChecker, type Rule } from './rules.ts';
import { byKey, numberOf } from './values.ts';
import type { Checker } from './verdict.ts';

interface TimerHistory {
  readonly set: Operation | undefined;
  readonly cancel: Operation | undefined;
  /** Completed reads. */
  readonly reads: readonly Operation[];
}

const READS: ReadonlySet<string> = new Set(['read', 'last-read']);

function viewOf(operations: readonly Operation[]): TimerHistory {
  return {
    set: operations.find(({ f, type }) => f === 'set' && type !== 'fail'),
    cancel: operations.find(({ f, type }) => f === 'cancel' && type !== 'fail'),
    reads: operations.filter(({ f, type }) => READS.has(f) && type === 'ok'),
  };
}

function timesOf({ output }: Operation): number {
  return numberOf(output, 'times') ?? 0;
}

const once: Rule<TimerHistory> = ({ reads }) => {
  const read = reads.find((one) => timesOf(one) > 1);
  if (read === undefined) return undefined;
  return { message: `${describeOperation(read)}: the timer fired again`, operations: [read] };
};

const notEarly: Rule<TimerHistory> = ({ reads }) => {
  const read = reads.find(({ output }) => (numberOf(output, 'lateMs') ?? 0) < 0);
  if (read === undefined) return undefined;
  return { message: `${describeOperation(read)}: the timer fired too early`, operations: [read] };
};

/** Either the timer fired, or it was cancelled in time. */
const firedOrCancelled: Rule<TimerHistory> = ({ cancel, reads }) => {
  if (cancel?.type !== 'ok') return undefined;
  const isCancelled = cancel.output === true;
  const read = reads.find((one) => {
    return isCancelled ? timesOf(one) > 0 : timesOf(one) === 0 && one.call >= cancel.return!;
  });
  if (read === undefined) return undefined;
  const message = `${describeOperation(read)} contradicts ${describeOperation(cancel)}`;
  return { message, operations: [cancel, read] };
};

const firesInTheEnd: Rule<TimerHistory> = ({ set, cancel, reads }) => {
  if (set?.type !== 'ok' || cancel !== undefined) return undefined;
  const read = reads.find((one) => one.f === 'last-read' && timesOf(one) === 0);
  if (read === undefined) return undefined;
  return { message: `${describeOperation(set)} never fired`, operations: [set, read] };
};

export const timers: Checker = ruleChecker({
  name: 'timers',
  promise: 'a timer fires once, never early, and not after it was cancelled',
  view: (history) => {
    const relevant = history.filter(({ key }) => key !== undefined);
    const parts = [...byKey(relevant)].map(([key, part]) => [key, viewOf(part)] as const);
    return { parts: new Map(parts) };
  },
  takes: 'a read of a timer',
  couldFail: ({ parts }) => [...parts.values()].some(({ reads }) => reads.length > 0),
  rules: [inEach(once), inEach(notEarly), inEach(firedOrCancelled), inEach(firesInTheEnd)],
  counts: ({ parts }) => {
    const all = [...parts.values()];
    return {
      timers: all.filter(({ set }) => set !== undefined).length,
      cancelled: all.filter(({ cancel }) => cancel?.output === true).length,
    };
  },
});
