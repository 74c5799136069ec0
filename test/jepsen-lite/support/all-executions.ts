/**
 * Decides the slow way whether an isolation level allows a history. It knows no dependencies and no
 * anomalies: it commits the transactions in every order, with every subset of those of unknown
 * outcome, and asks of each read whether a store of that level could have returned it.
 */
import type { IsolationLevel } from '../../../jepsen-lite/checkers/transactions/anomaly.ts';
import type { Operation } from '../../../jepsen-lite/history/operation.ts';

export type Step = readonly [f: 'r' | 'w' | 'append', key: string, value: number | number[] | null];
/** A list, or the one value of a register; empty at first. */
type Value = readonly number[];
export type State = Readonly<Record<string, Value>>;

export function isAllowed(history: readonly Operation[], level: IsolationLevel, skew = 0): boolean {
  const extend = (order: readonly Operation[], states: readonly State[]): boolean => {
    const left = history.filter((one) => one.type !== 'fail' && !order.includes(one));
    if (level === 'read-uncommitted' && !allowsDirtyReads(history, order)) return false;
    if (left.every(({ type }) => type === 'info')) return true;
    return left.some((next) => {
      const isTimed = level === 'strict-serializable';
      if (isTimed && left.some((other) => precedes(other, next, skew))) return false;
      if (next.type === 'ok' && !mayCommit(next, level, order, states)) return false;
      return extend([...order, next], [...states, stepsOf(next).reduce(after, states.at(-1)!)]);
    });
  };
  return extend([], [{}]);
}

function stepsOf({ type, value, output }: Operation): readonly Step[] {
  return (type === 'ok' ? output : value) as Step[];
}

export function after(state: State, [f, key, value]: Step): State {
  if (f === 'r') return state;
  return { ...state, [key]: [...(f === 'w' ? [] : (state[key] ?? [])), value as number] };
}

function valueOf([, , value]: Step): Value {
  return [value ?? []].flat();
}

function returns(state: State, read: Step): boolean {
  return String(state[read[1]] ?? []) === String(valueOf(read));
}

function writesTo(key: string, steps: readonly Step[]): Step[] {
  return steps.filter((step) => step[0] !== 'r' && step[1] === key);
}

function precedes(a: Operation, b: Operation, skew: number): boolean {
  if (a.return === null) return false;
  const areCalls = a.call !== a.return && b.call !== b.return;
  return a.return + skew < b.call || (areCalls && a.process === b.process && a.return <= b.call);
}

/** `states[i]` is the store after the first `i` transactions of `order`. */
function mayCommit(
  next: Operation,
  level: IsolationLevel,
  order: readonly Operation[],
  states: readonly State[],
): boolean {
  const steps = stepsOf(next);
  const seesOwn = (state: State, i: number, own = i): boolean => {
    return returns(steps.slice(0, own).reduce(after, state), steps[i]!);
  };
  const reads = [...steps.keys()].filter((i) => steps[i]![0] === 'r');
  const latest = states.at(-1)!;
  if (level === 'read-uncommitted') return true;
  if (level === 'read-committed') {
    // A read shows any committed state, with or without the own writes, or a part of those.
    return reads.every((i) => {
      if (states.some((state) => seesOwn(state, i) || seesOwn(state, i, 0))) return true;
      return steps.slice(0, i).some((_, own) => seesOwn(latest, i, own));
    });
  }
  if (level !== 'snapshot-isolation') return reads.every((i) => seesOwn(latest, i));
  // The first committer wins: a snapshot includes every earlier writer of the same keys.
  const conflicts = (other: Operation): boolean => {
    return steps.some(([f, key]) => f !== 'r' && writesTo(key, stepsOf(other)).length > 0);
  };
  const snapshots = states.slice(order.findLastIndex(conflicts) + 1);
  return snapshots.some((snapshot) => reads.every((i) => seesOwn(snapshot, i)));
}

/**
 * Whether each key has a sequence of writes that its reads show, in which the committed
 * transactions do not interleave and keep their order. Other writes may stand anywhere.
 */
function allowsDirtyReads(history: readonly Operation[], order: readonly Operation[]): boolean {
  const keys = new Set(history.flatMap(stepsOf).map(([, key]) => key));
  return [...keys].every((key) => {
    const committed = order.flatMap((one) => writesTo(key, stepsOf(one)));
    const aborted = history.filter((one) => !order.includes(one));
    const queues = [committed, ...aborted.map((one) => writesTo(key, stepsOf(one)))];
    const reads = history.flatMap((one) =>
      one.type === 'ok' ? dirtyReads(key, stepsOf(one)) : [],
    );
    const isList = queues.flat().some(([f]) => f === 'append');
    const values = queues.map((queue) => queue.flatMap(valueOf));
    const isWrittenFirst = ({ shows, later }: DirtyRead): boolean => {
      const own = values[0]!.includes(later[0]!) ? values[0]!.indexOf(later[0]!) : Infinity;
      return shows.every((one) => values.flat().includes(one) && values[0]!.indexOf(one) < own);
    };
    if (!reads.every(isWrittenFirst)) return false;
    return (
      !isList ||
      canInterleave(
        values,
        reads.map(({ shows }) => shows),
      )
    );
  });
}

interface DirtyRead {
  /** The value, without the transaction's own appends if they are all at its end. */
  readonly shows: Value;
  /** What the transaction wrote to the key after the read. */
  readonly later: Value;
}

function dirtyReads(key: string, steps: readonly Step[]): DirtyRead[] {
  return steps.flatMap((step, i) => {
    if (step[0] !== 'r' || step[1] !== key) return [];
    const [value, own] = [valueOf(step), writesTo(key, steps.slice(0, i)).flatMap(valueOf)];
    const others = value.filter((one) => !own.includes(one));
    const shows = String([...others, ...own]) === String(value) ? others : value;
    return [{ shows, later: writesTo(key, steps.slice(i)).flatMap(valueOf) }];
  });
}

/** Whether the queues merge into a list that begins with each of the reads. */
function canInterleave(queues: readonly Value[], reads: readonly Value[]): boolean {
  const open = reads.filter((read) => read.length > 0);
  if (open.length === 0) return true;
  return queues.some(([first, ...rest], i) => {
    if (open.some((read) => read[0] !== first)) return false;
    return canInterleave(
      queues.with(i, rest),
      open.map((read) => read.slice(1)),
    );
  });
}
