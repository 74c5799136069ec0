/**
 * Converts the state of a machine when a version comes in force. The leader tries that first, and
 * proposes only a migration that works: one that failed in the log would succeed when corrected
 * code replays that entry, and so change history.
 */
import { byteStringToUtf8 } from '../../base/index.ts';
import type { Act, CommandOf } from '../execution-context.ts';
import type { ByteString } from '../schema/basics.ts';
import type { RegistryResult } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import { useMachines } from './machine-versions.ts';
import { noteDigest, refusalOf } from './machines.ts';

/** Returns whether the migration works on the present state, which stays as it is. */
export function tryMigration(state: RegistryState, machine: ByteString, to: number): boolean {
  const isDone = convert(state, machine, to);
  state.guests.known.get(machine)!.takeBack();
  return isDone;
}

/** Size limits do not apply to a migration, since it has no caller that could react to them. */
export function migrateMachine(
  act: Act,
  { machine, version }: CommandOf<'migrateMachine'>,
): RegistryResult {
  const { state } = act;
  const { guests } = state;
  if (version > (guests.inForce.versions.get(machine) ?? Infinity)) {
    const versions = new Map(guests.inForce.versions).set(machine, version);
    const inForce = { ...guests.inForce, versions };
    guests.checkProgram(inForce);
    const guest = guests.known.get(machine)!;
    const isDone = convert(state, machine, version);
    noteDigest(act, machine, guest, !isDone);
    if (isDone) {
      guest.commit();
      useMachines(state, inForce);
    } else {
      guest.takeBack();
    }
  }
  return { type: 'done', revision: state.commit() };
}

function convert({ guests }: RegistryState, machine: ByteString, to: number): boolean {
  try {
    guests.known.get(machine)!.migrate?.(guests.inForce.versions.get(machine)!, to);
    return true;
  } catch (error) {
    const why = byteStringToUtf8(refusalOf(machine, error).message);
    guests.observer?.migrationFailed(machine, to, why);
    return false;
  }
}
