/** A call that waits for the leader, on this node or on another. */
import { HoldfastError, limitFields } from '../../base/index.ts';
import type { ErrorCode, HoldfastErrorOptions, Outcome } from '../../base/index.ts';
import type { CallResult, CommandHolder } from './contract.ts';
import type { Runtime } from './runtime.ts';

/** Collects the results of one forwarded request; see `ForwardReceiver`. */
export interface ResultBatch {
  settle(slot: number, result: CallResult): void;
}

/**
 * A pending call. One exists for each command, so it is small and always has the same fields.
 * Either `done` is set (a caller of this node), or `batch` and `slot` (a caller of another node,
 * which forwarded the request).
 */
export interface Waiter {
  /**
   * The call's bytes as they arrived. Once a large command is in the log, a view of the log's copy.
   */
  command: Uint8Array;
  readonly holder: CommandHolder | undefined;
  readonly done: ((result: CallResult) => void) | undefined;
  readonly batch: ResultBatch | undefined;
  readonly slot: number;
  /** When the call times out, in ms of `Environment.now`. */
  readonly deadline: number;
  /** When the call arrived, in ticks of `CallTiming`; 0 if its latency is not measured. */
  readonly arrivedAt: number;
}

/** Returns the error for a call that was not served in time, with the cause. */
export type UnavailableResult = (outcome: Outcome) => CallResult;

export function settleWaiter(waiter: Waiter, result: CallResult): void {
  if (waiter.done !== undefined) waiter.done(result);
  else waiter.batch?.settle(waiter.slot, result);
}

/** Settles the waiter, and records how long the caller has waited. */
export function settleMeasured(
  { clock, instruments, countJoined }: Pick<Runtime, 'clock' | 'instruments' | 'countJoined'>,
  waiter: Waiter,
  result: CallResult,
): void {
  const { arrivedAt, command } = waiter;
  if (arrivedAt !== 0) clock.measure(instruments.writes, arrivedAt, countJoined?.(command));
  settleWaiter(waiter, result);
}

export function failure(
  code: ErrorCode,
  message: string,
  options?: HoldfastErrorOptions,
): CallResult {
  return { type: 'error', error: new HoldfastError(code, message, options) };
}

/** The error of a call that may or may not have taken effect. */
export function unknownOutcome(code: ErrorCode, why: string): CallResult {
  const advice = 'the call may have taken effect, or still may: retry it only if it is idempotent';
  return failure(code, `${why}; ${advice}`, { outcome: 'unknown' });
}

/** The error of a call that finds a queue of the node full. */
export function tooManyPending(limit: string, value: number): HoldfastError {
  const fields = limitFields(limit, value);
  return new HoldfastError('overloaded', `${limit} (${value}) are pending here`, { fields });
}

/** Settles all waiters left in the list with the same result. */
export function settleAll(waiters: readonly (Waiter | undefined)[], result: CallResult): void {
  for (const waiter of waiters) {
    if (waiter !== undefined) settleWaiter(waiter, result);
  }
}
