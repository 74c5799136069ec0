/** The leader's life cycle: becoming leader, handling ticks, and stepping down. */
import { invariant } from '../base/index.ts';
import { ResponseOrder } from './answer-order.ts';
import { advanceCommit } from './commit.ts';
import type { Core } from './core.ts';
import { NO_BYTES, logIndex } from './entry.ts';
import { appendOwn, newProgress } from './leader-log.ts';
import { promoteLearners } from './membership-changes.ts';
import type { Progress } from './progress.ts';
import { quorumValue } from './quorum.ts';
import { RoundClock } from './round-clock.ts';
import type { LeaderRole } from './roles.ts';
import { bestSuccessor, endInterim, expireTransfer, sendTimeoutNow } from './transfer.ts';
import { becomeFollower } from './transitions.ts';
import type { NodeId } from './types.ts';

/** The cap on the backoff for resending a snapshot chunk, in election timeouts. */
const MAX_RESEND_BACKOFF = 8;

/** Becomes leader, and appends the no-op that lets entries of earlier terms commit (section 8). */
export function startLeading(core: Core): void {
  invariant(core.role.type === 'candidate', 'only a candidate is elected', core.role.type);
  const progress = new Map<NodeId, Progress>();
  for (const id of Object.keys(core.membership.members) as NodeId[]) {
    if (id !== core.id) progress.set(id, newProgress(core));
  }
  const termStart = logIndex(core.log.lastIndex + 1);
  const role: LeaderRole = {
    type: 'leader',
    termStart,
    progress,
    rounds: new RoundClock(core.options.electionTicks),
    responseOrder: new ResponseOrder(),
    announceRoundTo: 'nobody',
    lastHeartbeatTick: core.tickCount,
    replicationDue: true,
    uncommittedBytes: 0,
    reads: { early: [], fresh: [], batches: [] },
    transfer: undefined,
    leaseVoid: false,
    catchUpMark: termStart,
    retiring: false,
  };
  core.role = role;
  core.sinceLeader = core.options.electionTicks;
  role.rounds.begin(core.tickCount);
  // Start the term at a cluster time after all earlier entries, so that entries of different terms
  // never share a time.
  const time = Math.max(core.reachedTime, core.log.lastTime + 1, core.options.openingTime?.() ?? 0);
  appendOwn(core, role, 'noop', core.options.openingNote?.(time) ?? NO_BYTES, time);
  core.announceRole();
  core.handover = undefined;
  advanceCommit(core, role);
}

/**
 * Returns the latest tick such that a quorum has been heard from in it or later. Both a response
 * and a partly received message count.
 */
function quorumContactTick(core: Core, role: LeaderRole): number {
  const { voters, outgoing } = core.membership;
  return quorumValue(voters, outgoing, (id) => {
    const progress = role.progress.get(id);
    if (progress !== undefined) return Math.max(progress.lastReplyTick, progress.lastPartTick);
    return id === core.id ? core.tickCount : -Infinity;
  });
}

/**
 * Check-quorum: whether a quorum has responded within an election timeout. Otherwise another leader
 * may have been elected (thesis 6.2).
 */
function hasQuorumContact(core: Core, role: LeaderRole): boolean {
  return core.tickCount - quorumContactTick(core, role) < core.responseTicks;
}

export function tickLeader(core: Core, role: LeaderRole): void {
  if (!hasQuorumContact(core, role)) {
    becomeFollower(core, core.term, undefined);
    return;
  }
  expireTransfer(core, role);
  for (const progress of role.progress.values()) tickSnapshot(core, role, progress);
  if (core.tickCount - role.lastHeartbeatTick < core.options.heartbeatTicks) return;
  role.lastHeartbeatTick = core.tickCount;
  role.rounds.begin(core.tickCount);
  role.announceRoundTo = 'all';
  promoteLearners(core, role);
  endInterim(core, role);
  role.catchUpMark = logIndex(Math.max(core.commitIndex, role.termStart));
}

/** Returns the ticks until the leader's next timed work: see `Raft.ticksUntilDue`. */
export function leaderTicksUntilDue(core: Core, role: LeaderRole): number {
  if (role.transfer !== undefined || role.retiring) return 1;
  for (const { state } of role.progress.values()) if (state.type === 'snapshot') return 1;
  const { heartbeatTicks } = core.options;
  const untilHeartbeat = role.lastHeartbeatTick + heartbeatTicks - core.tickCount;
  const untilContactLost = quorumContactTick(core, role) + core.responseTicks - core.tickCount;
  return Math.max(1, Math.min(untilHeartbeat, untilContactLost));
}

/**
 * Resends a snapshot chunk that was lost or could not be read. Each retry after a timeout doubles
 * the timeout, since the chunk may still be in transit on a slow link.
 */
function tickSnapshot(core: Core, role: LeaderRole, progress: Progress): void {
  const { state } = progress;
  if (state.type !== 'snapshot') return;
  const { heartbeatTicks } = core.options;
  const elapsed = core.tickCount - state.stepTick;
  const isLate = state.step === 'waiting' && elapsed >= state.backoff * core.responseTicks;
  if (!isLate && (state.step !== 'resting' || elapsed < heartbeatTicks)) return;
  if (isLate) state.backoff = Math.min(2 * state.backoff, MAX_RESEND_BACKOFF);
  state.step = 'idle';
  role.replicationDue = true;
}

/**
 * Steps down at once. Asks the best successor to campaign without waiting, if that follower is in
 * the state `replicate`.
 */
export function giveUpLeadership(core: Core, role: LeaderRole): void {
  const successor = bestSuccessor(core, role);
  const { state } = role.progress.get(successor!) ?? {};
  if (state?.type === 'replicate') sendTimeoutNow(core, role, successor!);
  becomeFollower(core, core.term, undefined);
}

/**
 * Whether a leader whose removal is committed should step down now. A busy successor may read the
 * `timeoutNowRequest` before the last entries, and then loses an election that takes seconds.
 */
export function mayRetire(core: Core, role: LeaderRole): boolean {
  if (core.snapshotUse.holdsLeadership) return false;
  const successor = core.slackTicks > 0 ? bestSuccessor(core, role) : undefined;
  return successor === undefined || role.progress.get(successor)!.match === core.log.lastIndex;
}
