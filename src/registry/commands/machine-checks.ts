/** The commands that compare machines' results with the leader's digests, or accept a mismatch. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { REGISTRY } from '../machine-digests.ts';
import type { RegistryResult } from '../schema/types.ts';
import { noteVersion, recordMachines } from './machine-versions.ts';
import { checkActive } from './machines.ts';

/** The most revisions that one command makes to raise the revision. History has no gaps. */
const MAX_RAISE = 5_000;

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
  context: ExecutionContext,
  { machine, revision = 0 }: CommandOf<'acceptMachine'>,
): RegistryResult {
  const { state } = context;
  const rejection = checkActive(state, machine);
  if (rejection !== undefined) return rejection;
  for (let left = MAX_RAISE; state.store.revision < revision; state.commit()) {
    if (left-- === 0) return { type: 'done', revision: state.store.revision };
    recordMachines(state);
  }
  if (state.machines.digests.diverged.has(machine)) state.machines.observer?.accepted(machine);
  state.machines.digests.reset(machine);
  if (state.machines.digests.diverged.size === 1) state.machines.digests.reset(REGISTRY);
  noteVersion(context, machine);
  return { type: 'done', revision: state.commit() };
}
