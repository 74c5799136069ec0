/**
 * Finds the possible orders of a history by brute force: it tries every order that the times allow,
 * of all completed operations and of any subset of those with unknown outcome.
 */
import type { Operation } from '../../../jepsen-lite/history/operation.ts';

export interface SlowObject<State> {
  readonly initial: State;
  /** The state after the operation; undefined if it cannot have had this result. */
  step(state: State, operation: Operation): State | undefined;
}

/** Whether some order explains all completed operations. */
export function hasOrder<State>(
  object: SlowObject<State>,
  history: readonly Operation[],
  state: State = object.initial,
): boolean {
  const left = history.filter(({ type }) => type !== 'fail');
  if (left.every(({ type }) => type === 'info')) return true;
  return left.some((one) => {
    if (left.some((other) => other.return !== null && other.return < one.call)) return false;
    const next = object.step(state, one);
    const rest = left.filter((other) => other !== one);
    return next !== undefined && hasOrder(object, rest, next);
  });
}

/** Whether this order explains the history: times, results, and no missing operation. */
export function isOrder<State>(
  object: SlowObject<State>,
  history: readonly Operation[],
  order: readonly Operation[],
): boolean {
  const placed = new Set(order);
  if (placed.size !== order.length) return false;
  if (order.some((one) => one.type === 'fail' || !history.includes(one))) return false;
  if (history.some((one) => one.type === 'ok' && !placed.has(one))) return false;
  let state: State | undefined = object.initial;
  for (const [at, one] of order.entries()) {
    const later = order.slice(at);
    if (later.some((other) => other.return !== null && other.return < one.call)) return false;
    state = object.step(state, one);
    if (state === undefined) return false;
  }
  return true;
}
