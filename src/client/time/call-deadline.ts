import type { HoldfastError } from '../../base/index.ts';
import type { ClientEnvironment } from './environment.ts';
import type { StopSignal, WaitEnd } from './waiting.ts';

/** When a call must end, and the signal that can end it earlier. */
export interface CallDeadline {
  /** When the call times out, in ms of the client's monotonic clock. */
  deadlineMs: number;
  /** The whole time of the call, if a program has made it. */
  timeoutMs?: number;
  /** Set if the call has the default timeout: how far `extend` may let that grow. */
  readonly maxTimeoutMs?: number | undefined;
  /** The part of its time that `extend` has added. */
  addedMs?: number;
  /** When the call was sent, if it had to wait for its window. */
  readonly sentAtMs?: number;
  readonly signal: StopSignal | undefined;
}

export const NO_DEADLINE: CallDeadline = { deadlineMs: Infinity, signal: undefined };

/** A call that met a deploy took up to 35 iterations of its busy process. */
const CALL_ITERATIONS = 48;

interface Client {
  readonly environment: ClientEnvironment;
  readonly settings: { readonly requestTimeoutMs: number; readonly maxRequestTimeoutMs: number };
}

/** Returns the deadline of a call that begins now. */
export function deadlineIn(
  { environment, settings }: Client,
  givenMs: number | undefined,
  signal: StopSignal | undefined,
): CallDeadline {
  const timeoutMs = givenMs ?? settings.requestTimeoutMs;
  const maxTimeoutMs = givenMs === undefined ? settings.maxRequestTimeoutMs : undefined;
  const deadline = { deadlineMs: environment.now() + timeoutMs, timeoutMs, maxTimeoutMs, signal };
  if (environment.iterationMs?.()) extend(deadline, environment);
  return deadline;
}

/** Returns the timeout of a request that must end with its call. */
export function timeoutUntil({ deadlineMs }: CallDeadline, environment: ClientEnvironment): number {
  return Math.max(1, deadlineMs - environment.now());
}

/** Returns the deadline of a request that a call sends now, for a share of its remaining time. */
export function partOf(call: CallDeadline, nowMs: number, share = 1): CallDeadline {
  const leftMs = call.deadlineMs - nowMs;
  const timeoutMs = Math.max(1, Math.ceil(share * leftMs));
  const maxTimeoutMs = call.maxTimeoutMs && share * (call.maxTimeoutMs - call.timeoutMs! + leftMs);
  return { deadlineMs: nowMs + timeoutMs, timeoutMs, maxTimeoutMs, signal: call.signal };
}

/**
 * In a busy process, lets a default timeout grow to cover the iterations of a call. Call it also
 * when the deadline is due, since the load may have begun after the call.
 * @returns whether there is time left
 */
export function extend(deadline: CallDeadline, environment: ClientEnvironment): boolean {
  const { timeoutMs = 0, maxTimeoutMs = 0 } = deadline;
  const busyMs = Math.ceil(CALL_ITERATIONS * (environment.iterationMs?.() ?? 0));
  const addedMs = Math.min(busyMs, maxTimeoutMs) - timeoutMs;
  if (addedMs > 0) {
    deadline.deadlineMs += addedMs;
    deadline.timeoutMs = timeoutMs + addedMs;
    deadline.addedMs = (deadline.addedMs ?? 0) + addedMs;
  }
  return environment.now() < deadline.deadlineMs;
}

/** Ends a wait at the deadline of a call. */
export function endAt(
  deadline: CallDeadline,
  end: WaitEnd,
  environment: ClientEnvironment,
  error: () => HoldfastError,
): void {
  end.whenLasting(deadline.deadlineMs - environment.now(), environment, () => {
    if (extend(deadline, environment)) endAt(deadline, end, environment, error);
    else end.end(error());
  });
}
