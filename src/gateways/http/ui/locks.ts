import type { LockDetails, LockQueueEntry, Registry } from '../../../client/index.ts';
import type { LockBreak, LocksView, LockView, QueueEntryView } from '../page/data.ts';
import { KnownSessions, mentions, namesOf } from './known-sessions.ts';
import type { LoginAccess } from '../http-node.ts';
import { foldersOf, readParts, type Part } from './readable-ranges.ts';
import { dateIn, LOCAL, readAt, type PointInTime } from './point-in-time.ts';
import { TIMEOUT } from './key.ts';
import { bytesOf, keyAt, keyIn, limitIn, markOf, numberIn, textOf } from './parameters.ts';

/** The maximum number of waiting sessions listed for each lock. */
const MAX_WAITING = 50;
/** The most locks that a search scans for one page. */
const MAX_SEARCHED = 2_000;

export async function locksView(
  registry: Registry,
  pointInTime: PointInTime,
  query: URLSearchParams,
  { seesLocks, seesSessions }: LoginAccess,
): Promise<LocksView> {
  const sessions = new KnownSessions(registry, pointInTime, seesSessions);
  const source = { registry, pointInTime, sessions };
  const name = keyIn(query, 'name');
  if (name !== undefined) return oneLock(name, source);
  const { views, next } = await readParts(
    foldersOf(seesLocks),
    { after: keyAt(query.get('after')), limit: limitIn(query) },
    (part, limit) => locksIn(part, source, query, limit),
    ({ locks }) => locks.length,
  );
  const revision = views[0]?.revision ?? pointInTime.timeline.newest.revision;
  const found = views.flatMap(({ locks }) => locks);
  return { revision, locks: await withGrants(found, registry), ...(next && { next }) };
}

/** Adds to each holder when it got the lock. */
async function withGrants(locks: readonly LockView[], registry: Registry): Promise<LockView[]> {
  const asked = locks.flatMap(({ name, holders }) =>
    holders.map(({ session, token }) => ({ name: bytesOf(name, 'name'), session, token })),
  );
  const dates = (await registry.grantDates(asked, LOCAL)).values();
  const withGrant = (holder: QueueEntryView): QueueEntryView => {
    const date = dates.next().value;
    return date === undefined ? holder : { ...holder, grantedAt: date.getTime() };
  };
  return locks.map((lock) => ({ ...lock, holders: lock.holders.map(withGrant) }));
}

/** Releases a holder's lock by force. `body` is an unvalidated `LockBreak`. */
export async function breakLock(registry: Registry, body: unknown): Promise<object> {
  // The registry checks the types of the other fields.
  const { name, token, reason } = Object(body) as LockBreak;
  await registry.breakLock(bytesOf(name, 'name'), token, reason, { timeout: TIMEOUT });
  return {};
}

async function locksIn(
  part: Part,
  source: Source,
  query: URLSearchParams,
  limit: number,
): Promise<LocksView> {
  const { registry, pointInTime } = source;
  const isWanted = wantedIn(query);
  const onlyWaited = query.has('waited');
  const locks: LockView[] = [];
  const within = part.name.length === 0 ? {} : { prefix: part.name };
  let after = keyAt(query.get('after'));
  for (let searched = 0; ;) {
    const place = { ...within, limit, ...(after && { after }) };
    const page = await registry.locks({ ...readAt(pointInTime), ...place });
    const revision = pointInTime.revision ?? page.revision;
    const next = (): LocksView => ({ revision, locks, ...(after && { next: markOf(after) }) });
    for (const lock of page.locks) {
      if (locks.length >= limit) return next();
      after = lock.nameBytes;
      searched++;
      if (onlyWaited && lock.waiting === 0) continue;
      const view = await viewOf(lock, source);
      if (isWanted(lock, view)) locks.push(view);
    }
    if (!page.more) return { revision, locks };
    if (locks.length >= limit || searched >= MAX_SEARCHED) return next();
  }
}

/** A list with only this lock; empty if the lock is not held. */
async function oneLock(name: Uint8Array, source: Source): Promise<LocksView> {
  const { registry, pointInTime } = source;
  // The lock is the first under its own name as a prefix, since a name sorts before longer ones.
  const page = await registry.locks({ ...readAt(pointInTime), prefix: name, limit: 1 });
  const found = page.locks.filter(({ nameBytes }) => Buffer.compare(nameBytes, name) === 0);
  const locks = await Promise.all(found.map((lock) => viewOf(lock, source)));
  return {
    revision: pointInTime.revision ?? page.revision,
    locks: await withGrants(locks, registry),
  };
}

/** Returns the query's filter for locks: by a session in the queue, or by a search text. */
function wantedIn(query: URLSearchParams): (lock: LockDetails, view: LockView) => boolean {
  const search = (query.get('search') ?? '').toLowerCase();
  const session = numberIn(query, 'session');
  return (lock, view) => {
    const queueEntries = [...view.holders, ...view.waiting];
    if (session !== undefined) return queueEntries.some((place) => place.session === session);
    return (
      lock.name.toLowerCase().includes(search) ||
      queueEntries.some((place) => mentions(search, { ...place, id: place.session }))
    );
  };
}

interface Source {
  readonly registry: Registry;
  readonly pointInTime: PointInTime;
  readonly sessions: KnownSessions;
}

async function viewOf(lock: LockDetails, source: Source): Promise<LockView> {
  const { mode, limit, permits } = lock;
  const queueEntries = await queueEntriesOf(lock, source);
  const views = await Promise.all(queueEntries.map((place) => queueEntryOf(place, source)));
  return {
    name: textOf(lock.nameBytes),
    mode,
    ...(mode === 'semaphore' ? { limit, permits } : {}),
    holders: views.filter((_, i) => queueEntries[i]!.held),
    waiting: views.filter((_, i) => !queueEntries[i]!.held),
    waitingCount: lock.waiting,
  };
}

/** The holders, and the first sessions that wait. */
async function queueEntriesOf(
  { nameBytes, holders, waiting }: LockDetails,
  { registry, pointInTime }: Source,
): Promise<readonly LockQueueEntry[]> {
  if (waiting === 0) return holders;
  const queue = await registry.lockQueue(nameBytes, readAt(pointInTime));
  return [...holders, ...queue.filter(({ held }) => !held).slice(0, MAX_WAITING)];
}

async function queueEntryOf(
  place: LockQueueEntry,
  { pointInTime, sessions }: Source,
): Promise<QueueEntryView> {
  const { session, token, mode, permits, delayed, remainingMs, sinceClusterTime } = place;
  const known = await sessions.find(session);
  return {
    session,
    token,
    mode,
    ...(mode === 'semaphore' ? { permits } : {}),
    since: dateIn(pointInTime, sinceClusterTime),
    ...(remainingMs === undefined ? {} : { remainingMs }),
    ...(known === undefined ? {} : { ttlMs: known.ttlMs }),
    delayed,
    ...namesOf(known),
  };
}
