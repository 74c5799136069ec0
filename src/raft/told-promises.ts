/**
 * What leases rest on while the membership names no election timeout, as at the first two levels.
 * Nodes may then have different ones, so each tells for how long it refuses its vote.
 */
import type { RaftOptions } from './contract.ts';
import type { Membership } from './types.ts';

/** Fits `Core`. */
interface Voter {
  readonly options: RaftOptions;
  readonly membership: Membership;
  readonly tickCount: number;
}

/**
 * The shortest promise of any voter counts for all, because any of them may be restarted with that
 * setting, and does not know its former one then.
 */
export function shortestPromise({ options, membership }: Voter): number {
  const { electionTicks, announcedPromises } = options;
  let shortest = electionTicks;
  for (const voters of [membership.voters, membership.outgoing]) {
    for (const id of voters)
      shortest = Math.min(shortest, announcedPromises?.ticksOf(id) ?? shortest);
  }
  return shortest;
}

/**
 * Before its restart this node may have promised as much as any other node does, under other
 * settings.
 */
export function isBoundByFormerSettings({ options, membership, tickCount }: Voter): boolean {
  if (options.isRestarted !== true || membership.electionTimeoutMs !== undefined) return false;
  return tickCount < (options.announcedPromises?.longestTicks ?? 0);
}
