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
 * Limits memory while the leader is heard but sends no responses. New reads are refused and old
 * ones kept, so that a late response always finds its read.
 */
const MAX_FORWARDED_READS = 4096;

/** A read that a caller of this node needs. */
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
 * An entry of this term is committed, so the commit index includes everything that earlier leaders
 * committed.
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

/** Answers a request that this node cannot serve. */
export function rejectForwardedRead(core: Core, message: ReadIndexRequest): void {
  completeRead(core, { from: message.from, context: message.context }, undefined);
}

function completeRead(core: Core, read: ReadOrigin, index: LogIndex | undefined): void {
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

/** After the first commit of the term, the reads that waited for it continue. */
export function releaseEarlyReads(role: LeaderRole): void {
  if (role.reads.early.length === 0) return;
  role.reads.fresh.push(...role.reads.early);
  role.reads.early = [];
}

/** All waiting reads share one round, which begins after the last of them came. */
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
 * The followers that are asked about the reads of a new round: as few as a majority needs, and the
 * quickest. Undefined if all have to be asked, because the voters change or too few have answered
 * lately.
 */
export function askedFirst(core: Core, role: LeaderRole): readonly NodeId[] | undefined {
  const { voters, outgoing } = core.membership;
  if (outgoing.length > 0) return undefined;
  const needed = majority(voters.length) - (voters.includes(core.id) ? 1 : 0);
  const quickest = role.responseOrder.quickest().filter((id) => voters.includes(id));
  return quickest.length < needed ? undefined : quickest.slice(0, needed);
}

/**
 * Answers the reads whose round a majority has replied to. This leader counts as having replied.
 */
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

/** A reply of this term shows that the follower is alive, and which rounds it has seen. */
export function noteReply(core: Core, role: LeaderRole, progress: Progress, round: number): void {
  progress.lastReplyTick = core.tickCount;
  if (round <= progress.ackedRound || round > role.rounds.round) return;
  progress.ackedRound = round;
  progress.ackedRoundTick = role.rounds.tickOf(round);
  confirmReads(core, role);
}

/** Leadership is lost, so the waiting reads can no longer be confirmed. */
export function rejectLeaderReads(core: Core, role: LeaderRole): void {
  const { early, fresh, batches } = role.reads;
  for (const batch of batches) for (const read of batch.reads) completeRead(core, read, undefined);
  for (const read of fresh) completeRead(core, read, undefined);
  for (const read of early) completeRead(core, read, undefined);
}

/** The leader that these reads were sent to no longer leads. */
export function rejectForwardedReads(core: Core, role: FollowerRole): void {
  for (const context of role.forwardedReads.keys()) {
    core.out.reads.push({ type: 'refused', context });
  }
  role.forwardedReads.clear();
}

/**
 * Requests and responses can be lost, so a request is repeated after an election timeout. It keeps
 * its context, and a late response to the first copy counts. Only the newest is repeated, since its
 * response serves all reads.
 */
export function repeatForwardedRead(core: Core, role: FollowerRole): void {
  const { leader, forwardedReads } = role;
  if (leader === undefined || forwardedReads.size === 0) return;
  const [context, sentTick] = [...forwardedReads].at(-1)!;
  if (core.tickCount - sentTick < core.options.electionTicks) return;
  forwardRead(core, role, leader, context);
}

/**
 * A response is valid however late it arrives. The leader took its commit index, and had a majority
 * confirm its leadership, after it received the request, and so after the read began. The index
 * therefore covers every write that was acknowledged before the read. The same holds for all reads
 * that began earlier, so the response serves them too.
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
 * A follower that answers a round refuses its vote for an election timeout. So no other leader can
 * have been elected while a majority has answered a round that was sent less than an election
 * timeout ago. The time counts from the sending, less a margin.
 */
export function leaseReadIndex(core: Core): LogIndex | undefined {
  const { role } = core;
  if (role.type !== 'leader' || role.transfer !== undefined || role.leaseVoid) return undefined;
  if (!termHasCommitted(core, role)) return undefined;
  const { voters, outgoing } = core.membership;
  const sentTick = quorumValue(voters, outgoing, (id) =>
    id === core.id ? core.tickCount : promisedTick(core, role, id),
  );
  const leaseTicks = leastPromise(core) - core.options.leaseMarginTicks;
  return core.tickCount - sentTick < leaseTicks ? core.commitIndex : undefined;
}

/**
 * The tick from which on this follower refuses its vote for an election timeout. It follows the
 * timeout of the last membership in its own log. So its answers count only while that is known to
 * be this leader's, on its disk: with another one it could vote earlier, or after a restart.
 */
function promisedTick({ memberships }: Core, role: LeaderRole, id: NodeId): number {
  const progress = role.progress.get(id);
  if (progress === undefined) return -Infinity;
  // From the first entry of this term on, the follower has no entries of other leaders.
  const knows = progress.match >= role.termStart && progress.match >= memberships.index;
  return knows ? progress.ackedRoundTick : -Infinity;
}

/** The first tick after a message may come at once, so it does not count. */
function leastPromise(core: Core): number {
  const { electionTimeoutMs } = core.membership;
  return electionTimeoutMs === undefined ? shortestPromise(core) : core.options.electionTicks - 1;
}
