import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { limitsFault } from '../schema/limits.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryResult } from '../schema/types.ts';

/**
 * Activates the limits that have changed in the nodes' options. Stored data that exceeds them is
 * kept. The other limits keep their values, which operators may have changed. This matters because
 * a leader proposes its options again before it has applied its whole log, and proposes new ones
 * after the cluster's level has risen.
 */
function setLimits(
  { state }: ExecutionContext,
  { limits }: CommandOf<'setLimits'>,
): RegistryResult {
  const fault = limitsFault(limits);
  if (fault !== undefined) return registryError('invalid-argument', fault);
  const kept = { ...state.limits, ...changesBetween(state.configuredLimits, limits) };
  state.limits = limitsFault(kept) === undefined ? kept : limits;
  state.configuredLimits = limits;
  return { type: 'done', revision: state.store.revision };
}

function changesBetween(before: RegistryLimits, after: RegistryLimits): Partial<RegistryLimits> {
  const names = Object.keys(after) as (keyof RegistryLimits)[];
  const changed = names.filter((name) => after[name] !== before[name]);
  return Object.fromEntries(changed.map((name) => [name, after[name]]));
}

/** Stored data that exceeds a lowered limit is kept. */
export function changeLimits(
  context: ExecutionContext,
  command: CommandOf<'setLimits' | 'setMemoryLimit' | 'changeLimits'>,
): RegistryResult {
  const { state } = context;
  if (command.type === 'setLimits') return setLimits(context, command);
  if (command.type === 'setMemoryLimit') {
    state.budget.limit = command.limit;
  } else {
    const limits = { ...state.limits, ...command.limits };
    const fault = limitsFault(limits);
    if (fault !== undefined) return registryError('invalid-argument', fault);
    state.limits = limits;
  }
  return { type: 'done', revision: state.store.revision };
}
