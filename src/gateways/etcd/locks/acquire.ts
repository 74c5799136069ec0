import type { Draft } from '../api/index.ts';
import { grant, revoke } from '../leases/leases.ts';
import { keepAlive } from '../leases/renewals.ts';
import type { Client } from '../node/index.ts';
import { changed, deletionOf } from './changes.ts';
import { STEP_MS } from './kv-client.ts';
import {
  giveUp,
  lookAhead,
  queueEntryKey,
  joinQueue,
  type Ahead,
  type QueueEntry,
  type Taken,
} from './wait-queue.ts';
import { shareQueueEntry } from './shared-queue-entries.ts';

/**
 * The TTL of the lease that the node grants if the client sent none. The node renews that lease
 * until the wait ends.
 */
const TTL_S = 60;

/** A request for a lock or for leadership. */
export interface Wanted {
  readonly name: Uint8Array;
  /** The lease of the queue entry; 0n makes the node grant a new lease. */
  readonly lease: bigint;
  readonly value: Uint8Array;
}

/**
 * The client's queue entry once it is first in the queue, and so holds the lock or the leadership.
 */
export interface Acquired extends QueueEntry {
  readonly lease: bigint;
  readonly header: Draft<'ResponseHeader'> | undefined;
}

/**
 * Waits until the lease's entry is the first in a queue.
 *
 * @param lost thrown if the entry is deleted meanwhile, for example when its lease expires
 */
export async function acquire(
  client: Client,
  wanted: Wanted,
  lost: Error,
  gone: AbortSignal,
): Promise<Acquired> {
  if (wanted.lease !== 0n) return awaitWith(client, wanted, lost, gone);
  const { ID: lease = 0n } = await grant(client, { ID: 0n, TTL: TTL_S }, STEP_MS);
  const stop = keepAlive(client, lease);
  try {
    return await awaitWith(client, { ...wanted, lease }, lost, gone);
  } catch (error) {
    // The node granted this lease for the call, and no client knows it, so revoke it. If that
    // fails, the lease expires.
    await client.cleanUp((own) => revoke(own, { ID: lease }, STEP_MS)).catch(() => undefined);
    throw error;
  } finally {
    stop();
  }
}

/**
 * Enqueues the lease, and waits until its entry is the first. Calls with the same lease share one
 * entry, and the last of them on a node removes it when it gives up. If a call on another node has
 * removed the entry, this call enqueues again.
 */
async function awaitWith(
  client: Client,
  { name, lease, value }: Wanted,
  lost: Error,
  gone: AbortSignal,
): Promise<Acquired> {
  const sharing = shareQueueEntry(client.node, queueEntryKey(name, lease));
  try {
    while (!gone.aborted) {
      // Await the enqueue's result even if the connection ends. Without the result, the entry could
      // not be removed, and would block the queue until its lease ends.
      const taken = await client.calls.holding(() => joinQueue(client, name, lease, value));
      sharing.took(taken);
      const { key, created, isFirst } = taken;
      const first = isFirst ? taken : await awaitFirst(client, name, taken, lost, gone);
      // Enqueue again if the entry was removed. If the client is gone, the loop ends and gives up.
      if (first === undefined || gone.aborted) continue;
      sharing.leave();
      return { key, created, lease, header: first.header };
    }
    throw lost;
  } catch (error) {
    const last = sharing.leave();
    if (last === undefined) throw error;
    await client.cleanUp((own) => giveUp(own, name, last)).catch(() => undefined);
    throw error;
  }
}

/**
 * Waits until the queue entry has no predecessor. Resolves to undefined if another call with the
 * same lease has removed the entry.
 */
async function awaitFirst(
  client: Client,
  name: Uint8Array,
  queueEntry: Taken,
  lost: Error,
  gone: AbortSignal,
): Promise<Ahead | undefined> {
  for (let seenAt = queueEntry.written; !gone.aborted;) {
    const ahead = await lookAhead(client, name, queueEntry);
    if (ahead.isLost) {
      const { cause, previous } =
        (await deletionOf(client.calls, queueEntry.key, seenAt, gone)) ?? {};
      if (cause === 'request' && (previous?.modRevision ?? 0) > queueEntry.written)
        return undefined;
      break;
    }
    if (ahead.next === undefined) return ahead;
    seenAt = ahead.header?.revision ?? seenAt;
    await changed(
      client.calls,
      [{ key: ahead.next }, { key: queueEntry.key }],
      'delete',
      seenAt,
      gone,
    );
  }
  throw lost;
}
