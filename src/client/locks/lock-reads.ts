/** Reads locks and their queues, as they are now or as they were at a revision. */
import type { Consistency } from '../../base/index.ts';
import {
  queueEntryKey,
  type ByteString,
  type FencingToken,
  type LockInfo,
  type LockQueueEntry as StoredEntry,
  type Revision,
  type SessionId,
} from '../../registry/schema/index.ts';
import type { Key } from '../api/common.ts';
import type { GetOptions, ReadOptions } from '../api/keys.ts';
import type { LockDetails, LockQueueEntry, LocksOptions, LocksPage } from '../api/locks.ts';
import { limited, queryLimit } from '../calls/reads.ts';
import { resultOf, type QueryResult } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { reader, revisionIn } from '../history/past-reads.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf } from '../values/arguments.ts';
import { encodeKey, pageRange } from '../values/records.ts';
import { lockDetails, lockPlace } from './lock-values.ts';

/** See `Registry.locks`. */
export async function listLocks(calls: RegistryCalls, options: LocksOptions): Promise<LocksPage> {
  const deadline = calls.deadline(options, 'locks');
  const { start, end } = pageRange(options);
  const limit = queryLimit(options.limit);
  const asked = revisionIn(options);
  const found: LockDetails[] = [];
  const read = async (from: ByteString): Promise<LocksResponse> => {
    const range = { start: from, end, limit: limit === 0 ? 0 : limit - found.length };
    if (asked !== 0) {
      const query = { type: 'pastLocks', ...range, revision: asked } as const;
      const past = resultOf(await reader(calls, options, deadline)(query), 'pastLocks');
      return { ...past, revision: asked };
    }
    const query = { type: 'locks', ...range } as const;
    const latest = resultOf(await calls.query(query, consistencyOf(options), deadline), 'locks');
    const last = latest.locks.at(-1);
    return { ...latest, next: latest.more && last ? `${last.name}\0` : undefined };
  };
  let response = await read(start);
  const { revision } = response;
  for (;;) {
    const { locks, time, next } = response;
    for (const info of locks) found.push(lockDetails(info, time));
    if (next === undefined || (limit !== 0 && found.length >= limit)) break;
    response = await read(next);
  }
  const page = limited(options.limit, found, response.next !== undefined);
  return { locks: page.items, revision, more: page.more };
}

interface LocksResponse {
  readonly locks: readonly LockInfo[];
  readonly revision: Revision;
  readonly time: number;
  /** The name at which the list continues. */
  readonly next: ByteString | undefined;
}

/** See `Registry.lockQueue`. */
export async function lockQueue(
  calls: RegistryCalls,
  name: Key,
  options: GetOptions,
): Promise<readonly LockQueueEntry[]> {
  const key = encodeKey(name, 'name');
  const deadline = calls.deadline(options, 'readAt');
  const revision = revisionIn(options);
  const { queue, time } =
    revision === 0
      ? await wholeQueue(calls, key, consistencyOf(options), deadline)
      : await queueAt(calls, key, revision, options, deadline);
  return queue.map((entry) => lockPlace(entry, time));
}

/** Reads the token of a session's queue entry; undefined without one, and at level 1. */
export async function queuedToken(
  calls: RegistryCalls,
  name: ByteString,
  session: SessionId,
  deadline: CallDeadline,
): Promise<FencingToken | undefined> {
  const query = { type: 'get', key: queueEntryKey(name, session) } as const;
  const { view } = resultOf(await calls.query(query, 'linearizable', deadline), 'get');
  return view.record?.createRevision as number | undefined as FencingToken | undefined;
}

/** A lock's queue, read in pages. It may contain sessions that left the queue during the read. */
interface WholeQueue {
  readonly queue: readonly StoredEntry[];
  /** Cluster time of the first page, in ms. */
  readonly time: number;
  /** The revision of the first page. Changes to the queue during the read have later revisions. */
  readonly revision: number;
}

/** Reads all pages of a lock's queue. */
export async function wholeQueue(
  calls: RegistryCalls,
  name: ByteString,
  consistency: Consistency,
  deadline: CallDeadline,
): Promise<WholeQueue> {
  return readWholeQueue((after) =>
    calls.query({ type: 'lockQueue', name, limit: 0, after }, consistency, deadline),
  );
}

/** Reads all pages of a lock's queue. `read` fetches the entries after a token. */
async function readWholeQueue(read: (after: number) => Promise<QueryResult>): Promise<WholeQueue> {
  let page = resultOf(await read(0), 'lockQueue');
  const { time, revision } = page;
  const queue = [...page.queue];
  while (page.more) {
    page = resultOf(await read(queue.at(-1)?.token ?? 0), 'lockQueue');
    for (const queueEntry of page.queue) queue.push(queueEntry);
  }
  return { queue, time, revision };
}

/** Reads all entries of a lock's queue at a revision. `time` is the time of that revision. */
function queueAt(
  calls: RegistryCalls,
  name: string,
  revision: Revision,
  options: ReadOptions,
  deadline: CallDeadline,
): Promise<WholeQueue> {
  const read = reader(calls, options, deadline);
  return readWholeQueue((after) => read({ type: 'pastQueue', name, revision, after, limit: 0 }));
}
