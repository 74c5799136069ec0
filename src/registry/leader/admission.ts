/** Admission control for the log: a nearly full state, a diverged machine, a recent recovery. */
import {
  bytesToByteString,
  HoldfastError,
  MalformedBytesError,
  supports,
} from '../../base/index.ts';
import { fitsReserve, growthOf, shareFor } from '../commands/growth-estimate.ts';
import { checkNotDiverged } from '../commands/machines.ts';
import { REGISTRY } from '../machine-digests.ts';
import { checkGrantsNothing, isOnHold } from '../recovery-hold.ts';
import type { ByteString } from '../schema/basics.ts';
import { decodeWithin, type DecodedCommand } from '../schema/codec/command.ts';
import { JOBS } from '../schema/job-types.ts';
import type { RegistryCommand, TxnOp } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';

/** What an operator needs to compare states and accept one. These issue no fencing token. */
const ALWAYS_SERVED = ['openSession', 'closeSession', 'lockTree', 'releaseTree', 'acceptMachine'];
const UNDATED = 'this state could lower fencing tokens: accept it with Holdfast 0.6.0 or later';

/**
 * Returns how many bytes a command may add to the state: 0 if it is allowed in a full state, and
 * undefined if it does not fit. `left` is the remaining part of `limit`, and is negative when the
 * state exceeds its limit.
 */
export function growthWithin(
  state: RegistryState,
  bytes: Uint8Array,
  left: number,
  limit: number,
): number | undefined {
  const decoded = decode(state, bytes);
  if (decoded === undefined) return 0;
  const { command, header } = decoded;
  if (command.type === 'joined') return growthOfAll(state, command.commands, left, limit);
  const growth = growthOf(state, command);
  const share = Math.max(shareFor(state, command), state.budget.shareWithGarbage);
  const reserve = (share - 1) * limit;
  const fits = growth <= Math.max(0, left + reserve) || fitsReserve(state, command, limit);
  return fits || state.hasResultFor(header) ? growth : undefined;
}

function growthOfAll(
  state: RegistryState,
  commands: readonly Uint8Array[],
  left: number,
  limit: number,
): number | undefined {
  let sum = 0;
  for (const command of commands) {
    const growth = growthWithin(state, command, left - sum, limit);
    if (growth === undefined) return undefined;
    sum += growth;
  }
  return sum;
}

/**
 * Returns an error if the command uses what has diverged on this node (see `MachineDigests`), or
 * has to wait for the end of the hold after a recovery.
 */
export function checkServed(
  state: RegistryState,
  bytes: Uint8Array,
  isLeader: boolean,
): HoldfastError | undefined {
  const isHeld = isOnHold(state);
  const isUnusual = isHeld || state.machines.digests.diverged.size > 0;
  const decoded = isUnusual ? decode(state, bytes) : undefined;
  if (decoded === undefined) return undefined;
  const parts = partsOf(state, decoded);
  for (const part of parts) {
    if (part === undefined || state.hasResultFor(part.header)) continue;
    const early = isHeld ? checkGrantsNothing(part.command) : undefined;
    if (early !== undefined) return early;
    for (const machine of machinesIn(part.command)) {
      const rejection = checkNotDiverged(state, machine);
      if (rejection !== undefined) return new HoldfastError(rejection.code, rejection.message);
    }
    if (isLeader && lowersTokens(state, part.command))
      return new HoldfastError('invalid-argument', UNDATED);
  }
  const rejection = checkNotDiverged(state, REGISTRY);
  if (!rejection || parts.every((part) => part && isServed(part.command, isLeader)))
    return undefined;
  return new HoldfastError('quarantined', rejection.message);
}

/**
 * A follower's program renews its sessions, so it must be able to end their locks and jobs. It must
 * not claim jobs: handlers that use this node would fail at once, and so use up a whole backlog.
 */
function isServed(command: RegistryCommand, isLeader: boolean): boolean {
  const isOfJobs = command.type === 'machine' && command.machine === JOBS;
  const endsWork = isOfJobs
    ? !bytesToByteString(command.body).includes('"wants":[{')
    : command.type === 'unlock';
  return ALWAYS_SERVED.includes(command.type) || (endsWork && !isLeader);
}

/** An earlier leader may have issued revisions that this one lacks. The client repeats by date. */
function lowersTokens({ machines, level }: RegistryState, command: RegistryCommand): boolean {
  const isUndated = command.type === 'acceptMachine' && command.revision !== 'date';
  return isUndated && machines.digests.diverged.has(REGISTRY) && supports(level, 'datedAccept');
}

/** Returns the commands of a batch, or else the command itself. */
export function partsOf(
  state: RegistryState,
  decoded: DecodedCommand,
): (DecodedCommand | undefined)[] {
  const { command } = decoded;
  return command.type === 'joined'
    ? command.commands.map((part) => decode(state, part))
    : [decoded];
}

export function machinesIn(command: RegistryCommand | TxnOp): readonly ByteString[] {
  if (command.type === 'machine') return [command.machine];
  return command.type === 'txn' ? [...command.success, ...command.failure].flatMap(machinesIn) : [];
}

/**
 * Decodes a command. Returns undefined for a malformed or oversized one, which needs no admission
 * check: `apply` rejects it without changing anything.
 */
export function decode({ limits }: RegistryState, bytes: Uint8Array): DecodedCommand | undefined {
  try {
    const read = decodeWithin(bytes, limits);
    return 'command' in read ? read : undefined;
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}
