/** The commands that compare machines' results with the leader's digests, or accept a mismatch. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { REGISTRY } from '../machine-digests.ts';
import type { RegistryResult } from '../schema/types.ts';
import { checkActive } from './machines.ts';

export function checkMachines(
  { state }: ExecutionContext,
  { machines, runtime }: CommandOf<'checkMachines'>,
): RegistryResult {
  const { digests, observer, known } = state.machines;
  const before = digests.diverged;
  for (const leaders of machines) digests.check(leaders, state.level);
  for (const name of digests.diverged.keys()) {
    if (before.has(name)) continue;
    digests.runtimes.set(name, [runtime, known.get(name)?.runtime]);
    observer?.diverged(digests.describe(name, state.level));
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
  if (state.machines.digests.diverged.size === 1) state.machines.digests.reset(REGISTRY);
  return { type: 'done', revision: state.commit() };
}
