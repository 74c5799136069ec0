/**
 * Quorum arithmetic.
 *
 * In joint consensus a decision needs a majority of each set separately, never of their union
 * (paper section 6). Outside joint consensus, `outgoing` is empty and ignored.
 */
import type { NodeId } from './types.ts';

/** The smallest number of voters such that any two groups of that size overlap. */
export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the largest value that a majority of `voters` has reached, such as the highest index
 * stored on a majority. Returns Infinity without voters.
 */
function majorityValue(voters: readonly NodeId[], valueOf: (id: NodeId) => number): number {
  if (voters.length === 0) return Infinity;
  const descending: number[] = [];
  for (const id of voters) {
    const value = valueOf(id);
    let at = descending.push(value) - 1;
    for (; at > 0 && descending[at - 1]! < value; at--) descending[at] = descending[at - 1]!;
    descending[at] = value;
  }
  return descending[majority(voters.length) - 1]!;
}

/**
 * Returns the largest value that both a majority of `voters` and a majority of `outgoing` have
 * reached. Returns Infinity if both lists are empty.
 */
export function quorumValue(
  voters: readonly NodeId[],
  outgoing: readonly NodeId[],
  valueOf: (id: NodeId) => number,
): number {
  return Math.min(majorityValue(voters, valueOf), majorityValue(outgoing, valueOf));
}

export type VoteOutcome = 'won' | 'lost' | 'pending';

/** The votes received in an election, one for each voter. */
export interface VoteTally {
  readonly granted: Set<NodeId>;
  readonly rejected: Set<NodeId>;
}

export function newTally(): VoteTally {
  return { granted: new Set(), rejected: new Set() };
}

function majorityOutcome(voters: readonly NodeId[], votes: VoteTally): VoteOutcome {
  const needed = majority(voters.length);
  let granted = 0;
  let open = 0;
  for (const id of voters) {
    if (votes.granted.has(id)) granted++;
    else if (!votes.rejected.has(id)) open++;
  }
  if (granted >= needed) return 'won';
  return granted + open >= needed ? 'pending' : 'lost';
}

/** Returns whether an election is won, lost or still pending. Without voters it is lost. */
export function voteOutcome(
  voters: readonly NodeId[],
  outgoing: readonly NodeId[],
  votes: VoteTally,
): VoteOutcome {
  const incoming = majorityOutcome(voters, votes);
  if (outgoing.length === 0 || incoming === 'lost') return incoming;
  const leaving = majorityOutcome(outgoing, votes);
  return leaving === 'won' ? incoming : leaving;
}
