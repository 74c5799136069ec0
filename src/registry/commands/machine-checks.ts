/** The commands that compare machines' results with the leader's digests, or accept a mismatch. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import type { RegistryResult } from '../schema/types.ts';
import { checkActive } from './machines.ts';

export function checkMachines(
  { state }: ExecutionContext,
  { machines }: CommandOf<'checkMachines'>,
): RegistryResult {
  const { digests, observer } = state.machines;
  for (const leaders of machines) {
    const index = digests.check(leaders);
    if (index !== undefined) observer?.diverged(leaders.machine, index);
  }
  return { type: 'done', revision: state.commit() };
}

export function acceptMachine(
  { state }: ExecutionContext,
  { machine }: CommandOf<'acceptMachine'>,
): RegistryResult {
  const rejection = checkActive(state, machine);
  if (rejection !== undefined) return rejection;
  if (state.machines.digests.diverged.has(machine)) state.machines.observer?.accepted(machine);
  state.machines.digests.reset(machine);
  return { type: 'done', revision: state.commit() };
}
