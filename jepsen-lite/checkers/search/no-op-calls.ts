/** Inserts operations that changed nothing, such as failed swaps, into an order of all others. */
import type { Operation } from '../../history/operation.ts';
import { endOf } from '../values.ts';
import { NONE, type Accesses } from './accesses.ts';

/**
 * Inserts each of `rejected` at the first gap that its times allow and whose state is not the one
 * that the operation rules out. Numbers are indexes into `operations`. Both lists are sorted by
 * call time. Returns undefined if an operation has no such gap, though another order of the other
 * operations may have one.
 */
export function placeRejected(
  operations: readonly Operation[],
  accesses: Accesses,
  order: readonly number[],
  rejected: readonly number[],
): readonly number[] | undefined {
  const gaps = gapsOf(operations, accesses, order);
  const byEnd = rejected.toSorted((a, b) => endOf(operations[a]!) - endOf(operations[b]!));
  const gapOf = new Map<number, number>();
  const inGap: (number[] | undefined)[] = [];
  let [earliest, ended] = [0, 0];
  for (const i of rejected) {
    const { call } = operations[i]!;
    while (gaps.firstEnd[earliest]! < call) earliest++;
    // The operation must also follow the rejected operations that returned before its call.
    for (; endOf(operations[byEnd[ended]!]!) < call; ended++) {
      earliest = Math.max(earliest, gapOf.get(byEnd[ended]!)!);
    }
    const isAvoided = accesses.avoids[i] !== NONE && accesses.avoids[i] === gaps.state[earliest];
    const gap = isAvoided ? gaps.nextState[earliest]! : earliest;
    if (gap > order.length || gaps.lastCall[gap]! > endOf(operations[i]!)) return undefined;
    gapOf.set(i, gap);
    (inGap[gap] ??= []).push(i);
  }
  const whole: number[] = [];
  for (let gap = 0; gap <= order.length; gap++) {
    for (const i of inGap[gap] ?? []) whole.push(i);
    if (gap < order.length) whole.push(order[gap]!);
  }
  return whole;
}

interface Gaps {
  /**
   * For each gap between two ordered operations: its state, and the next gap with another state.
   */
  readonly state: number[];
  readonly nextState: number[];
  /** The latest call before the gap, and the earliest return after it. */
  readonly lastCall: number[];
  readonly firstEnd: number[];
}

/** Describes the gaps before each operation of the order, and after the last. */
function gapsOf(
  operations: readonly Operation[],
  { initial, writes }: Accesses,
  order: readonly number[],
): Gaps {
  const size = order.length + 1;
  const state = Array<number>(size).fill(0);
  const nextState = Array<number>(size).fill(0).fill(size);
  const lastCall = Array<number>(size).fill(0);
  const firstEnd = Array<number>(size).fill(0);
  state[0] = initial;
  lastCall[0] = -Infinity;
  for (const [at, i] of order.entries()) {
    state[at + 1] = writes[i] === NONE ? state[at]! : writes[i]!;
    lastCall[at + 1] = Math.max(lastCall[at]!, operations[i]!.call);
  }
  firstEnd[order.length] = Infinity;
  for (let at = order.length - 1; at >= 0; at--) {
    firstEnd[at] = Math.min(firstEnd[at + 1]!, endOf(operations[order[at]!]!));
    nextState[at] = state[at + 1] === state[at] ? nextState[at + 1]! : at + 1;
  }
  return { state, nextState, lastCall, firstEnd };
}
