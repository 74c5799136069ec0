/**
 * The queues behind etcd's locks and elections: keys with a common prefix, each bound to a lease.
 * The oldest key belongs to the lock holder, or to the elected leader. etcd clients can operate the
 * same queues client-side, so the key names match etcd's.
 */
import type { Draft, Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { commit, readRange } from './kv-client.ts';

const BY_CREATION = 2;
const [ASCENDING, DESCENDING] = [1, 2];
const [EQUAL, GREATER] = [0, 1];
const [CREATED, MODIFIED] = [1, 2];

/** A queue entry: the key of one lease. */
export interface QueueEntry {
  readonly key: Uint8Array;
  readonly created: number;
}

/** The result of enqueueing. */
export interface Taken extends QueueEntry {
  readonly isFirst: boolean;
  /** True if the lease already had this queue entry, so that another call may rely on it. */
  readonly wasFound: boolean;
  /** The revision at which this call wrote the key. */
  readonly written: number;
  readonly header: Message<'ResponseHeader'> | undefined;
}

/** Returns the key range of the queue `name`. */
export function queueRange(name: Uint8Array): { key: Uint8Array; range_end: Uint8Array } {
  return { key: join(name, '/'), range_end: join(name, '0') };
}

export function queueEntryKey(name: Uint8Array, lease: bigint): Uint8Array {
  return join(name, `/${lease.toString(16)}`);
}

function join(name: Uint8Array, end: string): Uint8Array {
  return Buffer.concat([name, Buffer.from(end)]);
}

/** Returns a request for the oldest key of the queue. */
export function oldest(name: Uint8Array): Draft<'RangeRequest'> {
  return { ...queueRange(name), sort_target: BY_CREATION, sort_order: ASCENDING, limit: 1 };
}

/**
 * Appends an entry, unless the lease already has one. The key is written in any case, so that a
 * call that gives up can detect whether another call relies on the entry. See `giveUp`.
 */
export async function joinQueue(
  client: Client,
  name: Uint8Array,
  lease: bigint,
  value: Uint8Array,
): Promise<Taken> {
  const key = queueEntryKey(name, lease);
  const take = [{ request_put: { key, value, lease } }, { request_range: oldest(name) }];
  const { succeeded, responses, header } = await commit(client, {
    compare: [{ key, target: CREATED, result: EQUAL }],
    success: take,
    failure: [...take, { request_range: { key } }],
  });
  const written = header?.revision ?? 0;
  const [found] = responses[2]?.response_range?.kvs ?? [];
  const [first] = responses[1]?.response_range?.kvs ?? [];
  const created = found?.create_revision ?? written;
  const isFirst = first === undefined || first.create_revision === created;
  return { key, created, isFirst, wasFound: !succeeded, written, header };
}

/**
 * Deletes the key of an abandoned call, unless another call with the same lease has written it
 * since. An entry that existed before and is first in the queue is kept, since the call that
 * created it may hold the lock.
 */
export async function giveUp(
  client: Client,
  name: Uint8Array,
  { key, created, wasFound, written }: Taken,
): Promise<void> {
  const leave = {
    compare: [{ key, target: MODIFIED, mod_revision: written, result: EQUAL }],
    success: [{ request_delete_range: { key } }],
  };
  const isFirst = { ...queueRange(name), create_revision: created - 1, result: GREATER };
  await commit(
    client,
    wasFound
      ? { compare: [{ ...isFirst, target: CREATED }], failure: [{ request_txn: leave }] }
      : leave,
  );
}

/** The predecessor of a queue entry, as of the header's revision. */
export interface Ahead {
  /** True if the caller's own entry has been deleted. */
  readonly isLost: boolean;
  /** The key of the predecessor; undefined if the entry is the first. */
  readonly next: Uint8Array | undefined;
  readonly header: Message<'ResponseHeader'> | undefined;
}

export async function lookAhead(
  client: Client,
  name: Uint8Array,
  queueEntry: QueueEntry,
): Promise<Ahead> {
  const { kvs, header } = await readRange(client, {
    ...queueRange(name),
    max_create_revision: queueEntry.created,
    sort_target: BY_CREATION,
    sort_order: DESCENDING,
    limit: 2,
    keys_only: true,
  });
  const isLost = kvs[0]?.create_revision !== queueEntry.created;
  return { isLost, next: kvs[1]?.key, header };
}

/**
 * Changes a queue entry's value, and its lease unless `lease` is 0. Returns undefined if the entry
 * no longer exists.
 */
export async function updateQueueEntry(
  client: Client,
  { key, created }: QueueEntry,
  lease: bigint,
  value: Uint8Array,
): Promise<Message<'ResponseHeader'> | undefined> {
  const { succeeded, header } = await commit(client, {
    compare: [{ key, target: CREATED, create_revision: created, result: EQUAL }],
    success: [{ request_put: { key, value, lease, ignore_lease: lease === 0n } }],
  });
  return succeeded ? header : undefined;
}

/** Deletes the queue entry, unless its key was deleted or created again meanwhile. */
export async function leaveQueue(
  client: Client,
  { key, created }: QueueEntry,
): Promise<Message<'ResponseHeader'> | undefined> {
  const { header } = await commit(client, {
    compare: [{ key, target: CREATED, create_revision: created, result: EQUAL }],
    success: [{ request_delete_range: { key } }],
  });
  return header;
}
