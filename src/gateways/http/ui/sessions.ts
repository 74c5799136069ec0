import type { Registry, SessionDetails } from '../../../client/index.ts';
import type { SessionsView, SessionView } from '../page/data.ts';
import { KnownSessions, mentions } from './known-sessions.ts';
import { dateIn, readAt, type PointInTime } from './point-in-time.ts';
import { limitIn, numberIn } from './parameters.ts';

/** The number of sessions read per query. */
const PAGE_SIZE = 1_000;
/** The most sessions that a search scans for one page. */
const MAX_SEARCHED = 20_000;

export async function sessionsView(
  registry: Registry,
  pointInTime: PointInTime,
  query: URLSearchParams,
): Promise<SessionsView> {
  const search = (query.get('search') ?? '').toLowerCase();
  const wanted = numberIn(query, 'session');
  const limit = limitIn(query);
  const revision = pointInTime.revision ?? pointInTime.timeline.newest.revision;
  if (wanted !== undefined) {
    const found = await new KnownSessions(registry, pointInTime).find(wanted);
    return { revision, sessions: found === undefined ? [] : [viewOf(found, pointInTime)] };
  }
  const sessions: SessionView[] = [];
  let after = numberIn(query, 'after') ?? 0;
  for (let searched = 0; searched < MAX_SEARCHED;) {
    const page = await registry.sessions({ ...readAt(pointInTime), after, limit: PAGE_SIZE });
    for (const session of page) {
      if (sessions.length >= limit) return { revision, sessions, next: String(after) };
      after = session.id;
      searched++;
      if (search === '' || mentions(search, session)) sessions.push(viewOf(session, pointInTime));
    }
    if (page.length < PAGE_SIZE) return { revision, sessions };
  }
  return { revision, sessions, next: String(after) };
}

function viewOf(session: SessionDetails, pointInTime: PointInTime): SessionView {
  const { id, label, ttlMs, keys, client } = session;
  const openedAt = dateIn(pointInTime, session.sinceClusterTime);
  return { id, label, openedAt, ttlMs, keys, ...(client && { client }) };
}
