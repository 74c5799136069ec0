/** Leader election: requests and grants pre-votes and votes (section 5.2, thesis 9.6 and 4.2.3). */
import { unreachable } from '../base/index.ts';
import type { Core } from './core.ts';
import { startLeading } from './leading.ts';
import { voteOutcome } from './quorum.ts';
import type { CandidateRole, PreCandidateRole } from './roles.ts';
import { becomeCandidate, becomeFollower, becomePreCandidate } from './transitions.ts';
import { isBehind, outranksLaggingCandidate, noteIfNeeded, yields } from './yielding.ts';
import type {
  NodeId,
  PreVoteRequest,
  PreVoteResponse,
  Term,
  TimeoutNowRequest,
  VoteRequest,
  VoteResponse,
} from './types.ts';

/** Returns the voters other than this node, outgoing voters included, without duplicates. */
function otherVoters(core: Core): NodeId[] {
  const { voters, outgoing } = core.membership;
  return [...new Set([...voters, ...outgoing])].filter((id) => id !== core.id);
}

/** Becomes a pre-candidate and requests pre-votes, after the election timeout has expired. */
export function startPreVote(core: Core): void {
  const role = becomePreCandidate(core);
  const term = (core.term + 1) as Term;
  const { lastIndex, lastTerm } = core.log;
  const behind = isBehind(core);
  for (const to of otherVoters(core)) {
    core.out.sendNow.push({
      type: 'preVoteRequest',
      from: core.id,
      to,
      term,
      lastIndex,
      lastTerm,
      ...(behind && { behind }),
    });
  }
  countPreVote(core, role, core.id, true);
}

function countPreVote(core: Core, role: PreCandidateRole, from: NodeId, granted: boolean): void {
  countBallot(core, role, from, granted, () => startElection(core, false));
}

function countBallot(
  core: Core,
  role: PreCandidateRole | CandidateRole,
  from: NodeId,
  granted: boolean,
  win: () => void,
): void {
  (granted ? role.votes.granted : role.votes.rejected).add(from);
  const { voters, outgoing } = core.membership;
  const outcome = voteOutcome(voters, outgoing, role.votes);
  switch (outcome) {
    case 'won':
      win();
      return;
    case 'lost':
      becomeFollower(core, core.term, undefined);
      return;
    case 'pending':
      return;
    default:
      unreachable(outcome);
  }
}

/**
 * Becomes a candidate and requests votes. `transfer` is true if the leader has sent this node a
 * `timeoutNowRequest`.
 */
function startElection(core: Core, transfer: boolean): void {
  becomeCandidate(core);
  const { lastIndex, lastTerm } = core.log;
  for (const to of otherVoters(core)) {
    // The vote request is sent once the new term and vote are durable, since they must survive a
    // crash.
    core.out.sendAfterPersist.push({
      type: 'voteRequest',
      from: core.id,
      to,
      term: core.term,
      lastIndex,
      lastTerm,
      transfer,
    });
  }
}

function countVote(core: Core, role: CandidateRole, from: NodeId, granted: boolean): void {
  countBallot(core, role, from, granted, () => startLeading(core));
}

/** Counts a candidate's vote for itself, once its term and vote are durable. */
export function voteBecameDurable(core: Core, term: Term, votedFor: NodeId | undefined): void {
  const { role } = core;
  if (role.type !== 'candidate' || term !== core.term || votedFor !== core.id) return;
  countVote(core, role, core.id, true);
}

export function handlePreVoteRequest(core: Core, message: PreVoteRequest): void {
  const mayGrant = message.term > core.term && !core.hasLiveLeader && core.mayVote;
  const isUpToDate = core.isUpToDate(message.lastTerm, message.lastIndex);
  if (mayGrant && !isUpToDate) noteIfNeeded(core);
  respondToPreVote(core, message, mayGrant && isUpToDate && !hasPriorityOver(core, message));
}

/**
 * Whether this node rejects a pre-vote from a sender with an equal log, in order to lead itself.
 * When two such nodes request pre-votes from each other at once, granting both would split the
 * vote. So the node with the lower id gets the grant, unless its state machine lags and the other
 * node's does not.
 */
function hasPriorityOver(core: Core, message: PreVoteRequest): boolean {
  const { log, role } = core;
  if (message.lastTerm !== log.lastTerm || message.lastIndex !== log.lastIndex) return false;
  if (outranksLaggingCandidate(core, message)) return true;
  const isOutranked = isBehind(core) && message.behind !== true;
  return role.type === 'preCandidate' && !isOutranked && core.id < message.from;
}

/** Rejects a pre-vote. The response has this node's term, so that a stale sender learns it. */
export function rejectPreVote(core: Core, message: PreVoteRequest): void {
  respondToPreVote(core, message, false);
}

function respondToPreVote(core: Core, message: PreVoteRequest, granted: boolean): void {
  const term = granted ? message.term : core.term;
  core.out.sendNow.push({
    type: 'preVoteResponse',
    from: core.id,
    to: message.from,
    term,
    granted,
  });
}

export function handlePreVoteResponse(
  core: Core,
  role: PreCandidateRole,
  message: PreVoteResponse,
): void {
  // A grant carries the term that it was given for. Ignore a grant for an earlier attempt.
  if (message.granted && message.term !== core.term + 1) return;
  countPreVote(core, role, message.from, message.granted);
}

/**
 * Grants or rejects a vote. The request's term equals this node's: `receive` has already adopted a
 * higher term.
 */
export function handleVoteRequest(core: Core, message: VoteRequest): void {
  const free = core.votedFor === undefined && core.leader === undefined;
  const granted =
    (free || core.votedFor === message.from) &&
    (message.transfer || !core.hasLiveLeader) &&
    core.mayVote &&
    core.isUpToDate(message.lastTerm, message.lastIndex);
  if (granted) {
    if (core.votedFor === undefined) core.voteFor(message.from);
    core.electionElapsed = 0;
  }
  respondToVote(core, message, granted);
}

export function rejectVote(core: Core, message: VoteRequest): void {
  respondToVote(core, message, false);
}

function respondToVote(core: Core, message: VoteRequest, granted: boolean): void {
  // The response is sent once the vote is durable, so that a crash cannot lead to a second vote.
  core.out.sendAfterPersist.push({
    type: 'voteResponse',
    from: core.id,
    to: message.from,
    term: core.term,
    granted,
  });
}

export function handleVoteResponse(core: Core, role: CandidateRole, message: VoteResponse): void {
  countVote(core, role, message.from, message.granted);
}

/** Takes over leadership at the leader's request (thesis 3.10), without pre-vote or timeout. */
export function handleTimeoutNow(core: Core, message: TimeoutNowRequest): void {
  const { role } = core;
  if (role.type !== 'follower' || role.leader !== message.from || !core.mayCampaign) return;
  // Decline the transfer if this node's state machine lags, and the leader chose this node without
  // knowing that.
  if (message.informed !== true && yields(core)) return;
  role.campaignWhenDurable = true;
  campaignIfDurable(core);
}

/**
 * Starts the election that a leadership transfer requested, once the whole log is durable. Voters
 * elect a candidate for its log, so a crash must not shorten that log.
 */
export function campaignIfDurable(core: Core): void {
  const { role, log } = core;
  if (role.type !== 'follower' || !role.campaignWhenDurable) return;
  if (log.persistedIndex < log.lastIndex) return;
  role.campaignWhenDurable = false;
  if (core.mayCampaign) startElection(core, true);
}

/**
 * Makes a leader campaign for the next term if a failed transfer has ended its lease. The target
 * may still get the `timeoutNowRequest`, so only a new term can have a lease again.
 */
export function renewTerm(core: Core): void {
  const { role, log } = core;
  if (role.type !== 'leader' || !role.leaseVoid || role.transfer !== undefined) return;
  if (role.retiring || !core.mayCampaign || log.persistedIndex < log.lastIndex) return;
  becomeFollower(core, core.term, undefined);
  startElection(core, true);
}
