/** What each role does when time passes. */
import type { Core } from './core.ts';
import { startPreVote } from './elections.ts';
import { leaderTicksUntilDue, tickLeader } from './leading.ts';
import { repeatForwardedRead } from './reads.ts';
import { isBoundByFormerSettings } from './told-promises.ts';
import { expireHandover } from './transfer.ts';
import { becomeFollower } from './transitions.ts';
import { noteApplied, yields } from './yielding.ts';

export function tick(core: Core): void {
  core.tickCount++;
  core.electionElapsed++;
  core.sinceLeader++;
  noteApplied(core);
  expireHandover(core);
  const { role } = core;
  switch (role.type) {
    case 'leader':
      tickLeader(core, role);
      return;
    case 'follower':
      role.ticksWithoutCommit++;
      repeatForwardedRead(core, role);
      break;
    case 'preCandidate':
    case 'candidate':
      break;
  }
  if (!isAlone(core)) {
    if (core.electionElapsed < core.electionTimeout || isBoundByFormerSettings(core)) return;
    if (core.electionElapsed < core.campaignTicks) return;
    if (yields(core)) {
      timeOutWithoutCampaign(core);
      return;
    }
  }
  if (core.mayCampaign) startPreVote(core);
  else timeOutWithoutCampaign(core);
}

/** Returns the ticks until a tick has an effect: see `Raft.ticksUntilDue`. */
export function ticksUntilDue(core: Core): number {
  const { role } = core;
  if (core.handover !== undefined) return 1;
  if (role.type === 'leader') return leaderTicksUntilDue(core, role);
  if (role.type === 'follower' && role.forwardedReads.size > 0) return 1;
  // The only voter may campaign before its election timeout: see `isAlone`.
  if (core.isOnlyVoter) return 1;
  return Math.max(1, core.electionTimeout - core.electionElapsed);
}

/**
 * Whether this node is the only voter and may campaign at once. The former leader that made it the
 * only voter may still serve lease reads. So the node first waits for an election timeout if it has
 * just heard from a leader, or if it has restarted and its last vote was not for itself.
 */
function isAlone(core: Core): boolean {
  const { id, role, mayCampaign } = core;
  if (!core.isOnlyVoter || !mayCampaign || role.type !== 'follower') return false;
  return core.hasLiveLeader ? !core.hasFollowed && core.votedFor === id : true;
}

/**
 * Handles the election timeout of a node that does not campaign, such as a learner. The node
 * forgets its leader: it may be partitioned or removed, and its clients must learn that it has no
 * leader.
 */
function timeOutWithoutCampaign(core: Core): void {
  core.resetElectionTimer();
  if (core.role.type === 'follower') becomeFollower(core, core.term, undefined);
}
