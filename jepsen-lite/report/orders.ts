/** The orders of operations that a report draws. */
import { checkers } from '../checkers/index.ts';
import type { Operation } from '../history/operation.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import type { DrawnOrder } from './encoding.ts';

/** The time limit for finding an order to draw. It is short, since the verdict is already known. */
const TIME_LIMIT_MS = 5_000;

/** The orders found by each of the run's checkers whose guarantee is about an order. */
export function drawnOrders({ results, history, initial }: RunRecord): DrawnOrder[] {
  const positions = new Map<Operation, number>(history.map((operation, i) => [operation, i]));
  const drawn: DrawnOrder[] = [];
  const options = { timeLimitMs: TIME_LIMIT_MS, initial };
  for (const { checker, processes } of results) {
    const finder = Object.hasOwn(checkers, checker) ? checkers[checker] : undefined;
    const checked = history.filter(({ process }) => processes?.includes(process) !== false);
    const orders = finder?.orders?.(checked, options) ?? [];
    for (const { part, order, end, stuck } of orders) {
      drawn.push({
        checker,
        part,
        operations: order.map((operation) => positions.get(operation)!),
        end,
        stuck: stuck === undefined ? -1 : positions.get(stuck)!,
      });
    }
  }
  return drawn;
}
