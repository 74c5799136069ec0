/** How much of a call's time one attempt gets. */
import type { LinkCall } from './link.ts';
import type { PendingCall } from './pending-call.ts';

/**
 * The fraction of a call's remaining time that the node gets as its timeout. The margin lets the
 * node's error, which is more informative than a local timeout, arrive before the deadline.
 */
const ATTEMPT_SHARE = 0.9;
const MIN_ATTEMPT_MS = 1_000;
const LONG_COMMAND_BYTES = 64 * 1024;

/**
 * Returns the timeout that the node gets with an attempt. Where another node might serve an
 * idempotent call, that is a third of the remaining time, but at least `MIN_ATTEMPT_MS` unless the
 * call's deadline is near.
 * @param hasAlternative whether another node might be quicker: see `Connection.isWorthWaiting`
 */
export function attemptTimeoutMs(
  { call }: PendingCall,
  sentAtMs: number,
  hasAlternative: boolean,
): number {
  const leftMs = call.deadline.deadlineMs - sentAtMs;
  const wholeMs = leftMs * ATTEMPT_SHARE;
  const isShort = hasAlternative && mayMoveEarly(call);
  const ms = isShort ? Math.min(wholeMs, Math.max(MIN_ATTEMPT_MS, leftMs / 3)) : wholeMs;
  return Math.max(1, Math.floor(ms));
}

/** A large write keeps its full timeout: on a slow network, sending it again would be costly. */
export function mayMoveEarly({ repeatable, request }: LinkCall): boolean {
  return repeatable && !(request.type === 'propose' && request.command.length > LONG_COMMAND_BYTES);
}
