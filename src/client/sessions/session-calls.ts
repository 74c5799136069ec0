/** The calls of the `Registry` that list and close the sessions of any client. */
import type { Consistency } from '../../base/index.ts';
import type { Revision, SessionId, SessionInfo } from '../../registry/schema/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { SessionsOptions } from '../api/session-list.ts';
import type { SessionDetails } from '../api/sessions.ts';
import { NO_SESSION } from '../calls/acting-session.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { reader, revisionIn } from '../history/past-reads.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import { pastSessionDetails, sessionDetails } from './session-details.ts';

export async function closeSession(
  calls: RegistryCalls,
  id: number,
  options?: CallOptions,
): Promise<void> {
  const session = wholeNumber(id, 'session') as SessionId;
  const command = { type: 'closeSession', session } as const;
  await calls.proposeAs(command, NO_SESSION, calls.deadline(options, 'call'), true);
}

export async function listSessions(
  calls: RegistryCalls,
  options: SessionsOptions,
): Promise<readonly SessionDetails[]> {
  const deadline = calls.deadline(options, 'sessions');
  const revision = revisionIn(options);
  const { after = 0, limit = 0 } = options;
  const range = { after: wholeNumber(after, 'after'), limit: wholeNumber(limit, 'limit') };
  if (revision !== 0) return sessionsAt(calls, revision, range, options, deadline);
  const found = await openSessions(calls, range, consistencyOf(options), deadline);
  return found.map(sessionDetails);
}

/** Which sessions to read: at most `limit` with ids above `after`. A limit of 0 means all. */
interface SessionRange {
  readonly after: number;
  readonly limit: number;
}

/** Reads open sessions, in pages. The result may contain sessions that ended during the read. */
function openSessions(
  calls: RegistryCalls,
  range: SessionRange,
  consistency: Consistency,
  deadline: CallDeadline,
): Promise<readonly SessionInfo[]> {
  return inPages(range, async (page) => {
    const query = { type: 'sessions', ...page } as const;
    return resultOf(await calls.query(query, consistency, deadline), 'sessions');
  });
}

/** Reads pages of sessions until `limit` sessions were read or there are no more. */
async function inPages<Session extends { readonly id: number }>(
  { after, limit }: SessionRange,
  read: (page: SessionRange) => Promise<{ sessions: readonly Session[]; more: boolean }>,
): Promise<readonly Session[]> {
  const found: Session[] = [];
  for (;;) {
    const left = limit === 0 ? 0 : limit - found.length;
    const page = await read({ after: found.at(-1)?.id ?? after, limit: left });
    for (const session of page.sessions) found.push(session);
    if (!page.more || (limit !== 0 && found.length >= limit)) return found;
  }
}

/** Reads the sessions that were open at a revision. */
async function sessionsAt(
  calls: RegistryCalls,
  revision: Revision,
  range: SessionRange,
  options: ReadOptions,
  deadline: CallDeadline,
): Promise<readonly SessionDetails[]> {
  const read = reader(calls, options, deadline);
  const sessions = await inPages(range, async (page) => {
    const query = { type: 'pastSessions', revision, ...page } as const;
    return resultOf(await read(query), 'pastSessions');
  });
  return sessions.map(pastSessionDetails);
}
