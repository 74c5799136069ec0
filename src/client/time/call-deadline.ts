import type { StopSignal } from './waiting.ts';

/** When a call must end, and the signal that can end it earlier. */
export interface CallDeadline {
  /** When the call times out, in ms of the client's monotonic clock. */
  readonly deadlineMs: number;
  readonly signal: StopSignal | undefined;
}
