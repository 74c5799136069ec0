import { finish, MalformedBytesError, unreachable, type ErrorFields } from '../base/index.ts';
import { askMachine, checkNotDiverged } from './commands/machines.ts';
import { checkSoughtKey } from './queries/key-limits.ts';
import { decodeQuery, isTreeQuery, UnknownQueryError } from './schema/codec/query.ts';
import { pastGet } from './schema/codec/range.ts';
import { runRangeQuery } from './queries/range-query.ts';
import { type Leases, listLocks, lockPlace, lockQueue, timeOf } from './queries/locks.ts';
import { CurrentAuthorizationState } from './authorization/authorization-state.ts';
import { FIRST_CLIENT_KEY } from './schema/reserved-keys.ts';
import { authorize } from './authorization/authorize.ts';
import { permissionsForQuery } from './authorization/query-permissions.ts';
import { registryError } from './limit-checks.ts';
import type { RegistryState } from './state.ts';
import type { Steps } from './steps.ts';
import { sessionWithKeys } from './queries/session-keys.ts';
import { shownRights } from './queries/rights.ts';
import { runTreeQuery } from './queries/hash-trees.ts';
import { listChanges } from './queries/changes.ts';
import { grants } from './queries/lock-grants.ts';
import { pastLocks, pastQueue } from './queries/past-locks.ts';
import { Page } from './queries/page.ts';
import {
  authors,
  maySeeSession,
  openSession,
  owners,
  pastSessions,
  sizeOfSession,
} from './queries/past-sessions.ts';
import { REGISTRY } from './machine-digests.ts';
import { timeline } from './queries/revision-times.ts';
import type { QueryResponse, RegistryQuery } from './schema/query-types.ts';
import type { KeyView, SessionInfo } from './schema/types.ts';
import type { ByteString, Revision } from './schema/basics.ts';

/** A get of a past revision is a range of one key. */
export type GetResponse = Extract<QueryResponse, { type: 'get' | 'range' }>;

/**
 * Runs a query for a login on the current state. Malformed queries never make it throw. For a range
 * it returns steps: see `runRangeQuery`.
 */
export function runQuery(
  state: RegistryState,
  leases: Leases,
  bytes: Uint8Array,
  login: number,
): QueryResponse | Steps<QueryResponse> {
  let query: RegistryQuery;
  try {
    query = decodeQuery(bytes);
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    const fields: ErrorFields =
      error instanceof UnknownQueryError ? { reason: 'unknown-query' } : {};
    return registryError('invalid-command', `the query cannot be read: ${error.message}`, fields);
  }
  const { rights } = state;
  const isAllowed = query.type === 'get' ? mayGet(state, query.key, login) : rights.isOpen;
  const rejection = isAllowed
    ? undefined
    : authorize(rights, login, permissionsForQuery(query, new CurrentAuthorizationState(state)));
  if (rejection !== undefined) return rejection;
  const why = checkNotDiverged(state, REGISTRY)?.message;
  // Operators diagnose a divergence with hash trees, and with queries of the diverged machine.
  if (why && !isTreeQuery(bytes) && !('machine' in query && checkNotDiverged(state, query.machine)))
    return registryError('wrong-version', why);
  if (query.type !== 'rights') return dispatch(state, leases, query, login);
  return shownRights(state, timeOf(state, leases), login, query);
}

/** Runs a get without its bytes. Returns undefined if `runQuery` has to decide, or rejects it. */
export function runGet(
  state: RegistryState,
  leases: Leases,
  key: ByteString,
  login: number,
  revision: Revision,
): GetResponse | undefined {
  if (!mayGet(state, key, login) || checkNotDiverged(state, REGISTRY)) return undefined;
  const time = timeForTtls(state, leases);
  const response =
    revision === 0
      ? get(state, time, key)
      : finish(runRangeQuery(state, time, pastGet(key, revision)));
  return response.type === 'get' || response.type === 'range' ? response : undefined;
}

/** A quick check for the usual case. If it fails, `authorize` may still allow the get. */
function mayGet({ rights }: RegistryState, key: ByteString, login: number): boolean {
  return rights.isOpen || (key >= FIRST_CLIENT_KEY && rights.mayUseKey(login, 'read', key));
}

function dispatch(
  state: RegistryState,
  leases: Leases,
  query: Exclude<RegistryQuery, { type: 'rights' }>,
  login: number,
): QueryResponse | Steps<QueryResponse> {
  const { store } = state;
  const { revision } = store;
  switch (query.type) {
    case 'get':
      return get(state, timeForTtls(state, leases), query.key);
    case 'range':
      return runRangeQuery(state, timeForTtls(state, leases), query);
    case 'lockQueue':
      return lockQueue(state, leases, query);
    case 'lockPlace':
      return lockPlace(state, query);
    case 'locks':
      return listLocks(state, leases, query);
    case 'sessions':
      return listSessions(state, query, login);
    case 'session':
      return sessionWithKeys(state, query);
    case 'stats': {
      const { compactRevision } = state.compaction;
      const { liveKeys: keys, sessions, time } = store;
      return {
        type: 'stats',
        stats: { revision, compactRevision, keys, sessions: sessions.size, time },
      };
    }
    case 'limits':
      return { type: 'limits', revision, limits: state.limits };
    case 'machine':
      return askMachine(state, query, login);
    case 'pastLocks':
      return pastLocks(state, query);
    case 'pastQueue':
      return pastQueue(state, query);
    case 'pastSessions':
      return pastSessions(state, query);
    case 'timeline':
      return timeline(state, timeOf(state, leases), query);
    case 'changes':
      return listChanges(state, timeOf(state, leases), query, (id) =>
        maySeeSession(state, login, id),
      );
    case 'authors':
      return authors(state, query);
    case 'grants':
      return grants(state, timeOf(state, leases), query);
    case 'owners':
      return owners(state, query);
    case 'treeHash':
    case 'treeBucket':
    case 'treeKeys':
    case 'resetTree':
      return runTreeQuery(state, query);
    default:
      return unreachable(query);
  }
}

/** The time from which a client computes what is left of a TTL. */
function timeForTtls(state: RegistryState, leases: Leases): number {
  return Math.max(timeOf(state, leases), leases.reached ?? 0);
}

function get(state: RegistryState, time: number, key: ByteString): QueryResponse {
  const { store } = state;
  if (key.length === 0) return registryError('invalid-key', 'a key must not be empty');
  const entry = store.find(key);
  const live = entry?.live;
  const record = live === undefined || store.isDue(live) ? undefined : live;
  const view: KeyView = { record, lock: store.locks.holder(key) };
  const rejection =
    entry === undefined && view.lock === undefined ? checkSoughtKey(state, key) : undefined;
  if (rejection !== undefined) return rejection;
  return { type: 'get', revision: store.revision, time, view };
}

/** Returns one page of open sessions, ordered by id. */
function listSessions(
  { store, rights }: RegistryState,
  query: Extract<RegistryQuery, { type: 'sessions' }>,
  login: number,
): QueryResponse {
  const page = new Page<SessionInfo>(query.limit);
  for (const session of store.sessions.after(query.after)) {
    if (!page.add(openSession(session), sizeOfSession(session))) break;
  }
  // A user who looks up its own session must not learn whether further sessions exist.
  const more = page.more && rights.may(login, { type: 'power', power: 'sessions' });
  return { type: 'sessions', revision: store.revision, sessions: page.items, more };
}
