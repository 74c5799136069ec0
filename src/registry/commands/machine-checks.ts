/**
 * The commands that compare what machines did with the leader's digests, and accept a difference.
 */
import type { Act, CommandOf } from '../execution-context.ts';
import type { RegistryResult } from '../schema/types.ts';
import { refuseUnlessInForce } from './machines.ts';

export function checkMachines(
  { state }: Act,
  { machines }: CommandOf<'checkMachines'>,
): RegistryResult {
  const { digests, observer } = state.guests;
  for (const leaders of machines) {
    const index = digests.check(leaders);
    if (index !== undefined) observer?.diverged(leaders.machine, index);
  }
  return { type: 'done', revision: state.commit() };
}

export function acceptMachine(
  { state }: Act,
  { machine }: CommandOf<'acceptMachine'>,
): RegistryResult {
  const rejection = refuseUnlessInForce(state, machine);
  if (rejection !== undefined) return rejection;
  if (state.guests.digests.diverged.has(machine)) state.guests.observer?.accepted(machine);
  state.guests.digests.reset(machine);
  return { type: 'done', revision: state.commit() };
}
