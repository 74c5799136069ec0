/** Tells which commands a full state still takes. */
import { MalformedBytesError, NewerFormatError, unreachable } from '../../base/index.ts';
import { decodeCommand, type DecodedCommand } from '../language/codec/command.ts';
import type { RegistryState } from '../state.ts';
import type { RegistryCommand, TxnOp } from '../language/types.ts';

type SingleCommand = Exclude<RegistryCommand, { type: 'joined' }>;

/** What one new record takes, with the answer that is kept for a retry, beside its contents. */
const RECORD_BYTES = 800;
const LOCK_BYTES = 2400;
const SESSION_BYTES = 1200;
/**
 * Sessions may take the state so far beyond its limit: a client needs one before it can delete
 * anything.
 */
const SESSION_RESERVE = 0.1;

/**
 * Returns by how many bytes a command may let the state grow, 0 for one that goes on in a full
 * state; undefined when there is no room for it. `left` bytes of `limit` are left, fewer than 0
 * when the state has outgrown its limit.
 */
export function growthWithin(
  state: RegistryState,
  bytes: Uint8Array,
  left: number,
  limit: number,
): number | undefined {
  const decoded = decode(bytes);
  if (decoded === undefined) return 0;
  const { command } = decoded;
  if (command.type === 'joined') return growthOfAll(state, command.commands, left, limit);
  const growth = growthOf(state, command, bytes.length);
  const opens = command.type === 'openSession' || command.type === 'openLease';
  const reserve = opens ? SESSION_RESERVE * limit : 0;
  if (growth <= Math.max(0, left + reserve) || state.hasResultFor(decoded.header)) return growth;
  return undefined;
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

/** Bytes that cannot be read are refused by `apply`, and change nothing. */
function decode(bytes: Uint8Array): DecodedCommand | undefined {
  try {
    return decodeCommand(bytes);
  } catch (error) {
    if (error instanceof MalformedBytesError || error instanceof NewerFormatError) return undefined;
    throw error;
  }
}

function growthOf(state: RegistryState, command: SingleCommand, length: number): number {
  switch (command.type) {
    case 'put':
    case 'openTable':
    case 'tableStore':
    case 'tableConnect':
    case 'openMap':
    case 'mapPut':
      return RECORD_BYTES + 2 * length;
    case 'lock':
      return LOCK_BYTES + 2 * length;
    case 'openSession':
    case 'openLease':
      return SESSION_BYTES + length;
    case 'txn': {
      const puts = Math.max(putsIn(state, command.success), putsIn(state, command.failure));
      return puts === 0 ? 0 : puts + 2 * length;
    }
    case 'delete':
    case 'persist':
    case 'unlock':
    case 'breakLock':
    case 'closeSession':
    case 'expireSessions':
    case 'tick':
    case 'compact':
    case 'setLimits':
    case 'changeLimits':
    case 'setMachines':
    case 'dropMachine':
    // Rights have limits of their own.
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
    // `apply` takes it back if it lets the machine grow while memory is short.
    case 'machine':
    case 'dropTable':
    case 'tableErase':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
    case 'acknowledgeNotices':
    case 'detachMap':
    case 'dropMap':
    case 'mapRemove':
    case 'lockTree':
    case 'updateTree':
    case 'releaseTree':
      return 0;
    default:
      return unreachable(command);
  }
}

/** What the puts of a branch add beside what the command contains. */
function putsIn(state: RegistryState, ops: readonly TxnOp[]): number {
  let bytes = 0;
  for (const op of ops) {
    if (op.type === 'txn') {
      bytes += Math.max(putsIn(state, op.success), putsIn(state, op.failure));
    } else if (op.type === 'put' || op.type === 'increment') {
      bytes += RECORD_BYTES;
    } else if (op.type === 'leasePut') {
      // A value that is kept is stored once more, since history has the earlier version.
      const kept = op.value === undefined ? state.store.find(op.key)?.live?.valueLength : 0;
      bytes += RECORD_BYTES + 2 * (kept ?? 0);
    }
  }
  return bytes;
}
