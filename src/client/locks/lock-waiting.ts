import { HoldfastError } from '../../base/index.ts';
import type { QueueEntryRef } from '../../registry/schema/index.ts';
import { isHeldBack } from '../link/errors.ts';
import type { WatchAttachment, WatchResponse } from '../link/link.ts';
import { pause, type WaitEnd } from '../time/waiting.ts';
import { resultOf, type QueryResult, unexpectedResult } from '../calls/results.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { fixedDeadline } from '../time/call-deadline.ts';

/** Whether a queue entry held the lock at a revision. */
interface QueueEntryState {
  readonly held: boolean;
  readonly revision: number;
}

/** Timeout of one query for the state of a lock queue entry. A query that times out is retried. */
const QUERY_TIMEOUT_MS = 5_000;
/**
 * How long to wait for the connected node to report a grant before querying the cluster. A
 * partitioned node keeps its connections open and would never report it.
 */
const TRUST_NODE_MS = 10_000;
/** The longest pause between two attempts to join a queue during the hold after a recovery. */
const HOLD_POLL_MS = 500;

/**
 * Pauses before the next attempt if a recovered cluster has held the request back, and throws after
 * any other error. The pause is outside the client's queue of writes, so its other writes go on.
 */
export async function pauseIfHeldBack(
  { environment }: RegistryCalls,
  error: unknown,
  untilMs: number,
  end: WaitEnd,
): Promise<void> {
  if (!isHeldBack(error)) throw error;
  const leftMs = untilMs - environment.now();
  if (leftMs <= 0) throw new HoldfastError('lock-timeout', (error as Error).message);
  await pause(Math.min(leftMs, HOLD_POLL_MS), environment, end.signal);
  end.throwIfEnded();
}

/**
 * Waits until a queue entry is granted the lock, and returns a revision at which it held the lock.
 * A node reports the grant once it has applied the log entry that contains it. That log entry is
 * committed, and a grant lasts until the session leaves the queue, so no confirming query is
 * needed. Nodes only notify sessions whose queue entry was granted or removed.
 */
export async function untilHeld(
  calls: RegistryCalls,
  place: QueueEntryRef,
  end: WaitEnd,
): Promise<number> {
  for (;;) {
    const state =
      (await awaitNode(calls, place, end)) ?? (await queryQueueEntry(calls, place, end));
    if (state.held) return state.revision;
  }
}

/**
 * Waits for the connected node to report that the queue entry is granted or gone. Returns undefined
 * after `TRUST_NODE_MS`. The request is sent as a watch, because the link moves watches, but not
 * ordinary calls, away from a node that may be partitioned.
 */
async function awaitNode(
  calls: RegistryCalls,
  { name, session, token }: QueueEntryRef,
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
    return resultOf(calls.read(response.payload), 'lockPlace');
  } finally {
    cancelTimer?.();
    waiting?.close();
  }
}

/**
 * Queries the state of a queue entry, with retries until the cluster responds. Throws `not-held` if
 * the entry is not in the queue, and `session-expired` if its session has ended.
 */
export async function queryQueueEntry(
  calls: RegistryCalls,
  queueEntry: QueueEntryRef,
  end: WaitEnd,
): Promise<QueueEntryState> {
  const { environment } = calls;
  const query = { type: 'lockPlace', ...queueEntry } as const;
  const ask = (): Promise<QueryResult> => {
    const deadline = fixedDeadline(environment, QUERY_TIMEOUT_MS, end.signal);
    return calls.query(query, 'linearizable', deadline);
  };
  return resultOf(await retryWithBackoff(ask, environment, end.signal), 'lockPlace');
}
