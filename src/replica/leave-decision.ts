/** When a leaving replica ends, although the leader has not released it. */
import { STOP_STEP_MS } from '../base/index.ts';
import type { Placement } from '../transport/index.ts';
import type { HandOver } from './phase.ts';

/**
 * A replica waits for a successor if it had other members this shortly before it began to leave:
 * the same signal may have ended them, while this one finished its effects.
 */
const LEFT_TOGETHER_MS = 5_000;

export interface ClosingView {
  readonly step: Placement['closing'];
  /** The final backup exists, and this replica has nothing left to do. */
  readonly isOver: boolean;
  /** How long the hand-over may take at this step. */
  readonly limitMs: number;
}

export interface LeaveView {
  readonly nowMs: number;
  readonly handOver: HandOver;
  readonly hasData: boolean;
  readonly knowsLeader: boolean;
  /** The leader has a fixed peer list, and so will find no successor. */
  readonly hasFixedLeader: boolean;
  /** It is certain that no other replica runs. */
  readonly isAlone: boolean;
  /** When the cluster last had other members. */
  readonly hadOthersAtMs: number;
  /** Undefined without backups. */
  readonly closing: ClosingView | undefined;
}

/** `notice` names the method of `Notices` that logs the decision. */
export type LeaveDecision =
  | { readonly type: 'stay'; readonly notice?: 'handsOver' }
  | { readonly type: 'end'; readonly notice?: 'finalBackupFailed' | 'handOverFailed' };

export function leaveDecision(view: LeaveView): LeaveDecision {
  const { handOver, hasData, closing } = view;
  if (closing?.isOver === true) return { type: 'end' };
  const passedMs = view.nowMs - handOver.sinceMs;
  const stays = passedMs < limitMsOf(view) && isWorthWaiting(view);
  if (!hasData) return { type: stays ? 'stay' : 'end' };
  if (stays) return closing ? { type: 'stay' } : { type: 'stay', notice: 'handsOver' };
  if (closing?.step === 'sealed') return { type: 'end', notice: 'finalBackupFailed' };
  if (passedMs >= handOver.forMs) return { type: 'end', notice: 'handOverFailed' };
  return { type: 'end' };
}

function limitMsOf({ handOver, hasData, knowsLeader, closing }: LeaveView): number {
  if (hasData) return closing?.limitMs ?? handOver.forMs;
  return Math.min(handOver.forMs, knowsLeader ? STOP_STEP_MS.leaveNotice : 0);
}

/** Whether a successor or a final backup may still come. */
function isWorthWaiting(view: LeaveView): boolean {
  if (view.hasFixedLeader) return false;
  if (view.closing !== undefined || !view.isAlone) return true;
  return view.hadOthersAtMs >= view.handOver.sinceMs - LEFT_TOGETHER_MS;
}
