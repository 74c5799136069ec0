/** The next step that returns a node to its role in the initial membership. */

/** A node, as the newest leader and the system show it. */
export interface MemberState {
  readonly isInitialMember: boolean;
  /** Its role in the membership; undefined if it is not a member. */
  readonly role: string | undefined;
  readonly isRunning: boolean;
  /** Whether it has applied everything up to the leader's snapshot. */
  readonly hasAll: boolean;
  /** Whether it has its own disk, or has recovered what it lost. */
  readonly isFound: boolean;
}

export type Step = 'start' | 'remove' | 'empty' | 'readmit' | 'promote' | 'wait';

/** Undefined when no step is needed. */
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
 * The nodes whose healing must be enough for progress: a majority of the initial members, in the
 * given order, with intact disks (a node that finds damage stops voting). All initial members while
 * the cluster is not whole.
 */
export function coreOf(
  initialMembers: readonly string[],
  undamaged: readonly string[],
  isWhole: boolean,
): readonly string[] {
  return isWhole ? undamaged.slice(0, Math.floor(initialMembers.length / 2) + 1) : initialMembers;
}
