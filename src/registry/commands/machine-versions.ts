/** Activates hosted state machines, each in a version that every member has. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { activeText } from '../active-machines.ts';
import { MACHINES_KEY } from '../schema/reserved-keys.ts';
import { NO_SESSION } from '../schema/basics.ts';
import type { ActiveMachines } from '../schema/machine-types.ts';
import type { RegistryResult } from '../schema/types.ts';
import { checkName, registryError, show } from '../limit-checks.ts';
import type { RegistryState } from '../state.ts';

/**
 * Activates machine versions. A leader may propose this before it has applied its whole log, so the
 * command can be stale. Therefore versions never decrease, dropped machines stay dropped, and
 * versions that need `migrateMachine` are skipped. Throws a `WrongProgramError` if this program
 * lacks an activated version.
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
    if (version < 1)
      return registryError('invalid-argument', `version ${version} of ${show(name)}`);
    if (machines.dropped.has(name) || machines.needsMigration(name, version)) continue;
    versions.set(name, Math.max(version, versions.get(name) ?? 1));
  }
  const active = { versions, mayGrow: command.mayGrow };
  machines.checkProgram(active);
  useMachines(state, active);
  return { type: 'done', revision: state.commit() };
}

/** Records the active machines, as part of the pending revision. */
export function useMachines({ machines, store }: RegistryState, active: ActiveMachines): void {
  const stored = activeText(active);
  if (stored === activeText(machines.inForce)) return;
  machines.inForce = active;
  const session = NO_SESSION;
  store.put({ key: MACHINES_KEY, stored, session, expiresAt: undefined, node: '' });
}
