/**
 * Decides which replicas are correct: those that have the same data as more than half of all
 * voters, or as the member that the operator has named.
 */
import { HoldfastError } from '../../base/index.ts';
import type { MemberStatus } from '../../protocol/index.ts';
import type { Verification, VerifiedMember } from '../api/verify.ts';

/** The state of a member's tree at the log index of the comparison. */
export type Compared =
  | {
      readonly type: 'read';
      readonly root: string;
      readonly revision: number;
      readonly keys: number;
      /** The hash of the user-defined state machines; absent if there are none. */
      readonly machines?: string;
      readonly unserved?: readonly string[];
    }
  /**
   * The member applied the command that locks the trees, but its tree is not locked. So its state
   * differs from the other replicas'.
   */
  | { readonly type: 'unlocked'; readonly note: string }
  | { readonly type: 'behind' | 'unreachable'; readonly note: string };

export type Reading = { readonly member: MemberStatus } & Compared;

type Read = Extract<Reading, { readonly type: 'read' }>;

/**
 * The result of a verification without its log index and revision. Its lists of differing keys are
 * still empty.
 */
export type Verdict = Omit<Verification, 'index' | 'revision'>;

/** Groups the members by their data, and finds the group that has a majority, or has `from`. */
export function verdictOf(readings: readonly Reading[], from?: string): Verdict {
  const reads = readings.filter((reading) => reading.type === 'read');
  const groups = Map.groupBy(reads, (one) => `${one.root} ${one.revision} ${one.machines}`);
  const voters = readings.filter(({ member }) => member.role === 'voter').length;
  const largest = [...groups.values()].toSorted((a, b) => votesOf(b) - votesOf(a))[0] ?? [];
  const majority = votesOf(largest) * 2 > voters;
  const unlocked = readings.some(({ type }) => type === 'unlocked');
  const diverged = groups.size > 1 || (unlocked && groups.size > 0);
  const first = from === undefined ? largest[0] : readingOf(readings, from);
  const isKnown = majority || !diverged || from !== undefined;
  const right = [...groups.values()].find((group) => isKnown && group.includes(first!)) ?? [];
  return {
    keys: first?.keys ?? 0,
    members: readings.map((reading) => verified(reading, right, first)),
    diverged,
    majority,
    reference: first?.member.id ?? '',
  };
}

function readingOf(readings: readonly Reading[], id: string): Read {
  const reading = readings.find(({ member }) => member.id === id);
  if (reading?.type === 'read') return reading;
  if (reading === undefined) throw new HoldfastError('invalid-argument', `${id} is not a member`);
  const code = reading.type === 'unreachable' ? 'connection-lost' : 'not-built';
  throw new HoldfastError(code, `${id} could not be compared: ${reading.note}`);
}

function votesOf(group: readonly Read[]): number {
  return group.filter(({ member }) => member.role === 'voter').length;
}

function verified(
  reading: Reading,
  right: readonly Read[],
  reference: Read | undefined,
): VerifiedMember {
  const { id } = reading.member;
  const nothing = { differences: [], differing: 0, more: false } as const;
  if (reading.type === 'read') {
    const { root, revision, unserved } = reading;
    const read = { root, revision, ...nothing, ...(unserved && { unserved }) };
    if (right.includes(reading)) return { id, state: 'equal', ...read, note: '' };
    const hasSameKeys =
      reading !== reference && root === reference?.root && revision === reference.revision;
    const but = reading.machines === reference?.machines ? '' : ', but its state machines differ';
    const note = hasSameKeys ? `its keys match those of ${reference.member.id}${but}` : '';
    return { id, state: 'diverged', ...read, note };
  }
  const { type, note } = reading;
  const state = type === 'unlocked' ? 'diverged' : type;
  return { id, state, root: undefined, revision: undefined, ...nothing, note };
}
