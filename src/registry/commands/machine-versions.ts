/** Activates hosted state machines, each in a version that every member has. */
import { supports } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { activeText } from '../active-machines.ts';
import { MACHINES_KEY } from '../schema/reserved-keys.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';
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
  context: ExecutionContext,
  command: CommandOf<'setMachines'>,
): RegistryResult {
  const { state } = context;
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
  const upgraded = [...command.versions.keys()].filter((name) =>
    machines.inForce.versions.has(name),
  );
  useMachines(state, active);
  for (const name of upgraded) noteVersion(context, name);
  return { type: 'done', revision: state.commit() };
}

/**
 * Makes the replicas compare a machine's version and the revision. Both depend on the migrations
 * that a node's code has, which no digest of a command need show.
 */
export function noteVersion({ state, index }: ExecutionContext, machine: ByteString): void {
  const { machines, store, level } = state;
  if (!supports(level, 'netDigests')) return;
  const digest = Math.imul(store.revision, 31) + machines.inForce.versions.get(machine)!;
  machines.digests.note(machine, index, digest, level);
  machines.digests.committed(index, true);
}

/** Records the active machines, as part of the pending revision. */
export function useMachines(state: RegistryState, active: ActiveMachines): void {
  if (activeText(active) === activeText(state.machines.inForce)) return;
  state.machines.inForce = active;
  recordMachines(state);
}

export function recordMachines({ machines, store }: RegistryState): void {
  const stored = activeText(machines.inForce);
  store.put({ key: MACHINES_KEY, stored, session: NO_SESSION, expiresAt: undefined, node: '' });
}
