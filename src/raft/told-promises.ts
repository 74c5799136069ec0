/**
 * Keeps leases safe while the membership sets no election timeout, as at cluster levels 1 and 2.
 * Nodes may then have different timeouts, so each announces its promise: how long it withholds its
 * vote after it last heard from a leader.
 */
import type { RaftOptions } from './contract.ts';
import type { Membership } from './types.ts';

/** The part of `Core` that this module reads. */
interface Voter {
  readonly options: RaftOptions;
  readonly membership: Membership;
  readonly tickCount: number;
}

/**
 * Returns the shortest promise that any voter has announced, in ticks. The lease assumes it for all
 * voters, since any of them may restart with that setting and forget its own longer promise.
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
 * Whether a restarted node must still withhold its vote. It does not know its election timeout from
 * before the restart, so it waits as long as the longest promise that a peer has announced.
 */
export function isBoundByFormerSettings({ options, membership, tickCount }: Voter): boolean {
  if (options.isRestarted !== true || membership.electionTimeoutMs !== undefined) return false;
  return tickCount < (options.announcedPromises?.longestTicks ?? 0);
}
