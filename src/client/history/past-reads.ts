/** Reads of locks, queues and sessions as of an earlier revision. */
import { HoldfastError } from '../../base/index.ts';
import type { LockInfo, PastQuery, Revision } from '../../registry/language/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { SessionDetails } from '../api/sessions.ts';
import { answerOf, type QueryAnswer } from '../calls/answers.ts';
import { allPlaces, inPages, type SessionRange, type WholeQueue } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { pastSessionDetails } from '../sessions/session-details.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';

/** The first release whose nodes answer these queries. */
const FIRST_RELEASE = '0.2.0';

export type Read = (query: PastQuery) => Promise<QueryAnswer>;

/** Returns a function that asks with the options of one call. */
export function reader(calls: RegistryCalls, options: ReadOptions, deadline: CallDeadline): Read {
  const consistency = consistencyOf(options);
  return (query) => calls.query(query, consistency, deadline).catch(explainUnknown(FIRST_RELEASE));
}

/** For queries that older nodes cannot read. `first` is the first release that reads them. */
export function explainUnknown(first: string): (error: unknown) => never {
  return (error) => {
    const isUnknown = error instanceof HoldfastError && error.fields?.reason === 'unknown-query';
    if (!isUnknown) throw error;
    const message = `the node runs an older release: this takes ${first} or a later one`;
    throw new HoldfastError('wrong-version', message, { cause: error });
  };
}

/** The revision in a call's options; 0 when the call is about the present. */
export function revisionIn({ revision = 0 }: { readonly revision?: number }): Revision {
  return wholeNumber(revision, 'revision') as Revision;
}

/** One page of the locks that were held at a revision. */
export async function locksAt(
  calls: RegistryCalls,
  range: Pick<Extract<PastQuery, { type: 'pastLocks' }>, 'start' | 'end' | 'limit' | 'revision'>,
  options: ReadOptions,
  deadline: CallDeadline,
): Promise<{ locks: readonly LockInfo[]; revision: Revision; time: number; more: boolean }> {
  const read = reader(calls, options, deadline);
  let { start } = range;
  for (;;) {
    const answer = answerOf(await read({ ...range, type: 'pastLocks', start }), 'pastLocks');
    const { locks, revision, time, next } = answer;
    // A node may have looked at many names without finding a lock that was held.
    if (locks.length > 0 || next === undefined) {
      return { locks, revision, time, more: next !== undefined };
    }
    start = next;
  }
}

/** All places in a lock's queue at a revision. `time` is that at which the revision was made. */
export function queueAt(
  calls: RegistryCalls,
  name: string,
  revision: Revision,
  options: ReadOptions,
  deadline: CallDeadline,
): Promise<WholeQueue> {
  const read = reader(calls, options, deadline);
  return allPlaces((after) => read({ type: 'pastQueue', name, revision, after, limit: 0 }));
}

/** Sessions that were open at a revision. */
export async function sessionsAt(
  calls: RegistryCalls,
  revision: Revision,
  range: SessionRange,
  options: ReadOptions,
  deadline: CallDeadline,
): Promise<readonly SessionDetails[]> {
  const read = reader(calls, options, deadline);
  const sessions = await inPages(range, async (piece) => {
    const query = { type: 'pastSessions', revision, ...piece } as const;
    return answerOf(await read(query), 'pastSessions');
  });
  return sessions.map(pastSessionDetails);
}
