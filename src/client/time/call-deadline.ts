import type { StopSignal } from './waiting.ts';

/** When a call must end, and the signal that can end it earlier. */
export interface CallDeadline {
  /** When the call times out, in ms of the client's monotonic clock. */
  readonly deadlineMs: number;
  /** The whole time of the call, if a program has made it. */
  readonly timeoutMs?: number;
  /** When the call was sent, if it had to wait for its window. */
  readonly sentAtMs?: number;
  readonly signal: StopSignal | undefined;
}

export const NO_DEADLINE: CallDeadline = { deadlineMs: Infinity, signal: undefined };
