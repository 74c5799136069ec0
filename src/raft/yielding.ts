/**
 * A node whose state machine lags yields: it postpones its campaign so that another node can lead.
 * If elected, it could serve no call until it had applied its log, which may take much longer than
 * another election.
 */
import { ApplyDelay } from './apply-delay.ts';
import type { Core } from './core.ts';
import { logIndex } from './entry.ts';
import type { LogIndex, PreVoteRequest } from './types.ts';

/**
 * A lagging node stops postponing its campaign this many election timeouts after it last heard from
 * a leader. Every up-to-date node has campaigned at least once by then.
 */
const YIELDING_TIMEOUTS = 3;
/**
 * The ticks until a lagging node campaigns after all, once it learns that its log may be the only
 * one that can win: see `noteIfNeeded`.
 */
const NEEDED_TICKS = 3;
/**
 * For how many election timeouts a follower counts as behind while it has not learned the leader's
 * commit index. If the follower lacks entries, an append brings that index within this time. If no
 * append comes, the follower only missed some heartbeats while nothing was written.
 */
const COMMIT_WAIT_TIMEOUTS = 3;

/** Samples the lag of the state machine. Must be called on every tick. */
export function noteApplied(core: Core): void {
  const { commitIndex, heardCommit, log } = core;
  // After a restart it is unknown which recovered entries are committed, so assume all are.
  const committed = logIndex(Math.max(commitIndex, heardCommit, log.inheritedIndex));
  core.applyDelay.note(core.machineIndex, committed, core.tickCount);
}

/** Records the commit index of an append from the leader. */
export function noteCommit(core: Core, commit: LogIndex): void {
  const { role, machineIndex } = core;
  if (commit > core.heardCommit) core.heardCommit = commit;
  if (role.type !== 'follower' || role.ticksWithoutCommit === Infinity) return;
  role.ticksWithoutCommit = Infinity;
  // This leader's first append shows entries that are not applied here. The lag measured so far
  // used a stale commit index, so count as lagging until it is measured again.
  if (machineIndex !== undefined && machineIndex < commit) core.applyDelay = new ApplyDelay();
}

/**
 * Restarts the wait for the leader's commit index while a snapshot or a long message arrives, since
 * the append with that index is queued behind it.
 */
export function waitForCommit({ role }: Core): void {
  if (role.type === 'follower' && role.ticksWithoutCommit < Infinity) role.ticksWithoutCommit = 0;
}

/** Whether a state machine lacks entries that were committed an election timeout ago. */
export function isLate(core: Core, delay: ApplyDelay): boolean {
  return delay.ticks(core.tickCount) > core.responseTicks;
}

/**
 * Whether this node's state machine lags by more than an election timeout. A leader that has
 * applied an entry of its own term is exempt: a slow command delays the other nodes as well.
 */
export function isBehind(core: Core): boolean {
  const { machineIndex, role } = core;
  if (machineIndex === undefined) return false;
  if (role.type === 'leader' && machineIndex >= role.termStart) return false;
  return isLate(core, core.applyDelay);
}

/** Whether this node would serve calls later than an up-to-date one: see `Raft.isBehind`. */
export function lacksEntries(core: Core): boolean {
  const { role, options } = core;
  if (role.type !== 'follower' || role.leader === undefined) return isBehind(core);
  return role.ticksWithoutCommit < COMMIT_WAIT_TIMEOUTS * options.electionTicks || isBehind(core);
}

function hadRecentLeader({ sinceLeader, options }: Core): boolean {
  return sinceLeader < YIELDING_TIMEOUTS * options.electionTicks;
}

/**
 * Whether this node postpones its campaign because its state machine lags. False until it has heard
 * from a leader: after a restart of the whole cluster all nodes lag, and none should wait.
 */
export function yields(core: Core): boolean {
  return core.hasFollowed && !core.isNeeded && hadRecentLeader(core) && isBehind(core);
}

/**
 * Whether this node rejects a pre-vote because the sender's state machine lags, while its own does
 * not and it can campaign itself.
 */
export function outranksLaggingCandidate(core: Core, { behind }: PreVoteRequest): boolean {
  return behind === true && !isBehind(core) && core.mayCampaign && hadRecentLeader(core);
}

/**
 * Called when a node with a less up-to-date log requests a pre-vote. This node may be the only one
 * that can be elected, so it stops yielding. For example, leader a has died, b has applied its log,
 * and c is still applying:
 *
 *     b   1 2 3 4     campaigns, and c has to reject it
 *     c   1 2 3 4 5   campaigns now, replicates entry 5 to b, and transfers leadership to b
 */
export function noteIfNeeded(core: Core): void {
  if (!yields(core)) return;
  core.isNeeded = true;
  core.electionTimeout = Math.min(core.electionTimeout, core.electionElapsed + NEEDED_TICKS);
}
