/** Puts state machines of users in force, each in a version that every member has. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { activeText } from '../active-machines.ts';
import { MACHINES_KEY } from '../schema/reserved-keys.ts';
import { NO_SESSION } from '../schema/basics.ts';
import type { ActiveMachines } from '../schema/machine-types.ts';
import type { RegistryResult } from '../schema/types.ts';
import { checkName, checkLimits, show } from '../limit-checks.ts';
import type { RegistryState } from '../state.ts';

/**
 * Versions never go back, and what was dropped stays dropped: a leader may propose before it has
 * applied its whole log. For that reason it also leaves out versions that `migrateMachine` has to
 * put in force. Throws a `WrongProgramError` when this program lacks what comes in force.
 */
export function setMachines(
  { state }: ExecutionContext,
  command: CommandOf<'setMachines'>,
): RegistryResult {
  const { machines } = state;
  const versions = new Map(machines.inForce.versions);
  for (const [name, version] of command.versions) {
    const rejection = checkName('machine', name);
    if (rejection !== undefined) return rejection;
    if (version < 1) return checkLimits('invalid-argument', `version ${version} of ${show(name)}`);
    if (machines.dropped.has(name) || machines.needsMigration(name, version)) continue;
    versions.set(name, Math.max(version, versions.get(name) ?? 1));
  }
  const active = { versions, mayGrow: command.mayGrow };
  machines.checkProgram(active);
  useMachines(state, active);
  return { type: 'done', revision: state.commit() };
}

/** Records the machines in force, as part of the revision under way. */
export function useMachines({ machines, store }: RegistryState, active: ActiveMachines): void {
  const stored = activeText(active);
  if (stored === activeText(machines.inForce)) return;
  machines.inForce = active;
  const session = NO_SESSION;
  store.put({ key: MACHINES_KEY, stored, session, expiresAt: undefined, node: '' });
}
