/** Finds the level and the state machines that a command would be the first to use. */
import { HoldfastError, supports } from '../../base/index.ts';
import { CurrentAuthorizationState } from '../authorization/authorization-state.ts';
import { authorize } from '../authorization/authorize.ts';
import { permissionsForCommand } from '../authorization/command-permissions.ts';
import type { ByteString } from '../schema/basics.ts';
import { levelForCommand } from '../schema/codec/command.ts';
import type { RegistryCommand, RegistryError } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import { GUEST, NODE } from '../store/rights.ts';
import { decode, machinesIn, partsOf } from './admission.ts';

/** See the interface of the same name in the node. */
export interface CommandNeeds {
  readonly level: number | undefined;
  readonly machines: readonly ByteString[];
  readonly prefersNewLevel?: boolean;
  readonly denial?: HoldfastError;
}

/** A command that is malformed or denied uses nothing, so it must not rule out a rollback. */
export function unmetNeeds(
  state: RegistryState,
  bytes: Uint8Array,
  clusterLevel: number,
): CommandNeeds | undefined {
  const needed = levelForCommand(bytes);
  const level = needed > clusterLevel ? needed : undefined;
  const hasFixedLimits = !supports(clusterLevel, 'mixedLimits');
  if (level === undefined && !state.machines.hasNewer && !hasFixedLimits) return undefined;
  const decoded = decode(state, bytes);
  if (decoded === undefined) return undefined;
  const { login = GUEST } = decoded.header;
  const machines: ByteString[] = [];
  let prefersNewLevel = false;
  for (const part of partsOf(state, decoded)) {
    if (part === undefined) continue;
    const unused = machinesIn(part.command).filter((name) => state.machines.isUnused(name));
    const mixesLimits = hasFixedLimits && asksForOtherLimit(state, part.command);
    if (level === undefined && unused.length === 0 && !mixesLimits) continue;
    const denial = denialOf(state, login, part.command);
    if (denial === undefined) {
      machines.push(...unused);
      prefersNewLevel ||= mixesLimits;
    } else if (level !== undefined) return { level, machines: [], denial: errorOf(denial) };
  }
  if (level === undefined && machines.length === 0 && !prefersNewLevel) return undefined;
  return { level, machines, prefersNewLevel };
}

function asksForOtherLimit({ store }: RegistryState, command: RegistryCommand): boolean {
  if (command.type !== 'lock') return false;
  const first = store.locks.queue(command.name)?.first;
  return first !== undefined && first.terms.limit !== command.terms.limit;
}

function denialOf(
  state: RegistryState,
  login: number,
  command: RegistryCommand,
): RegistryError | undefined {
  if (state.rights.isOpen || login === NODE) return undefined;
  const required = permissionsForCommand(command, new CurrentAuthorizationState(state));
  return authorize(state.rights, login, required);
}

function errorOf({ code, message, fields = {} }: RegistryError): HoldfastError {
  return new HoldfastError(code, message, { fields });
}
