/** The commands that compare machines' results with the leader's digests, or accept a mismatch. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import type { RegistryResult } from '../schema/types.ts';
import { checkActive } from './machines.ts';

export function checkMachines(
  { state }: ExecutionContext,
  { machines, runtime }: CommandOf<'checkMachines'>,
): RegistryResult {
  const { digests, observer, known } = state.machines;
  for (const leaders of machines) {
    if (digests.check(leaders) === undefined) continue;
    digests.runtimes.set(leaders.machine, [runtime, known.get(leaders.machine)?.runtime]);
    observer?.diverged(digests.describe(leaders.machine, state.level));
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
