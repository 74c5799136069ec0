/**
 * Keeps reports small enough to open: for a very long history they include only a part, and say so.
 */
import type { RunRecord } from '../simulation/run-record.ts';
import type { DrawnOrder, PageData } from './encoding.ts';

const MAX_OPERATIONS = 100_000;

/** A page with at most `max` operations: those around the violation, or the first ones. */
export function excerptOf(page: PageData, max: number = MAX_OPERATIONS): PageData {
  const { record, orders } = page;
  const { history, violation } = record;
  if (history.length <= max) return page;
  const middle = violation === undefined ? 0 : middleOf(record, violation.operations);
  const first = Math.min(Math.max(0, middle - Math.floor(max / 2)), history.length - max);
  const isKept = (position: number): boolean => position >= first && position < first + max;
  const moved = (positions: readonly number[]): number[] =>
    positions.filter(isKept).map((position) => position - first);
  const excerpt: RunRecord = {
    ...record,
    history: history.slice(first, first + max),
    ...(violation !== undefined && {
      violation: { ...violation, operations: moved(violation.operations) },
    }),
  };
  return {
    record: excerpt,
    orders: orders.map((order): DrawnOrder => {
      const stuck = isKept(order.stuck) ? order.stuck - first : -1;
      return { ...order, operations: moved(order.operations), stuck };
    }),
  };
}

/**
 * The operation in the middle of the excerpt: the last one that the violation names, or the last
 * one called before it.
 */
function middleOf({ history, violation }: RunRecord, operations: readonly number[]): number {
  if (operations.length > 0) return operations.reduce((last, one) => Math.max(last, one));
  const atNs = violation!.atMs * 1e6;
  const next = history.findIndex(({ call }) => call > atNs);
  return next === -1 ? history.length - 1 : next;
}
