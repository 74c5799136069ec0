/** The permissions that each client request requires. */
import { unreachable } from '../../base/index.ts';
import type { Diagnostic, Request } from '../../protocol/index.ts';
import {
  ADMIN,
  BACKUP,
  isReserved,
  NOTHING,
  OPERATE,
  own,
  parseQueueKey,
  READ_ALL,
  readKey,
  readRange,
  seeLock,
  type ByteString,
  type OpenSessions,
  type Requirements,
} from '../../registry/index.ts';

/** The registry state on which the required permissions of watches depend. */
export interface WatchedState extends OpenSessions {
  /** See `RegistryView.keyOfQueueEntry`. */
  keyOfQueueEntry(name: ByteString, from: number): ByteString;
}

/**
 * Returns the permissions that a request requires. Commands and queries need none here: the
 * registry authorizes them when it executes them, and the leader authorizes session renewals.
 */
export function permissionsForRequest(request: Request, now: WatchedState): Requirements {
  switch (request.type) {
    case 'propose':
    case 'query':
    case 'leaderQuery':
    case 'status':
    case 'login':
      return NOTHING;
    // These requests only control earlier ones on the same connection, which were already
    // authorized.
    case 'cancel':
    case 'watchCredit':
    case 'watchProgress':
      return NOTHING;
    case 'watch':
      return permissionsForWatch(request, now);
    case 'awaitGrant':
      return [own(request.session)];
    case 'backup':
      return BACKUP;
    case 'member':
      return ADMIN;
    case 'transfer':
      return OPERATE;
    case 'maintain':
      return request.action === 'reinstall' ? ADMIN : OPERATE;
    case 'examine':
      return permissionsForDiagnostics(request.diagnostic);
    default:
      return unreachable(request);
  }
}

/**
 * Returns the permissions that a watch requires. A watch for broken locks reports lock queue
 * entries under keys made by `queueKey`, so a range that starts at such a key also requires the
 * permission to see that lock.
 */
function permissionsForWatch(
  request: Extract<Request, { type: 'watch' }>,
  now: WatchedState,
): Requirements {
  const { start, from, isPlace, filter } = request;
  if (isPlace === true) return permissionsForEntry(start, now.keyOfQueueEntry(start, from), now);
  const required = readRange(request, now);
  const lock = filter.causes.includes('broken') ? QUEUE_KEY_PARTS.exec(start)?.[1] : undefined;
  return lock === undefined ? required : [...required, seeLock(lock)];
}

/**
 * Returns the permissions to watch a lock queue entry that is stored under `key`. At cluster level
 * 1, entries had ordinary keys, which a client may have reused for data, so such a key must be
 * readable too.
 */
function permissionsForEntry(name: ByteString, key: ByteString, now: OpenSessions): Requirements {
  const queueEntry = parseQueueKey(name);
  const required = queueEntry !== undefined && isReserved(key) ? [] : readKey(key, now);
  return queueEntry === undefined ? required : [seeLock(queueEntry.name), ...required];
}

const QUEUE_KEY_PARTS = /^([^]+)\/[0-9a-f]{0,16}$/;

/** Diagnostics that HTTP serves without authentication need no permission here either. */
function permissionsForDiagnostics(diagnostic: Diagnostic): Requirements {
  switch (diagnostic.type) {
    case 'metrics':
      return NOTHING;
    case 'logLevel':
    case 'log':
    case 'configuration':
    case 'process':
    case 'profile':
      return OPERATE;
    case 'machines':
      return diagnostic.values ? [...OPERATE, ...READ_ALL] : OPERATE;
    default:
      return unreachable(diagnostic);
  }
}
