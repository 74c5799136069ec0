/** Queries for the sessions at an earlier revision, and for the sessions that made changes. */
import { MAX_PAGE_BYTES } from './key-limits.ts';
import { checkRevision, resolveRevision, timeOfRevision } from './revision-times.ts';
import { Page } from './page.ts';
import { registryError } from '../limit-checks.ts';
import { MAX_ASKED, type PastQuery, type PastSession } from '../schema/past-types.ts';
import { GUEST } from '../schema/built-in-rights.ts';
import { changeAt } from '../store/history.ts';
import { type Actor, sessionOf } from '../store/key-version.ts';
import type { RegistryState } from '../state.ts';
import type { Session } from '../store/session-table.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { Revision, SessionId } from '../schema/basics.ts';

/** The bytes that a session counts for in a page, in addition to its label and metadata. */
const SESSION_BYTES = 64;

export function sizeOfSession({ label, metadata }: Pick<Session, 'label' | 'metadata'>): number {
  return SESSION_BYTES + label.length + metadata.length;
}

/** Looks up the sessions that this replica knows, as many as fit in a response. */
export function findSessions(state: RegistryState, ids: ReadonlySet<SessionId>): PastSession[] {
  const sessions: PastSession[] = [];
  let bytesLeft = MAX_PAGE_BYTES;
  for (const id of ids) {
    const session = findSession(state, id);
    if (session === undefined) continue;
    bytesLeft -= sizeOfSession(session);
    if (bytesLeft < 0) break;
    sessions.push(session);
  }
  return sessions;
}

/**
 * Whether a login may see an open or ended session. Users see their own sessions, and the
 * `sessions` permission shows all.
 */
export function maySeeSession(
  { store, ended, rights }: RegistryState,
  login: number,
  id: SessionId,
): boolean {
  if (rights.may(login, { type: 'power', power: 'sessions' })) return true;
  const user = rights.userOf(login);
  // Anonymous clients all share the user `GUEST`, so ownership would expose each other's sessions.
  return user !== GUEST && (store.sessions.get(id) ?? ended.get(id))?.owner === user;
}

/** Returns the session that made each revision. */
export function authors(
  state: RegistryState,
  { revisions }: Extract<PastQuery, { type: 'authors' }>,
): QueryResponse {
  if (revisions.length > MAX_ASKED) {
    const rule = `at most ${MAX_ASKED} at once`;
    return registryError(
      'invalid-argument',
      `the authors of ${revisions.length} revisions: ${rule}`,
    );
  }
  const found = revisions.map((revision) => sessionOf(actorOf(state, revision)));
  const sessions = findSessions(state, new Set(found));
  return { type: 'authors', revision: state.store.revision, authors: found, sessions };
}

/** The session or user that made a revision, as far as this replica knows it. */
function actorOf({ store }: RegistryState, revision: Revision): Actor {
  const changes = store.history.at(revision);
  return changes === undefined ? 0 : changeAt(changes, 0).actor;
}

/** Returns the users that own sessions or made revisions, as far as this replica knows them. */
export function owners(
  state: RegistryState,
  { sessions, revisions }: Extract<PastQuery, { type: 'owners' }>,
): QueryResponse {
  const { store, ended, rights } = state;
  const count = sessions.length + revisions.length;
  if (count > MAX_ASKED) {
    const rule = `at most ${MAX_ASKED} at once`;
    return registryError(
      'invalid-argument',
      `the users of ${count} sessions or revisions: ${rule}`,
    );
  }
  const actors = [...sessions, ...revisions.map((revision) => actorOf(state, revision))];
  const found = actors.map((actor) => {
    const session = sessionOf(actor);
    const owner = (store.sessions.get(session) ?? ended.get(session))?.owner ?? GUEST;
    const id = actor < 0 ? -actor : owner;
    return { id, name: rights.records.users.get(id)?.name ?? '' };
  });
  return { type: 'owners', revision: store.revision, owners: found };
}

function findSession({ store, ended }: RegistryState, id: SessionId): PastSession | undefined {
  const open = store.sessions.get(id);
  if (open !== undefined) return openSession(open);
  const session = ended.get(id);
  return session === undefined ? undefined : endedSession(session);
}

export function openSession(session: Session): PastSession {
  const { id, ttlMs, label, metadata, openedAt, trapExits, keys } = session;
  return { id, ttlMs, label, metadata, openedAt, trapExits, keys: keys.length, end: undefined };
}

type Ended = NonNullable<ReturnType<RegistryState['ended']['get']>>;

function endedSession(session: Ended): PastSession {
  const { id, ttlMs, label, metadata, openedAt, trapExits, endedAt, why } = session;
  const end = { time: endedAt, why };
  return { id, ttlMs, label, metadata, openedAt, trapExits, keys: 0, end };
}

/** Returns one page of the sessions that were open at a revision, ordered by id. */
export function pastSessions(
  state: RegistryState,
  query: Extract<PastQuery, { type: 'pastSessions' }>,
): QueryResponse {
  const { after, limit } = query;
  const revision = resolveRevision(state, query.revision);
  const rejection = checkRevision(state, revision);
  if (rejection !== undefined) return rejection;
  const { store, ended } = state;
  const isLatest = revision === store.revision;
  const endOfRevision = isLatest ? Infinity : timeOfRevision(state, (revision + 1) as Revision);
  const wasOpened = ({ openedAfter, openedAt }: Pick<Session, 'openedAfter' | 'openedAt'>) =>
    openedAfter === undefined ? openedAt <= endOfRevision : openedAfter <= revision;
  const gone = [...ended.values()].filter(
    (session) => session.id > after && session.revision > revision && wasOpened(session),
  );
  gone.sort((a, b) => a.id - b.id);
  function* openThen(): Generator<Session> {
    for (const session of store.sessions.after(after)) {
      // Sessions are in order of opening, so all further ones were opened later too.
      if (!wasOpened(session)) return;
      yield session;
    }
  }
  const page = new Page<PastSession>(limit);
  for (const session of inOrder(openThen(), gone)) {
    if (!page.add(session, sizeOfSession(session))) break;
  }
  return { type: 'pastSessions', revision: store.revision, sessions: page.items, more: page.more };
}

/** Merges open and ended sessions, ordered by id. */
function* inOrder(open: Iterable<Session>, gone: readonly Ended[]): Generator<PastSession> {
  let next = 0;
  for (const session of open) {
    while (next < gone.length && gone[next]!.id < session.id) yield endedSession(gone[next++]!);
    yield openSession(session);
  }
  while (next < gone.length) yield endedSession(gone[next++]!);
}
