/** The permissions that each client command requires. */
import { supports, unreachable } from '../../base/index.ts';
import type { CommandOf } from '../execution-context.ts';
import { sessionIn } from '../schema/lease-id.ts';
import { isReserved } from '../schema/reserved-keys.ts';
import { parseQueueKey } from '../schema/lock-queue-keys.ts';
import type { ByteString } from '../schema/basics.ts';
import type { MapCommand } from '../schema/map-types.ts';
import type { TableCommand } from '../schema/table-types.ts';
import type { LeasePut } from '../schema/put-types.ts';
import type { RegistryCommand, TxnCommand, TxnCompare, TxnOp } from '../schema/types.ts';
import type { AuthorizationState } from './authorization-state.ts';
import {
  ADMIN,
  keysIn,
  named,
  NOTHING,
  OPERATE,
  own,
  seeLock,
  type Requirement,
  type Requirements,
} from './permissions.ts';
import { readKey, readRange } from './raw-key-permissions.ts';

/**
 * Returns the permissions that a command requires. The acting session must also belong to the user,
 * but `admit` checks that earlier, before it looks up cached results.
 */
// oxlint-disable-next-line max-lines-per-function -- one case for each command
export function permissionsForCommand(
  command: RegistryCommand,
  now: AuthorizationState,
): Requirements {
  switch (command.type) {
    case 'put':
      // Write permission also allows taking the key's lock. `authorizeCommand` in `apply.ts`
      // repeats this check as a fast path.
      return [named('keys', 'write', command.key)];
    case 'delete':
    case 'persist':
      return writeAndRead(command.key);
    case 'lock':
      return [named('keys', 'lock', command.name)];
    case 'unlock':
      return permissionsForUnlock(command, now);
    case 'breakLock':
      return [named('keys', 'lock', command.name), ...(now.isKept(command) ? [] : OPERATE)];
    case 'txn':
      return permissionsForTxn(command, now);
    case 'machine':
      // No key permissions are required: the machine's own code decides which keys it changes.
      return now.isJobs(command.machine) ? NOTHING : [named('machines', 'write', command.machine)];
    case 'closeSession':
      return [own(command.session)];
    case 'compact':
    case 'lockTree':
    case 'updateTree':
    case 'releaseTree':
      return OPERATE;
    case 'changeLimits':
    case 'dropMachine':
    case 'acceptMachine':
    case 'resetMachineDate':
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'setGuest':
    case 'putQuota':
      return ADMIN;
    case 'putLogin':
      return permissionsForLogin(command);
    case 'dropLogin':
      return permissionsForDropLogin(command, now);
    case 'openMap':
    case 'detachMap':
    case 'dropMap':
    case 'mapPut':
    case 'mapRemove':
      return permissionsForMap(command, now);
    case 'openTable':
    case 'dropTable':
    case 'tableStore':
    case 'tableErase':
    case 'tableConnect':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
    case 'acknowledgeNotices':
      return permissionsForTable(command);
    case 'openSession':
    case 'openLease':
      return NOTHING;
    // The commands in a batch are authorized one by one.
    case 'joined':
    // Nodes reject these commands when a client sends them.
    case 'expireSessions':
    case 'claimSessions':
    case 'tick':
    case 'setLimits':
    case 'setMemoryLimit':
    case 'setMachines':
    case 'planSchedules':
    case 'checkMachines':
    case 'migrateMachine':
      return ADMIN;
    default:
      return unreachable(command);
  }
}

/** Users may change their own passwords and tokens. Only an admin may assign a certificate. */
function permissionsForLogin({ login }: CommandOf<'putLogin'>): Requirements {
  return login.method.type === 'certificate' ? ADMIN : [{ type: 'user', user: login.user }];
}

function permissionsForDropLogin(
  { id }: CommandOf<'dropLogin'>,
  now: AuthorizationState,
): Requirements {
  const user = now.userOf(id);
  return user === undefined ? ADMIN : [{ type: 'user', user }];
}

/** Read permission is required too, because the result contains the existing value. */
function writeAndRead(key: ByteString): Requirements {
  return [named('keys', 'write', key), named('keys', 'read', key)];
}

/**
 * The error of a failed unlock names the lock holder. So unless the session is in the queue with
 * this token, the caller needs permission to see the lock. During a lock-delay the queue entry has
 * outlived its session and belongs to no user, so only an operator may remove it (below level 5).
 */
function permissionsForUnlock(command: CommandOf<'unlock'>, now: AuthorizationState): Requirements {
  const { name, session } = command;
  const hasQueueEntry = now.hasQueueEntry(command);
  if (now.isOpen(session)) return hasQueueEntry ? [own(session)] : [own(session), seeLock(name)];
  return hasQueueEntry ? [seeLock(name), ...OPERATE] : [seeLock(name)];
}

function permissionsForMap(command: MapCommand, now: AuthorizationState): Requirements {
  const { map } = command;
  const read = named('maps', 'read', map);
  const write = named('maps', 'write', map);
  switch (command.type) {
    case 'openMap':
      return command.created > 0 || now.hasMap(map) ? [read] : [read, write];
    case 'detachMap':
      return [read];
    case 'dropMap':
    case 'mapPut':
      return [write];
    case 'mapRemove':
      return [write, read];
    default:
      return unreachable(command);
  }
}

function permissionsForTable(command: TableCommand): Requirements {
  if (command.type === 'acknowledgeNotices') return [own(command.session)];
  const write = named('tables', 'write', command.table);
  switch (command.type) {
    case 'openTable':
    case 'dropTable':
    case 'tableErase':
      return [write];
    case 'tableStore': {
      const { connect, table } = command;
      const required = [write, named('tables', 'read', table)];
      return connect === undefined ? required : [...required, own(connect.peer)];
    }
    case 'tableConnect':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
      return [write, own(command.peer)];
    default:
      return unreachable(command);
  }
}

/** Checks both branches at every depth, so that a denial does not reveal which one would run. */
function permissionsForTxn(
  txn: TxnCommand,
  now: AuthorizationState,
  all: Requirement[] = [],
): Requirements {
  for (const compare of txn.compares) all.push(...permissionsForCompare(compare, now));
  for (const op of [...txn.success, ...txn.failure]) {
    if (op.type === 'txn') permissionsForTxn(op, now, all);
    else all.push(...permissionsForOp(op, now));
  }
  return all;
}

/**
 * A client checks that it still holds a lock by comparing the `createRevision` of its queue entry
 * with its fencing token. Permission to see the lock is enough for that comparison.
 */
function permissionsForCompare(compare: TxnCompare, now: AuthorizationState): Requirements {
  const { start, target, operator, operand } = compare;
  const isOfToken = target === 'createRevision' && operator === 'equal' && operand !== 0;
  const queueEntry = isOfToken && !isReserved(start) ? parseQueueKey(start) : undefined;
  if (queueEntry === undefined || compare.end !== `${start}\0`) return readRange(compare, now);
  const { name } = queueEntry;
  const anyOf = [named('keys', 'read', start), named('keys', 'lock', name)];
  if (supports(now.level, 'readersCompare')) anyOf.push(named('keys', 'read', name));
  return [{ type: 'either', anyOf }];
}

/**
 * A put without a value returns the existing value, so it also requires read permission. The
 * lease's session will own the key, so that session must belong to the user.
 */
function permissionsForLeasePut(put: LeasePut, now: AuthorizationState): Requirements {
  const { key, value, lease, isSession } = put;
  const required = value === undefined ? writeAndRead(key) : [named('keys', 'write', key)];
  if (lease === undefined) return required;
  const session = isSession ? sessionIn(lease) : now.sessionWith(lease);
  return session === undefined || !now.isOpen(session) ? required : [...required, own(session)];
}

function permissionsForOp(op: Exclude<TxnOp, TxnCommand>, now: AuthorizationState): Requirements {
  switch (op.type) {
    case 'put':
    case 'expire':
      return [named('keys', 'write', op.key)];
    case 'leasePut':
      return permissionsForLeasePut(op, now);
    case 'increment':
    case 'delete':
      return writeAndRead(op.key);
    case 'deleteRange':
      return keysIn('write', op);
    case 'get':
      return readKey(op.key, now);
    case 'range':
      return readRange(op, now);
    case 'machine':
      return now.isJobs(op.machine) ? NOTHING : [named('machines', 'write', op.machine)];
    default:
      return unreachable(op);
  }
}
