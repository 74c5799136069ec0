/** The permissions that each client query requires. */
import { unreachable } from '../../base/index.ts';
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type { SessionId } from '../schema/basics.ts';
import { JOBS } from '../schema/job-types.ts';
import { QueryKind } from '../schema/machine-kinds.ts';
import type { MachineQuery } from '../schema/machine-types.ts';
import type { RegistryQuery } from '../schema/query-types.ts';
import {
  ADMIN,
  keysIn,
  named,
  NOTHING,
  OPERATE,
  own,
  SEE_SESSIONS,
  seeLock,
  seeLocks,
  type Requirements,
} from './permissions.ts';
import { READ_ALL, readKey, readRange } from './raw-key-permissions.ts';
import type { AuthorizationState } from './authorization-state.ts';

/**
 * Returns the permissions that a query requires. Reads of earlier revisions are checked against the
 * current permissions too.
 */
export function permissionsForQuery(query: RegistryQuery, now: AuthorizationState): Requirements {
  switch (query.type) {
    case 'get':
      // `query.ts` repeats this check as a fast path for keys that are not reserved.
      return readKey(query.key, now);
    case 'range':
      return readRange(query, now);
    case 'locks':
    case 'pastLocks':
      return seeLocks(query);
    case 'lockQueue':
    case 'pastQueue':
      return [seeLock(query.name)];
    case 'grants':
      return query.holders.map(({ name }) => seeLock(name));
    case 'lockPlace':
      return [own(query.session)];
    case 'changes':
      // A query over all keys also lists changes of maps, tables and machines, so it requires read
      // permission on those too.
      return query.start <= FIRST_CLIENT_KEY && query.end === undefined
        ? READ_ALL
        : keysIn('read', query);
    case 'sessions': {
      // Clients look up their own session as a page of one, so owning that session is enough.
      const next = (query.after + 1) as SessionId;
      if (query.limit !== 1 || !now.isOpen(next)) return SEE_SESSIONS;
      return [{ type: 'either', anyOf: [...SEE_SESSIONS, own(next)] }];
    }
    case 'session': {
      const session = query.session === 0 ? now.sessionWith(query.lease) : query.session;
      // The response lists the session's key names. `own` also admits operators, which reveals
      // nothing new: they can see all key names in hash trees.
      return session === undefined ? NOTHING : [own(session)];
    }
    case 'pastSessions':
    case 'authors':
    case 'owners':
      return SEE_SESSIONS;
    case 'machine':
      // The machine of jobs checks the permission on each queue.
      return query.machine === JOBS ? NOTHING : permissionsForMachineQuery(query);
    case 'treeHash':
    case 'treeBucket':
    case 'treeKeys':
    case 'resetTree':
      return OPERATE;
    case 'rights':
      return query.all ? ADMIN : NOTHING;
    case 'stats':
    case 'limits':
    case 'timeline':
      return NOTHING;
    default:
      return unreachable(query);
  }
}

function permissionsForMachineQuery({ machine, body: [kind] }: MachineQuery): Requirements {
  // An `encode` query only prepares a command for proposing, so it requires write permission.
  if (kind === QueryKind.encode) return [named('machines', 'write', machine)];
  const read = named('machines', 'read', machine);
  // Reading the raw state requires `operate`, because the machine's `query` may hide parts of the
  // state from ordinary readers.
  return kind === QueryKind.state ? [read, ...OPERATE] : [read];
}
