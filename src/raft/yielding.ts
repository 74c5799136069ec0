/**
 * A node that still applies its log leaves it to others to lead. As the leader it would answer
 * nobody before that is done, which may take much longer than another election.
 */
import { ApplyDelay } from './apply-delay.ts';
import type { Core } from './core.ts';
import { logIndex } from './entry.ts';
import type { LogIndex, PreVoteRequest } from './types.ts';

/**
 * So many election timeouts after the last leader was heard, nodes that still apply their logs are
 * candidates like all others. Each of the others has campaigned at least once by then.
 */
const YIELDING_TIMEOUTS = 3;
/** A node whose log is needed campaigns after so many ticks, unless another one is elected. */
const NEEDED_TICKS = 3;
/**
 * A leader tells a connected node within so many election timeouts how much is committed. It tells
 * nothing to a node that only missed some heartbeats while nothing was written.
 */
const COMMIT_WAIT_TIMEOUTS = 3;

/** To be called with each tick. */
export function noteApplied(core: Core): void {
  const { commitIndex, heardCommit, log } = core;
  // Nobody can tell which of the last entries in the store are committed.
  const committed = logIndex(Math.max(commitIndex, heardCommit, log.inheritedIndex));
  core.applyDelay.note(core.machineIndex, committed, core.tickCount);
}

/** The leader has told how much is committed. */
export function noteCommit(core: Core, commit: LogIndex): void {
  const { role, machineIndex } = core;
  if (commit > core.heardCommit) core.heardCommit = commit;
  if (role.type !== 'follower' || role.ticksWithoutCommit === Infinity) return;
  role.ticksWithoutCommit = Infinity;
  // While it heard no leader, this node could not know that it was behind.
  if (machineIndex !== undefined && machineIndex < commit) core.applyDelay = new ApplyDelay();
}

/** Part of a long message has come from the leader, which tells how much is committed later. */
export function waitForCommit({ role }: Core): void {
  if (role.type === 'follower' && role.ticksWithoutCommit < Infinity) role.ticksWithoutCommit = 0;
}

/** Whether a state machine lacks what was committed an election timeout ago. */
export function isLate(core: Core, delay: ApplyDelay): boolean {
  return delay.ticks(core.tickCount) > core.options.electionTicks;
}

/**
 * Whether this node still applies its log, and takes longer than an election would. A leader that
 * has answered calls in its term may be busy with a long command, as the others are then.
 */
export function isBehind(core: Core): boolean {
  const { machineIndex, role } = core;
  if (machineIndex === undefined) return false;
  if (role.type === 'leader' && machineIndex >= role.termStart) return false;
  return isLate(core, core.applyDelay);
}

/** Whether this node cannot answer calls as well as others: see `Raft.isBehind`. */
export function lacksEntries(core: Core): boolean {
  const { role, options } = core;
  if (role.type !== 'follower' || role.leader === undefined) return isBehind(core);
  return role.ticksWithoutCommit < COMMIT_WAIT_TIMEOUTS * options.electionTicks || isBehind(core);
}

function othersMayLead({ sinceLeader, options }: Core): boolean {
  return sinceLeader < YIELDING_TIMEOUTS * options.electionTicks;
}

/**
 * Whether this node does not campaign yet. After a restart of the whole cluster, no leader tells
 * what is committed. So all nodes are behind, and none yields.
 */
export function yields(core: Core): boolean {
  return core.hasFollowed && !core.isNeeded && othersMayLead(core) && isBehind(core);
}

/** Whether this node refuses its vote to one that is behind, since it can lead itself. */
export function leadsInstead(core: Core, { behind }: PreVoteRequest): boolean {
  return behind === true && !isBehind(core) && core.mayCampaign && othersMayLead(core);
}

/**
 * A node with a shorter log has asked for this node's vote. Perhaps only this one can be elected.
 * Here a led and died, b is up to date, and c still applies its log:
 *
 *     b   1 2 3 4     campaigns, and c has to refuse its vote
 *     c   1 2 3 4 5   campaigns now, brings entry 5 to b, and hands over to b
 */
export function noteIfNeeded(core: Core): void {
  if (!yields(core)) return;
  core.isNeeded = true;
  core.electionTimeout = Math.min(core.electionTimeout, core.electionElapsed + NEEDED_TICKS);
}
