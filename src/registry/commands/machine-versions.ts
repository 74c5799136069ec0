/** Puts state machines of users in force, each in a version that every member has. */
import type { Act, CommandOf } from '../execution-context.ts';
import { inForceText } from '../active-machines.ts';
import { MACHINES_KEY } from '../schema/reserved-keys.ts';
import { NO_SESSION } from '../schema/basics.ts';
import type { MachinesInForce } from '../schema/machine-types.ts';
import type { RegistryResult } from '../schema/types.ts';
import { checkName, refuse, show } from '../limit-checks.ts';
import type { RegistryState } from '../state.ts';

/**
 * Versions never go back, and what was dropped stays dropped: a leader may propose before it has
 * applied its whole log. For that reason it also leaves out versions that `migrateMachine` has to
 * put in force. Throws a `WrongProgramError` when this program lacks what comes in force.
 */
export function setMachines({ state }: Act, command: CommandOf<'setMachines'>): RegistryResult {
  const { guests } = state;
  const versions = new Map(guests.inForce.versions);
  for (const [name, version] of command.versions) {
    const refusal = checkName('machine', name);
    if (refusal !== undefined) return refusal;
    if (version < 1) return refuse('invalid-argument', `version ${version} of ${show(name)}`);
    if (guests.dropped.has(name) || guests.needsMigration(name, version)) continue;
    versions.set(name, Math.max(version, versions.get(name) ?? 1));
  }
  const inForce = { versions, mayGrow: command.mayGrow };
  guests.checkProgram(inForce);
  useMachines(state, inForce);
  return { type: 'done', revision: state.commit() };
}

/** Records the machines in force, as part of the revision under way. */
export function useMachines({ guests, store }: RegistryState, inForce: MachinesInForce): void {
  const stored = inForceText(inForce);
  if (stored === inForceText(guests.inForce)) return;
  guests.inForce = inForce;
  const session = NO_SESSION;
  store.put({ key: MACHINES_KEY, stored, session, expiresAt: undefined, node: '' });
}
