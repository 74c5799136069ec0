/**
 * Linearizable reads without writing to the log (ReadIndex, section 8 and thesis 6.4), and lease
 * reads (thesis 6.4.1).
 */
import type { Core } from './core.ts';
import type { Progress } from './progress.ts';
import { majority, quorumValue } from './quorum.ts';
import type { FollowerRole, LeaderRole, ReadOrigin } from './roles.ts';
import { shortestPromise } from './told-promises.ts';
import type { LogIndex, NodeId, ReadIndexRequest, ReadIndexResponse } from './types.ts';

/**
 * The limit on a follower's pending forwarded reads. It bounds memory while the leader is alive but
 * does not respond to them. At the limit, new reads are rejected and old ones kept, so that a late
 * response always finds its read.
 */
const MAX_FORWARDED_READS = 4096;

/** Starts a read for a local caller. A follower forwards it to the leader. */
export function requestRead(core: Core, context: number): void {
  const { role } = core;
  switch (role.type) {
    case 'leader':
      acceptRead(core, role, { from: undefined, context });
      return;
    case 'follower':
      if (role.leader === undefined || role.forwardedReads.size >= MAX_FORWARDED_READS) break;
      forwardRead(core, role, role.leader, context);
      return;
    case 'preCandidate':
    case 'candidate':
      break;
  }
  core.out.reads.push({ type: 'refused', context });
}

function forwardRead(core: Core, role: FollowerRole, leader: NodeId, context: number): void {
  role.forwardedReads.set(context, core.tickCount);
  core.out.sendNow.push({
    type: 'readIndexRequest',
    from: core.id,
    to: leader,
    term: core.term,
    context,
  });
}

/**
 * Whether an entry of this term is committed. Only then does the commit index cover everything that
 * earlier leaders committed.
 */
export function termHasCommitted(core: Core, role: LeaderRole): boolean {
  return core.commitIndex >= role.termStart;
}

function acceptRead(core: Core, role: LeaderRole, read: ReadOrigin): void {
  if (termHasCommitted(core, role)) role.reads.fresh.push(read);
  else role.reads.early.push(read);
}

export function acceptForwardedRead(core: Core, role: LeaderRole, message: ReadIndexRequest): void {
  acceptRead(core, role, { from: message.from, context: message.context });
}

/** Rejects a forwarded read that this node cannot serve. */
export function rejectForwardedRead(core: Core, message: ReadIndexRequest): void {
  completeRead(core, { from: message.from, context: message.context }, undefined);
}

/** Gives a read its index, or rejects it if `index` is undefined. */
export function completeRead(core: Core, read: ReadOrigin, index: LogIndex | undefined): void {
  const { context, from } = read;
  if (from !== undefined) {
    core.out.sendNow.push({
      type: 'readIndexResponse',
      from: core.id,
      to: from,
      term: core.term,
      context,
      index,
    });
  } else if (index === undefined) {
    core.out.reads.push({ type: 'refused', context });
  } else {
    core.out.reads.push({ type: 'ready', context, index });
  }
}

/** Resumes the reads that waited for the first commit of the term. */
export function releaseEarlyReads(role: LeaderRole): void {
  if (role.reads.early.length === 0) return;
  role.reads.fresh.push(...role.reads.early);
  role.reads.early = [];
}

/**
 * Whether a forwarded read needs no heartbeat round, because its sender and this leader are a
 * quorum. Both were in this term after the read had begun, so no later leader was elected before
 * it. `docs/internals/decisions/follower-reads.md` has the full argument.
 */
function confirmsItself(core: Core, { from }: ReadOrigin): boolean {
  if (from === undefined) return false;
  const { voters, outgoing } = core.membership;
  return quorumValue(voters, outgoing, (id) => (id === core.id || id === from ? 1 : 0)) === 1;
}

/** Removes and returns the pending reads that need no heartbeat round. */
export function takeConfirmedReads(core: Core, { reads }: LeaderRole): readonly ReadOrigin[] {
  const confirmed = reads.fresh.filter((read) => confirmsItself(core, read));
  if (confirmed.length > 0) reads.fresh = reads.fresh.filter((read) => !confirmsItself(core, read));
  return confirmed;
}

/**
 * Starts one heartbeat round for all pending reads. Only a round that starts after a read has
 * arrived can confirm leadership for that read.
 */
export function beginReadRound(core: Core, role: LeaderRole): void {
  const { reads } = role;
  if (reads.fresh.length > 0) {
    const round = role.rounds.begin(core.tickCount);
    if (role.announceRoundTo === 'nobody') role.announceRoundTo = 'majority';
    reads.batches.push({ round, index: core.commitIndex, reads: reads.fresh });
    reads.fresh = [];
  }
  confirmReads(core, role);
}

/**
 * Returns the followers that get the heartbeat of a read round first: the fastest ones, and just
 * enough for a quorum. Returns undefined if all must get it: during joint consensus, or if too few
 * have responded recently.
 */
export function preferredFollowers(core: Core, role: LeaderRole): readonly NodeId[] | undefined {
  const { voters, outgoing } = core.membership;
  if (outgoing.length > 0) return undefined;
  const needed = majority(voters.length) - (voters.includes(core.id) ? 1 : 0);
  const quickest = role.responseOrder.quickest().filter((id) => voters.includes(id));
  return quickest.length < needed ? undefined : quickest.slice(0, needed);
}

/** Completes the reads whose heartbeat round a quorum, counting the leader, has acknowledged. */
function confirmReads(core: Core, role: LeaderRole): void {
  const { batches } = role.reads;
  if (batches.length === 0) return;
  const { voters, outgoing } = core.membership;
  const confirmed = quorumValue(voters, outgoing, (id) =>
    id === core.id ? role.rounds.round : (role.progress.get(id)?.ackedRound ?? 0),
  );
  let done = 0;
  while (done < batches.length && batches[done]!.round <= confirmed) {
    const batch = batches[done++]!;
    for (const read of batch.reads) completeRead(core, read, batch.index);
  }
  if (done > 0) batches.splice(0, done);
}

/** Records a response of this term: the follower is alive, and has seen `round`. */
export function noteReply(core: Core, role: LeaderRole, progress: Progress, round: number): void {
  progress.lastReplyTick = core.tickCount;
  if (round <= progress.ackedRound || round > role.rounds.round) return;
  progress.ackedRound = round;
  progress.ackedRoundTick = role.rounds.tickOf(round);
  confirmReads(core, role);
}

/** Rejects all pending reads: after stepping down, this node cannot confirm them. */
export function rejectLeaderReads(core: Core, role: LeaderRole): void {
  const { early, fresh, batches } = role.reads;
  for (const batch of batches) for (const read of batch.reads) completeRead(core, read, undefined);
  for (const read of fresh) completeRead(core, read, undefined);
  for (const read of early) completeRead(core, read, undefined);
}

/** Rejects the forwarded reads, since this node no longer follows the leader that got them. */
export function rejectForwardedReads(core: Core, role: FollowerRole): void {
  for (const context of role.forwardedReads.keys()) {
    core.out.reads.push({ type: 'refused', context });
  }
  role.forwardedReads.clear();
}

/**
 * Resends the newest forwarded read after an election timeout, since the request or its response
 * may be lost. That response serves all earlier reads too. The read keeps its context, so a late
 * response to the first request still counts.
 */
export function repeatForwardedRead(core: Core, role: FollowerRole): void {
  const { leader, forwardedReads } = role;
  if (leader === undefined || forwardedReads.size === 0) return;
  const [context, sentTick] = [...forwardedReads].at(-1)!;
  if (core.tickCount - sentTick < core.responseTicks) return;
  forwardRead(core, role, leader, context);
}

/**
 * Completes a forwarded read, and all reads forwarded before it. The response is valid however late
 * it arrives: the leader took its commit index, and a majority was still in its term, after these
 * reads began. So the index covers every write that was acknowledged before them.
 */
export function handleReadIndexResponse(
  core: Core,
  role: FollowerRole,
  message: ReadIndexResponse,
): void {
  const { forwardedReads } = role;
  const { index } = message;
  if (message.from !== role.leader || !forwardedReads.has(message.context)) return;
  for (const context of forwardedReads.keys()) {
    forwardedReads.delete(context);
    core.out.reads.push(
      index === undefined ? { type: 'refused', context } : { type: 'ready', context, index },
    );
    if (context === message.context) return;
  }
}

/**
 * Returns the index at which a read can be served under the lease, or undefined without a lease.
 *
 * A follower that acknowledges a round withholds its vote for an election timeout. So no other
 * leader can have been elected while a quorum has acknowledged a round that was sent less than an
 * election timeout ago. The lease runs from the time of sending, and is shortened by a margin.
 */
export function leaseReadIndex(core: Core): LogIndex | undefined {
  const { role } = core;
  if (role.type !== 'leader' || role.transfer !== undefined || role.leaseVoid) return undefined;
  if (!termHasCommitted(core, role)) return undefined;
  const sentTick = leaseStartTick(core, role);
  const leaseTicks = minPromiseTicks(core) - core.options.leaseMarginTicks;
  return core.tickCount - sentTick < leaseTicks ? core.commitIndex : undefined;
}

/**
 * Returns the ticks in which no other node can be elected: Infinity for the only voter.
 * @param knownTicks what is left of an earlier result in this term. It still holds while followers
 * store a new membership, unless that shortens the election timeout.
 */
export function uncontestedTicks(core: Core, knownTicks: number): number {
  const { role } = core;
  if (role.type !== 'leader' || role.leaseVoid) return 0;
  if (core.isOnlyVoter) return Infinity;
  const leaseTicks = minPromiseTicks(core) - core.options.leaseMarginTicks;
  const leftTicks = leaseStartTick(core, role) + leaseTicks - core.tickCount;
  return Math.max(0, leftTicks, Math.min(knownTicks, leaseTicks));
}

function leaseStartTick(core: Core, role: LeaderRole): number {
  const { voters, outgoing } = core.membership;
  return quorumValue(voters, outgoing, (id) =>
    id === core.id ? core.tickCount : promiseStartTick(core, role, id),
  );
}

/**
 * Returns the tick from which this follower is known to withhold its vote for an election timeout,
 * or -Infinity. A follower takes that timeout from the last membership in its own log. So its
 * acknowledgements count only once the leader's membership is durable there: an older membership
 * could have a shorter timeout, and let it vote earlier, now or after a restart.
 */
function promiseStartTick({ memberships }: Core, role: LeaderRole, id: NodeId): number {
  const progress = role.progress.get(id);
  if (progress === undefined) return -Infinity;
  // Count the follower only if it has this leader's membership. A follower that matches through
  // `termStart` has no later entries from other leaders, so no other membership overrides it.
  const knows = progress.match >= role.termStart && progress.match >= memberships.index;
  return knows ? progress.ackedRoundTick : -Infinity;
}

/**
 * Returns the fewest ticks for which any voter withholds its vote. A voter's first tick may come
 * right after the leader's message, so that tick is not counted.
 */
function minPromiseTicks(core: Core): number {
  const { electionTimeoutMs } = core.membership;
  return electionTimeoutMs === undefined ? shortestPromise(core) : core.options.electionTicks - 1;
}
