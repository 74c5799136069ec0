import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { limitsFault } from '../schema/limits.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryResult } from '../schema/types.ts';

/**
 * Applies the limits from the nodes' options, but only those that differ from the options last
 * written to the log. So an operator's changes survive when a leader proposes the same options
 * again, as it may before it has applied its whole log, and after the cluster's level has risen.
 * Stored data that exceeds a new limit is kept.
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

/** Applies a command that changes limits. Stored data that exceeds a lowered limit is kept. */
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
