/** The next step that returns a node to its role in the initial membership. */

/** A node's state, according to the newest leader and the operating system. */
export interface MemberState {
  readonly isInitialMember: boolean;
  /** The node's role in the membership; undefined if it is not a member. */
  readonly role: string | undefined;
  readonly isRunning: boolean;
  /** Whether the node has applied everything up to the leader's snapshot. */
  readonly hasAll: boolean;
  /** Whether the node never lost its disk, or has recovered from that. */
  readonly isFound: boolean;
}

export type Step = 'start' | 'remove' | 'empty' | 'readmit' | 'promote' | 'wait';

/** Returns the next step that restores the node's initial role; undefined if none is needed. */
export function nextRestoreStep(standing: MemberState): Step | undefined {
  const { isInitialMember, role, isRunning, hasAll, isFound } = standing;
  if (!isInitialMember) {
    if (role !== undefined) return 'remove';
    return isRunning ? 'empty' : undefined;
  }
  if (!isRunning) return 'start';
  if (role === undefined) return 'readmit';
  // A node that was demoted before its disk was lost returns as a learner.
  if (role === 'learner') return hasAll ? 'promote' : 'wait';
  return isFound ? undefined : 'wait';
}

/**
 * Chooses the nodes that must make progress once they alone are healed: a majority of the initial
 * members, taken in order from `undamaged`, since a node that finds damage stops voting. Returns
 * all initial members if the membership has changed or a disk was lost.
 */
export function coreOf(
  initialMembers: readonly string[],
  undamaged: readonly string[],
  isWhole: boolean,
): readonly string[] {
  return isWhole ? undamaged.slice(0, Math.floor(initialMembers.length / 2) + 1) : initialMembers;
}
