import { HoldfastError } from '../../base/index.ts';
import { queueKey, type LockMode, type QueueEntryRef } from '../../registry/schema/index.ts';
import { isHeldBack } from '../link/errors.ts';
import type { WatchAttachment, WatchResponse } from '../link/link.ts';
import type { ForeignDeadline } from '../sessions/foreign-deadline.ts';
import { pause, type WaitEnd } from '../time/waiting.ts';
import { watchQueueEntry } from '../watches/open-watch.ts';
import { watchUntil, type OpenWatch } from '../watches/watch-until.ts';
import type { WatchEvent } from '../api/watches.ts';
import { resultOf, type QueryResult, unexpectedResult } from '../calls/results.ts';
import { isTemporary, retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

/** A session's entry in a lock's queue. */
export interface QueueEntry extends QueueEntryRef {
  readonly mode: LockMode;
}

/** Whether a queue entry held the lock at a revision. */
interface QueueEntryState {
  readonly held: boolean;
  readonly revision: number;
}
export interface Queued extends QueueEntry, QueueEntryState {}

/** A queue entry that was granted the lock, with a revision at which it held it. */
export interface HeldEntry extends QueueEntry {
  readonly revision: number;
  /** Set if the session belongs to another client. */
  readonly deadline?: ForeignDeadline | undefined;
}

/** Timeout of one query for the state of a lock queue entry. A query that times out is retried. */
const QUERY_TIMEOUT_MS = 5_000;
/**
 * How long to wait for the connected node to report a grant before querying the cluster. A
 * partitioned node keeps its connections open and would never report it.
 */
const TRUST_NODE_MS = 10_000;
/** The pause between two queries for a held lock whose watch the node has no room for. */
const POLL_MS = 1_000;
/** The longest pause between two attempts to join a queue during the hold after a recovery. */
const HOLD_POLL_MS = 500;

/**
 * Repeats `join` while a recovered cluster holds it back, up to the time `untilMs`. The pauses are
 * outside the client's queue of writes, so its other writes go on.
 */
export async function afterHold<T>(
  { environment }: RegistryCalls,
  join: () => Promise<T>,
  untilMs: number,
  end: WaitEnd,
): Promise<T> {
  for (;;) {
    try {
      return await join();
    } catch (error) {
      if (!isHeldBack(error)) throw error;
      const leftMs = untilMs - environment.now();
      if (leftMs <= 0) throw new HoldfastError('lock-timeout', (error as Error).message);
      await pause(Math.min(leftMs, HOLD_POLL_MS), environment, end.signal);
      end.throwIfEnded();
    }
  }
}

/**
 * Waits until a queue entry is granted the lock, and returns a revision at which it held the lock.
 * A node reports the grant once it has applied the log entry that contains it. That log entry is
 * committed, and a grant lasts until the session leaves the queue, so no confirming query is
 * needed. Nodes only notify sessions whose queue entry was granted or removed.
 */
export async function untilHeld(
  calls: RegistryCalls,
  queued: Queued,
  end: WaitEnd,
): Promise<number> {
  let state: QueueEntryState = queued;
  while (!state.held) {
    state = (await awaitNode(calls, queued, end)) ?? (await queryQueueEntry(calls, queued, end));
  }
  return state.revision;
}

/**
 * Waits for the connected node to report that the queue entry is granted or gone. Returns undefined
 * after `TRUST_NODE_MS`. The request is sent as a watch, because the link moves watches, but not
 * ordinary calls, away from a node that may be partitioned.
 */
async function awaitNode(
  calls: RegistryCalls,
  { name, session, token }: QueueEntry,
  end: WaitEnd,
): Promise<QueueEntryState | undefined> {
  end.throwIfEnded();
  let cancelTimer: (() => void) | undefined;
  let waiting: WatchAttachment | undefined;
  const result = new Promise<WatchResponse | undefined>((resolve, reject) => {
    cancelTimer = calls.environment.setTimer(TRUST_NODE_MS, () => resolve(undefined));
    waiting = calls.link.watch({
      wanted: true,
      request: (id) => ({ type: 'awaitGrant', id, name, session, token }),
      response: resolve,
      ended: reject,
    });
  });
  try {
    const response = await end.race(result);
    if (response === undefined) return undefined;
    if (response.type !== 'ok') throw unexpectedResult(response.type);
    return entryStateIn(calls.read(response.payload));
  } finally {
    cancelTimer?.();
    waiting?.close();
  }
}

function entryStateIn(result: QueryResult): QueueEntryState {
  return resultOf(result, 'lockPlace');
}

/**
 * Whether an event on a queue entry's key means that the lock was lost: the key was deleted, or it
 * only remains for the lock-delay.
 */
function hasEnded(event: WatchEvent): boolean {
  return event.type === 'delete' || event.record.session === undefined;
}

/** Waits until the lock is lost. Rejects with the reason, or with the error that ended the wait. */
export async function untilLost(
  calls: RegistryCalls,
  queueEntry: QueueEntry,
  heldAtRevision: number,
  end: WaitEnd,
): Promise<never> {
  const name = queueKey(queueEntry.name, queueEntry.session);
  let revision = heldAtRevision;
  for (;;) {
    const watch: OpenWatch = (from, signal) => watchQueueEntry(calls, name, from, signal);
    try {
      await watchUntil(calls, watch, revision, end, hasEnded);
    } catch (error) {
      if (!isTemporary(error)) throw error;
      await pause(POLL_MS, calls.environment, end.signal);
      end.throwIfEnded();
    }
    ({ revision } = await queryQueueEntry(calls, queueEntry, end));
  }
}

/**
 * Queries the state of a queue entry, with retries until the cluster responds. Throws `not-held` if
 * the entry is not in the queue, and `session-expired` if its session has ended.
 */
async function queryQueueEntry(
  calls: RegistryCalls,
  queueEntry: QueueEntry,
  end: WaitEnd,
): Promise<QueueEntryState> {
  const { environment } = calls;
  const { name, session, token } = queueEntry;
  const query = { type: 'lockPlace', name, session, token } as const;
  const ask = (): Promise<QueryResult> => {
    const deadline = { deadlineMs: environment.now() + QUERY_TIMEOUT_MS, signal: end.signal };
    return calls.query(query, 'linearizable', deadline);
  };
  return entryStateIn(await retryWithBackoff(ask, environment, end.signal));
}
