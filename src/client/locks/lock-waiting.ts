import { queueKey, type LockMode, type LockPlaceRef } from '../../registry/schema/index.ts';
import type { WatchAttachment, WatchResponse } from '../link/link.ts';
import type { WaitEnd } from '../time/waiting.ts';
import { watchPlace } from '../watches/open-watch.ts';
import { watchUntil, type OpenWatch } from '../watches/watch-until.ts';
import type { WatchEvent } from '../api/watches.ts';
import { resultOf, type QueryResult, unexpectedResult } from '../calls/results.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

/** A place in a lock's queue. */
export interface Place extends LockPlaceRef {
  readonly mode: LockMode;
}

/** Whether a place held the lock at a revision. */
interface PlaceState {
  readonly held: boolean;
  readonly revision: number;
}
export interface Queued extends Place, PlaceState {}

/** Time after which an unanswered query for a place is sent again. */
const QUERY_TIMEOUT_MS = 5_000;
/**
 * Time without an answer after which the cluster is queried. A node that is cut off from the
 * cluster keeps its connections and would never answer.
 */
const TRUST_NODE_MS = 10_000;

/**
 * Waits until a place in a queue is granted, and returns a revision at which it held the lock. A
 * node answers when it has applied the entry that grants the place. That entry is committed, and a
 * granted place stays granted until it is left, so no further query is needed. Nodes answer only to
 * sessions whose place was granted or removed.
 */
export async function untilHeld(
  calls: RegistryCalls,
  queued: Queued,
  end: WaitEnd,
): Promise<number> {
  let state: PlaceState = queued;
  while (!state.held) {
    state = (await awaitNode(calls, queued, end)) ?? (await queryPlace(calls, queued, end));
  }
  end.throwIfEnded();
  return state.revision;
}

/**
 * Waits for a node to answer that the place is held or gone; undefined when none did in time. This
 * is no ordinary call, since a link moves only watches away from a node that may be cut off.
 */
async function awaitNode(
  calls: RegistryCalls,
  { name, session, token }: Place,
  end: WaitEnd,
): Promise<PlaceState | undefined> {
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
    return placeStateIn(calls.read(response.payload));
  } finally {
    cancelTimer?.();
    waiting?.close();
  }
}

function placeStateIn(result: QueryResult): PlaceState {
  return resultOf(result, 'lockPlace');
}

/**
 * Whether an event of a place's key means that the place was lost: the key was deleted, or it only
 * remains for the lock-delay.
 */
function hasEnded(event: WatchEvent): boolean {
  return event.type === 'delete' || event.record.session === undefined;
}

/**
 * Waits until the place is lost. Rejects with the reason, or with the error that ended the wait.
 */
export async function untilLost(
  calls: RegistryCalls,
  place: Place,
  heldAtRevision: number,
  end: WaitEnd,
): Promise<never> {
  const name = queueKey(place.name, place.session);
  let revision = heldAtRevision;
  for (;;) {
    const watch: OpenWatch = (from, signal) => watchPlace(calls, name, from, signal);
    await watchUntil(calls, watch, revision, end, hasEnded);
    ({ revision } = await queryPlace(calls, place, end));
  }
}

/**
 * Queries the state of a place until the cluster answers. Throws `not-held` when the place is not
 * in the queue, and `session-expired` when its session has ended.
 */
async function queryPlace(calls: RegistryCalls, place: Place, end: WaitEnd): Promise<PlaceState> {
  const { environment } = calls;
  const { name, session, token } = place;
  const query = { type: 'lockPlace', name, session, token } as const;
  const ask = (): Promise<QueryResult> => {
    const deadline = { deadlineMs: environment.now() + QUERY_TIMEOUT_MS, signal: end.signal };
    return calls.query(query, 'linearizable', deadline);
  };
  return placeStateIn(await retryWithBackoff(ask, environment, end.signal));
}
