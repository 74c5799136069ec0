/** Online membership changes by joint consensus (section 6). */
import type { Core } from './core.ts';
import { appendMembership } from './leader-log.ts';
import {
  finalStep,
  firstStep,
  hasStore,
  isJoint,
  isVoter,
  isWellFormed,
  memberOf,
  raisesVersions,
  sameMembers,
  sameMembership,
} from './membership.ts';
import { termHasCommitted } from './reads.ts';
import type { LeaderRole } from './roles.ts';
import type { Membership, MembershipResult, MembershipTarget, NodeId } from './types.ts';

type Rejection = Extract<MembershipResult, { type: 'refused' }>['reason'];

export function changeMembership(
  core: Core,
  target: MembershipTarget,
  time: number,
  isUrgent: boolean,
): MembershipResult {
  const { role } = core;
  if (role.type !== 'leader' || role.retiring) return { type: 'refused', reason: 'notLeader' };
  const reason = rejectionOf(core, role, target, isUrgent);
  if (reason !== undefined) return { type: 'refused', reason };
  const step = firstStep(core.membership, target);
  if (sameMembership(step, core.membership)) return { type: 'refused', reason: 'unchanged' };
  const index = appendMembership(core, role, step, time);
  return { type: 'appended', index, term: core.term };
}

function rejectionOf(
  core: Core,
  role: LeaderRole,
  target: MembershipTarget,
  isUrgent: boolean,
): Rejection | undefined {
  const { membership } = core;
  if (role.transfer !== undefined) return 'transferring';
  if (isVersionChangeOnly(membership, target))
    return isUnsettled(core) ? 'changeInProgress' : undefined;
  if (changeInProgress(core, role)) return 'changeInProgress';
  if (target.voters.length === 0) return 'noVoters';
  if (!isWellFormed(target) || replacesVotersDisk(membership, target)) return 'invalid';
  for (const id of target.voters) {
    if (membership.voters.includes(id)) continue;
    // A voter with an unknown store id would count towards the quorum size, but could never vote.
    if (target.members[id]!.storeId === '') return 'invalid';
    if (!hasCaughtUp(core, role, id, isUrgent)) return 'notCaughtUp';
  }
  return undefined;
}

/**
 * Whether a new membership change must wait: until the previous change and an entry of this term
 * are committed. Otherwise two leaders could use memberships whose majorities do not overlap
 * (Ongaro 2015).
 */
function changeInProgress(core: Core, role: LeaderRole): boolean {
  return isUnsettled(core) || !termHasCommitted(core, role);
}

function isUnsettled(core: Core): boolean {
  return isJoint(core.membership) || core.memberships.index > core.commitIndex;
}

/**
 * Whether the target raises the cluster level or the state machine's version, and changes no
 * member. All quorums stay the same, so such a change need not wait for an entry of this term to
 * commit, and may be the first entry after an election.
 */
function isVersionChangeOnly(current: Membership, target: MembershipTarget): boolean {
  return !isJoint(current) && raisesVersions(current, target) && sameMembers(current, target);
}

/**
 * Whether the target changes a voter's store id. A voter that lost its disk has forgotten its
 * votes, so it must leave or become a learner before its new store is accepted.
 */
function replacesVotersDisk(membership: Membership, target: MembershipTarget): boolean {
  return membership.voters.some((id) => {
    const known = memberOf(membership, id)!.storeId;
    const wanted = Object.hasOwn(target.members, id) ? target.members[id]!.storeId : known;
    return known !== '' && wanted !== known;
  });
}

/**
 * Whether a learner is responsive and holds every entry that was committed one heartbeat ago
 * (thesis 4.2.1). It must also hold the membership entry with its store id: a node votes only if
 * its own log has that entry (`Core.mayVote`), so it would count as a voter, but could not vote.
 * @param isUrgent whether it may lag, which only delays commits
 */
function hasCaughtUp(core: Core, role: LeaderRole, id: NodeId, isUrgent = false): boolean {
  const progress = role.progress.get(id);
  return (
    progress !== undefined &&
    core.membership.learners.includes(id) &&
    hasStore(memberOf(core.membership, id)!) &&
    progress.state.type === 'replicate' &&
    core.responds(progress) &&
    (isUrgent || progress.match >= role.catchUpMark) &&
    progress.match >= role.termStart &&
    progress.match >= core.memberships.index
  );
}

/**
 * Takes the next step of a membership change once the previous step is committed, whichever leader
 * began it. A leader that the change removes leads until the end. For example, a leads and removes
 * itself:
 *
 *     5: a,b,c           before the change
 *     6: a,b,c and b,c   needs a majority of each set, so both b and c
 *     7: b,c             needs b and c; a replicates it, but does not count
 *
 * When entry 7 is committed, a sends the commit index to b and c, transfers leadership to one of
 * them, and steps down.
 */
export function advanceMembership(core: Core, role: LeaderRole): void {
  const { membership, memberships, log } = core;
  if (memberships.index > core.commitIndex || !termHasCommitted(core, role)) return;
  if (isJoint(membership)) appendMembership(core, role, finalStep(membership), log.lastTime);
  else if (!isVoter(membership, core.id)) role.retiring = true;
}

/** Makes voters of the learners in `promotable` that have caught up. */
export function promoteLearners(core: Core, role: LeaderRole): void {
  const { membership } = core;
  if (membership.promotable.length === 0) return;
  if (role.transfer !== undefined || role.retiring || changeInProgress(core, role)) return;
  const ready = membership.promotable.filter((id) => {
    return memberOf(membership, id)!.standsDown !== true && hasCaughtUp(core, role, id);
  });
  if (ready.length === 0) return;
  const step = firstStep(membership, {
    voters: [...membership.voters, ...ready],
    learners: membership.learners.filter((id) => !ready.includes(id)),
    promotable: membership.promotable.filter((id) => !ready.includes(id)),
    members: membership.members,
  });
  appendMembership(core, role, step, core.log.lastTime);
}
