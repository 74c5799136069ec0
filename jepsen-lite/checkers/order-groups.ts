/** Checks a partly known order of operations against their call and return times. */
import type { Operation } from '../history/operation.ts';
import { endOf } from './values.ts';

/** Two operations whose required order contradicts their times. */
export interface Inversion {
  /** Must come first, but was called only after `second` had returned. */
  readonly first: Operation;
  /** Must come later, but had returned before `first` was called. */
  readonly second: Operation;
}

/**
 * Checks whether each operation can get a moment between its call and its return, such that all of
 * one group come before all of the next. The order within a group is free. If that is impossible,
 * two of the operations alone already contradict each other, and these are returned.
 */
export function inversionOf(groups: Iterable<readonly Operation[]>): Inversion | undefined {
  let latest: Operation | undefined;
  for (const group of groups) {
    if (latest !== undefined) {
      const second = group.find((one) => endOf(one) < latest!.call);
      if (second !== undefined) return { first: latest, second };
    }
    for (const one of group) if (latest === undefined || one.call > latest.call) latest = one;
  }
  return undefined;
}
