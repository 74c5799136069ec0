/** Role transitions, including the cleanup of the old role. */
import { invariant } from '../base/index.ts';
import type { Core } from './core.ts';
import { newTally } from './quorum.ts';
import { rejectForwardedReads, rejectLeaderReads } from './reads.ts';
import { followerRole, type CandidateRole, type PreCandidateRole } from './roles.ts';
import { leaveTransfer, settleHandover } from './transfer.ts';
import type { NodeId, Term } from './types.ts';

/**
 * Cleans up the current role: rejects its pending reads, and remembers a pending leadership
 * transfer. A caller that changes the term must change it before this call.
 */
function leaveRole(core: Core): void {
  const { role } = core;
  switch (role.type) {
    case 'follower':
      rejectForwardedReads(core, role);
      return;
    case 'leader':
      rejectLeaderReads(core, role);
      leaveTransfer(core, role);
      return;
    case 'preCandidate':
    case 'candidate':
      return;
  }
}

/**
 * Becomes a follower of `leader`, or of no node if it is undefined. The vote is cleared only if the
 * term changes.
 */
export function becomeFollower(core: Core, term: Term, leader: NodeId | undefined): void {
  invariant(term >= core.term, 'terms never fall', { term, current: core.term });
  const { role } = core;
  const sameTerm = term === core.term;
  if (sameTerm && role.type === 'follower' && role.leader === leader) return;
  if (sameTerm && leader !== undefined && core.leader !== undefined) {
    invariant(core.leader === leader, 'one leader a term (section 5.2)', {
      term,
      leader: core.leader,
      claimant: leader,
    });
  }
  if (!sameTerm) core.adoptTerm(term);
  leaveRole(core);
  core.role = followerRole(leader);
  core.resetElectionTimer();
  core.announceRole();
  settleHandover(core);
}

/** Starts the pre-vote phase (thesis 9.6). Neither term nor vote changes. */
export function becomePreCandidate(core: Core): PreCandidateRole {
  leaveRole(core);
  const role: PreCandidateRole = { type: 'preCandidate', votes: newTally() };
  core.role = role;
  core.resetElectionTimer();
  core.announceRole();
  return role;
}

/** Begins a term and votes for this node, in one durable write (section 5.2). */
export function becomeCandidate(core: Core): CandidateRole {
  core.adoptTerm((core.term + 1) as Term);
  core.voteFor(core.id);
  leaveRole(core);
  const role: CandidateRole = { type: 'candidate', votes: newTally() };
  core.role = role;
  core.resetElectionTimer();
  core.announceRole();
  return role;
}
