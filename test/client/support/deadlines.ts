import type { ClientEnvironment } from '../../../src/client/index.ts';
import { deadlineIn, type CallDeadline } from '../../../src/client/time/call-deadline.ts';

/** Returns the deadline of a call without `timeout`, in a client with this `requestTimeout`. */
export function defaultDeadline(
  environment: ClientEnvironment,
  requestTimeoutMs: number,
  signal?: AbortSignal,
): CallDeadline {
  const settings = { requestTimeoutMs, maxRequestTimeoutMs: requestTimeoutMs };
  return deadlineIn({ environment, settings }, undefined, signal);
}
