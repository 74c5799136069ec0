/**
 * Estimates how much a command may grow the state, before it is executed. `apply` rejects commands
 * by these estimates, so changing a figure or a formula in this file needs a new level.
 */
import { supports, unreachable } from '../../base/index.ts';
import type { ByteString } from '../schema/basics.ts';
import type { RegistryCommand, RegistryError, TxnCommand, TxnOp } from '../schema/types.ts';
import { SESSIONS_SHARE, TTLS_SHARE } from '../memory-budget.ts';
import type { RegistryState } from '../state.ts';

/** The memory overhead of one new record, including the result that is cached for a retry. */
export const RECORD_BYTES = 800;
const LOCK_BYTES = 2400;
const SESSION_BYTES = 1200;
/**
 * `SESSION_RESERVE` is the share of the memory limit that is reserved for sessions in a full state.
 * Each session counts for `RESERVED_SESSION_BYTES` of it.
 */
const SESSION_RESERVE = 0.02;
const RESERVED_SESSION_BYTES = 2 * SESSION_BYTES;
/** The same for the holders and waiters of locks. */
const LOCK_RESERVE = 0.1;
const RESERVED_LOCK_BYTES = 2 * LOCK_BYTES;

/** Returns a rejection if the command may take the state beyond its limit. */
export function checkMemoryGrowth(
  state: RegistryState,
  command: RegistryCommand,
): RegistryError | undefined {
  const growth = growthOf(state, command);
  if (growth === 0 || growth <= state.budget.freeBytes()) return undefined;
  if (growth <= state.budget.freeBytes(shareFor(state, command))) return undefined;
  const { heapBytes, totalBytes } = state.budget.limit!;
  if (fitsReserve(state, command, Math.min(heapBytes, totalBytes))) return undefined;
  return state.budget.rejection('more');
}

/**
 * Whether the command fits in the reserve of sessions or of locks. It is then admitted even when
 * the state is far over its limit, as when it grew before level 4: clients need a session to delete
 * data, and services depend on their locks.
 */
export function fitsReserve(
  state: RegistryState,
  command: RegistryCommand,
  limit: number,
): boolean {
  const { sessions, locks } = state.store;
  const fits = (count: number, eachBytes: number, share: number): boolean =>
    growthOf(state, command) <= eachBytes && (count + 1) * eachBytes <= share * limit;
  if (command.type === 'openSession')
    return fits(sessions.size, RESERVED_SESSION_BYTES, SESSION_RESERVE);
  if (!supports(state.level, 'lockReserve')) return false;
  const isOfLock = command.type === 'lock' || (command.type === 'txn' && proclaims(state, command));
  return isOfLock && fits(locks.entryCount, RESERVED_LOCK_BYTES, LOCK_RESERVE);
}

/** Whether the winner of an election writes its first value. Its session has only the lock yet. */
function proclaims({ store }: RegistryState, { success, failure }: TxnCommand): boolean {
  const [put] = success;
  if (success.length + failure.length !== 1 || put?.type !== 'put' || !put.ephemeral) return false;
  const holder = store.locks.holder(put.key);
  return holder !== undefined && store.sessions.get(holder.session)?.keys.length === 1;
}

/** The share of the memory limit up to which the command may let the state grow. */
export function shareFor(state: RegistryState, command: RegistryCommand): number {
  if (command.type === 'openSession' || command.type === 'openLease') return SESSIONS_SHARE;
  const mayUseReserve = command.type === 'txn' && supports(state.level, 'ttlReserve');
  return mayUseReserve && !addsData(command) ? TTLS_SHARE : 1;
}

/** Whether an operation may store more than a TTL. The growth of machines is checked apart. */
function addsData(op: TxnOp): boolean {
  if (op.type === 'txn') return op.success.some(addsData) || op.failure.some(addsData);
  // A client that does not know the level yet sends `expire` as a put that keeps both.
  if (op.type === 'leasePut') return op.value !== undefined || op.lease !== undefined;
  return op.type === 'put' || op.type === 'increment';
}

/** The estimated growth in bytes; 0 for a command that is allowed in a full state. */
// oxlint-disable-next-line max-lines-per-function -- one case for each command
export function growthOf(state: RegistryState, command: RegistryCommand): number {
  switch (command.type) {
    case 'put':
      return growthOfRecord(command.key.length + command.value.length);
    // The table's name is not counted.
    case 'openTable':
      return growthOfRecord(0);
    case 'tableStore':
      return growthOfRecord(command.table.length + command.key.length + command.value.length);
    case 'tableConnect':
      return growthOfRecord(command.table.length + command.key.length);
    case 'openMap':
      return growthOfRecord(command.map.length);
    case 'mapPut':
      return growthOfRecord(command.map.length + command.key.length + command.value.length);
    case 'lock':
      return LOCK_BYTES + 2 * (command.name.length + command.metadata.length);
    case 'openSession':
    case 'openLease':
      return SESSION_BYTES + command.label.length + command.metadata.length;
    case 'txn':
      return growthOfTxn(state, command);
    case 'persist':
      return supports(state.level, 'persistGrowth') ? growthOfPersist(state, command.key) : 0;
    case 'delete':
    case 'unlock':
    case 'breakLock':
    case 'closeSession':
    case 'expireSessions':
    case 'claimSessions':
    case 'tick':
    case 'compact':
    case 'setLimits':
    case 'setMemoryLimit':
    case 'changeLimits':
    case 'setMachines':
    case 'dropMachine':
    case 'planSchedules':
    case 'checkMachines':
    case 'migrateMachine':
    case 'acceptMachine':
    case 'resetMachineDate':
    // Each command in a batch is checked separately.
    case 'joined':
    // Access control records have a separate size limit, which `rights.ts` checks.
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
    // A machine command's growth is known only after it has run: `OpenMachines` checks it then.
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

/** The growth by one record whose names, key and value have `contentBytes` in total. */
function growthOfRecord(contentBytes: number): number {
  return RECORD_BYTES + 2 * contentBytes;
}

function growthOfTxn(state: RegistryState, { success, failure }: TxnCommand): number {
  return Math.max(growthOfBranch(state, success), growthOfBranch(state, failure));
}

function growthOfBranch(state: RegistryState, ops: readonly TxnOp[]): number {
  let bytes = 0;
  for (const op of ops) bytes += growthOfOp(state, op);
  return bytes;
}

function growthOfOp(state: RegistryState, op: TxnOp): number {
  switch (op.type) {
    case 'txn':
      return growthOfTxn(state, op);
    case 'increment':
      return growthOfRecord(op.key.length);
    case 'expire': {
      const record = state.store.find(op.key)?.live;
      return record === undefined ? 0 : growthOfRecord(op.key.length + record.valueLength);
    }
    case 'put':
    case 'leasePut': {
      // A put that keeps the value stores it again, since history holds the earlier version.
      const length = op.value?.length ?? state.store.find(op.key)?.live?.valueLength ?? 0;
      return growthOfRecord(op.key.length + length);
    }
    case 'delete':
    case 'deleteRange':
    case 'get':
    case 'range':
    case 'machine':
      return 0;
    default:
      return unreachable(op);
  }
}

/** Removing a TTL writes a new version of the key, with a copy of its value. */
function growthOfPersist({ store }: RegistryState, key: ByteString): number {
  const record = store.find(key)?.live;
  return record?.expiresAt === undefined ? 0 : growthOfRecord(key.length + record.valueLength);
}
