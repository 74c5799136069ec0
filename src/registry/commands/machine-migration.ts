/**
 * Migrates a machine's state when a new version becomes active. Each node runs the migration once,
 * when it applies this command. See `MachineVersions` of the node for what follows a failure.
 */
import { byteStringToUtf8, supports } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { REGISTRY } from '../machine-digests.ts';
import type { ByteString } from '../schema/basics.ts';
import type { RegistryResult } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import { after, type Progress, type Steps } from '../steps.ts';
import { useMachines } from './machine-versions.ts';
import { noteDigest, rejectionOf } from './machines.ts';

/**
 * Migrates a machine and activates its new version. Size limits do not apply, since a migration has
 * no caller that could react to a rejection.
 */
export function migrateMachine(
  context: ExecutionContext,
  { machine, version }: CommandOf<'migrateMachine'>,
): Progress {
  const { state } = context;
  const { machines } = state;
  const done = (): RegistryResult => ({ type: 'done', revision: state.commit() });
  if (version <= (machines.inForce.versions.get(machine) ?? Infinity)) return done();
  const versions = new Map(machines.inForce.versions).set(machine, version);
  const active = { ...machines.inForce, versions };
  const hosted = machines.known.get(machine)!;
  try {
    machines.checkProgram(active);
  } catch (error) {
    if (!supports(state.level, 'migrationSteps')) throw error;
    // The earlier code is the remedy for a migration that fails, so assume that this one did.
    noteDigest(context, machine, hosted, true);
    machines.digests.lacked.set(context.index, error as Error);
    for (const name of [machine, REGISTRY]) machines.digests.mark(name, context.index);
    machines.observer?.diverged(machines.digests.describe(machine, state.level));
    return done();
  }
  return after(convert(state, machine, version), (isDone) => {
    noteDigest(context, machine, hosted, !isDone);
    if (isDone) {
      hosted.commit();
      useMachines(state, active);
    } else {
      hosted.rollBack();
    }
    return done();
  });
}

function* convert(state: RegistryState, machine: ByteString, version: number): Steps<boolean> {
  const { machines, level } = state;
  const from = machines.inForce.versions.get(machine)!;
  machines.noteMigration(machine, { version });
  try {
    yield* machines.known.get(machine)!.migrate?.(from, version, level) ?? [];
    return true;
  } catch (cause) {
    const error = byteStringToUtf8(rejectionOf(machine, cause).message);
    machines.noteMigration(machine, { version, error });
    return false;
  }
}
