/** Compares user-defined state machines, in addition to the registry's keys. */
import { HoldfastError, type StateVerification } from '../../base/index.ts';
import type { MachineDifferences } from '../api/verify.ts';
import type { MemberCalls } from '../link/member-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { Reading } from './majority-state.ts';

/** Asks the member with this id to compare the state machines of all members. */
export type CompareMachines = (id: string) => Promise<StateVerification | undefined>;

/** Asks the member `id` to compare the state machines of all members. */
export async function compareMachines(
  members: Pick<MemberCalls, 'call' | 'environment'>,
  id: string,
  values: boolean,
  deadline: CallDeadline,
): Promise<StateVerification | undefined> {
  const timeoutMs = deadline.leftMs();
  const diagnostic = { type: 'machines', timeoutMs, values } as const;
  const { response } = await members.call(id, { type: 'examine', diagnostic }, deadline);
  if (response.type !== 'ok') return undefined;
  return JSON.parse(new TextDecoder().decode(response.payload)) as StateVerification;
}

/**
 * The members' tree hashes with their state machine hashes added, and the entries in which the
 * machines differ.
 */
export interface WithMachines {
  readonly readings: readonly Reading[];
  readonly machines?: MachineDifferences;
}

/**
 * Adds the hashes of user-defined state machines to the members' tree hashes (`readings`). The
 * first member that responds runs the comparison. A member without a machine hash is reported as
 * `behind`.
 */
export async function withMachines(
  readings: readonly Reading[],
  compare: CompareMachines,
): Promise<WithMachines> {
  let problem = '';
  for (const { type, member } of readings) {
    if (type !== 'read') continue;
    try {
      const compared = await compare(member.id);
      return compared === undefined ? { readings } : merged(readings, compared);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code === 'aborted') throw error;
      problem = error.message;
    }
  }
  return { readings: readings.map((reading) => notCompared(reading, problem)) };
}

function merged(
  readings: readonly Reading[],
  { members, diverged, differences = [], hasMore = false, note = '' }: StateVerification,
): WithMachines {
  if (members.length === 0) return { readings };
  const all = readings.map((reading): Reading => {
    const { hash, problem = 'the members have changed. Verify again' } =
      members.find(({ id }) => id === reading.member.id) ?? {};
    if (hash === undefined) return notCompared(reading, problem);
    return reading.type === 'read' ? { ...reading, machines: hash } : reading;
  });
  return { readings: all, ...(diverged && { machines: { differences, hasMore, note } }) };
}

function notCompared(reading: Reading, problem: string): Reading {
  if (reading.type !== 'read') return reading;
  const note = `its state machines were not compared: ${problem}`;
  return { member: reading.member, type: 'behind', note };
}
