/**
 * Migrates a machine's state when a new version becomes active. The leader does a dry run first,
 * and proposes only a migration that works. A migration that failed in the log would succeed when
 * corrected code replays that entry, and so change history.
 */
import { byteStringToUtf8 } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import type { ByteString } from '../schema/basics.ts';
import type { RegistryResult } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import { useMachines } from './machine-versions.ts';
import { noteDigest, rejectionOf } from './machines.ts';

/** Returns whether the migration works on the current state, which is left unchanged. */
export function tryMigration(state: RegistryState, machine: ByteString, to: number): boolean {
  const isDone = convert(state, machine, to);
  state.machines.known.get(machine)!.rollBack();
  return isDone;
}

/**
 * Migrates a machine and activates its new version. Size limits do not apply, since a migration has
 * no caller that could react to a rejection.
 */
export function migrateMachine(
  context: ExecutionContext,
  { machine, version }: CommandOf<'migrateMachine'>,
): RegistryResult {
  const { state } = context;
  const { machines } = state;
  if (version > (machines.inForce.versions.get(machine) ?? Infinity)) {
    const versions = new Map(machines.inForce.versions).set(machine, version);
    const active = { ...machines.inForce, versions };
    machines.checkProgram(active);
    const hosted = machines.known.get(machine)!;
    const isDone = convert(state, machine, version);
    noteDigest(context, machine, hosted, !isDone);
    if (isDone) {
      hosted.commit();
      useMachines(state, active);
    } else {
      hosted.rollBack();
    }
  }
  return { type: 'done', revision: state.commit() };
}

function convert({ machines }: RegistryState, machine: ByteString, to: number): boolean {
  try {
    machines.known.get(machine)!.migrate?.(machines.inForce.versions.get(machine)!, to);
    return true;
  } catch (error) {
    const why = byteStringToUtf8(rejectionOf(machine, error).message);
    machines.observer?.migrationFailed(machine, to, why);
    return false;
  }
}
