/** Derives `RaftStatus` and other read-only views from the core. */
import type { Core } from './core.ts';
import { NO_INDEX } from './entry.ts';
import type { LogIndex, NodeId } from './types.ts';
import type { FollowerStatus, RaftStatus } from './contract.ts';
import { bestSuccessor } from './transfer.ts';
import { isLate } from './yielding.ts';

function progressOf(core: Core): Record<NodeId, FollowerStatus> {
  const { role, membership } = core;
  if (role.type !== 'leader') return {};
  const entries = [...role.progress].map(([id, progress]): [NodeId, FollowerStatus] => [
    id,
    {
      state: progress.state.type,
      match: progress.match,
      next: progress.next,
      inflightMessages: progress.inflight.messages,
      inflightBytes: progress.inflight.bytes,
      recentlyActive: core.responds(progress),
      learner: membership.learners.includes(id),
    },
  ]);
  return Object.fromEntries(entries);
}

/** Returns the index of the newest durable snapshot, or 0 without one. */
export function snapshotIndexOf({ snapshot }: Core): LogIndex {
  return snapshot?.index ?? NO_INDEX;
}

/** Returns the target of the leadership transfer in progress, if any. */
export function transferTargetOf({ role }: Core): NodeId | undefined {
  return role.type === 'leader' ? role.transfer?.to : undefined;
}

/** On a leader, returns the best target for a leadership transfer: see `Raft.successor`. */
export function successorOf(core: Core): NodeId | undefined {
  return core.role.type === 'leader' ? bestSuccessor(core, core.role) : undefined;
}

/**
 * Whether a follower's state machine lags by more than an election timeout: see
 * `Raft.isFollowerBehind`.
 */
export function isFollowerBehind(core: Core, id: NodeId): boolean {
  const progress = core.role.type === 'leader' ? core.role.progress.get(id) : undefined;
  return progress !== undefined && isLate(core, progress.applyDelay);
}

export function statusOf(core: Core): RaftStatus {
  const { role, log, memberships } = core;
  return {
    id: core.id,
    role: role.type,
    term: core.term,
    votedFor: core.votedFor,
    leader: core.leader,
    membership: core.membership,
    membershipIndex: memberships.index,
    commitIndex: core.commitIndex,
    appliedIndex: core.appliedIndex,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    lastTime: log.lastTime,
    firstIndex: log.firstIndex,
    persistedIndex: log.persistedIndex,
    snapshotIndex: snapshotIndexOf(core),
    uncommittedBytes: role.type === 'leader' ? role.uncommittedBytes : 0,
    transferTo: transferTargetOf(core),
    progress: progressOf(core),
  };
}
