/** Leadership transfer (thesis 3.10). */
import type { Core } from './core.ts';
import type { Progress } from './progress.ts';
import type { LeaderRole } from './roles.ts';
import type { NodeId, TransferResult } from './types.ts';
import { isBehind, isLate } from './yielding.ts';

export function startTransfer(core: Core, to: NodeId): TransferResult {
  const { role } = core;
  if (role.type !== 'leader' || role.retiring) return { type: 'refused', reason: 'notLeader' };
  if (to === core.id) return { type: 'refused', reason: 'self' };
  if (role.transfer !== undefined) return { type: 'refused', reason: 'transferring' };
  if (!core.membership.voters.includes(to)) return { type: 'refused', reason: 'notVoter' };
  role.transfer = { to, startTick: core.tickCount, timeoutNowSent: false };
  role.replicationDue = true;
  return { type: 'started' };
}

/** Whether the target holds the whole log, and has not been sent a `timeoutNowRequest` yet. */
export function isTransferReady({ log, snapshotUse }: Core, role: LeaderRole): boolean {
  const { transfer, progress } = role;
  if (transfer === undefined || transfer.timeoutNowSent || snapshotUse.holdsLeadership)
    return false;
  return progress.get(transfer.to)?.match === log.lastIndex;
}

/**
 * Sends `timeoutNowRequest` once the transfer's target holds the whole log. This is checked as late
 * as `takeOutput`, since any input before it may extend the log: a commit can append the final step
 * of a membership change.
 */
export function continueTransfer(core: Core, role: LeaderRole): void {
  const { transfer } = role;
  if (transfer === undefined || !isTransferReady(core, role)) return;
  transfer.timeoutNowSent = true;
  sendTimeoutNow(core, role, transfer.to);
}

export function sendTimeoutNow(core: Core, role: LeaderRole, to: NodeId): void {
  // End the lease: followers vote for the target without waiting for an election timeout.
  role.leaseVoid = true;
  const informed = core.machineIndex !== undefined;
  core.out.sendNow.push({
    type: 'timeoutNowRequest',
    from: core.id,
    to,
    term: core.term,
    ...(informed && { informed }),
  });
}

/** Aborts a transfer after an election timeout, or if its target is no longer a voter. */
export function expireTransfer(core: Core, role: LeaderRole): void {
  const { transfer } = role;
  if (transfer === undefined) return;
  if (core.snapshotUse.holdsLeadership) transfer.startTick = core.tickCount;
  const expired = core.tickCount - transfer.startTick >= core.responseTicks;
  if (expired || !core.membership.voters.includes(transfer.to)) abortTransfer(core, role);
}

function abortTransfer(core: Core, role: LeaderRole): void {
  const { transfer } = role;
  if (transfer === undefined) return;
  role.transfer = undefined;
  core.out.events.push({ type: 'transferEnded', to: transfer.to, completed: false });
}

/**
 * Remembers a pending transfer when the leader steps down, so that it can be reported as completed
 * if its target becomes the next leader.
 */
export function leaveTransfer(core: Core, role: LeaderRole): void {
  if (role.transfer === undefined) return;
  core.handover = { to: role.transfer.to, startTick: core.tickCount };
}

export function settleHandover(core: Core): void {
  const { handover, leader } = core;
  if (handover === undefined || leader === undefined) return;
  core.handover = undefined;
  const completed = leader === handover.to;
  core.out.events.push({ type: 'transferEnded', to: handover.to, completed });
}

/** Reports a transfer as failed if no leader is known two election timeouts after stepping down. */
export function expireHandover(core: Core): void {
  const { handover } = core;
  if (handover === undefined) return;
  if (core.tickCount - handover.startTick < 2 * core.responseTicks) return;
  core.handover = undefined;
  core.out.events.push({ type: 'transferEnded', to: handover.to, completed: false });
}

/** Returns the responsive voter that could serve calls soonest, or undefined if there is none. */
export function bestSuccessor(core: Core, role: LeaderRole): NodeId | undefined {
  let best: NodeId | undefined;
  for (const id of core.membership.voters) {
    const progress = role.progress.get(id);
    if (progress === undefined) continue;
    if (!core.responds(progress)) continue;
    if (best === undefined || isSooner(core, progress, role.progress.get(best)!)) best = id;
  }
  return best;
}

function isSooner(core: Core, one: Progress, other: Progress): boolean {
  const late = isLate(core, one.applyDelay);
  if (late !== isLate(core, other.applyDelay)) return !late;
  // If both lag, prefer the one with the higher applied index.
  if (late) return (one.applyDelay.applied ?? 0) > (other.applyDelay.applied ?? 0);
  const isSteady = one.state.type === 'replicate';
  if (isSteady !== (other.state.type === 'replicate')) return isSteady;
  return one.match > other.match;
}

/**
 * Whether this node is an interim leader: it won the election because of its log, but its state
 * machine still lags, and a voter that does not lag can take over soon. An interim leader rejects
 * commands, since it could not return their results until it had caught up.
 */
export function isInterim(core: Core, role: LeaderRole): boolean {
  if (!isBehind(core)) return false;
  const successor = bestSuccessor(core, role);
  return successor !== undefined && !isLate(core, role.progress.get(successor)!.applyDelay);
}

/**
 * Starts the leadership transfer of an interim leader, once its successor has applied the no-op
 * that started this term.
 */
export function endInterim(core: Core, role: LeaderRole): void {
  if (role.transfer !== undefined || !isInterim(core, role)) return;
  const successor = bestSuccessor(core, role)!;
  const { applyDelay, match } = role.progress.get(successor)!;
  // Fall back on the match index while the successor has reported no applied index.
  const { applied = match } = applyDelay;
  if (applied >= role.termStart) startTransfer(core, successor);
}
