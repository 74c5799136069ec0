/** The groups of faults that `simulate --faults` takes. */
import { kindsOf } from '../real/fault-groups.ts';
import type { Fault } from './fault.ts';

export const SIMULATED_GROUPS = [
  'kill',
  'pause',
  'pause-holder',
  'partition',
  'clock',
  'disk',
  'member',
] as const;

/** A group of faults in a simulation. */
export type SimulatedGroup = (typeof SIMULATED_GROUPS)[number];

/**
 * The kinds of faults that a run with these groups is limited to. Undefined if no group is left
 * out: the run may then have extras and upgrades, too.
 */
export function onlyKinds(
  groups: readonly SimulatedGroup[] | undefined,
): ReadonlySet<Fault['type']> | undefined {
  if (groups === undefined || SIMULATED_GROUPS.every((one) => groups.includes(one)))
    return undefined;
  const kinds = new Set(kindsOf(groups.filter((group) => group !== 'pause-holder')));
  if (groups.includes('clock')) kinds.add('clockLeap');
  if (groups.includes('pause-holder')) kinds.add('holderPause');
  return kinds;
}
