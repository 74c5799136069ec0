/**
 * The messages that a watch makes of what the node sends. Watches of the same keys get the same
 * bytes from the node, however many they are, so these messages are made once.
 */
import { decodeEvents, type KeyEvent } from '../../registry/language/index.ts';
import type { Draft, Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { eventOf, fragments } from './events.ts';
import { completed } from './previous.ts';

const FRAGMENT_BYTES = 1024 * 1024;
/** By the numbers of etcd's filters. */
const [NO_PUT, NO_DELETE] = [0, 1];

export interface Batch {
  /** Without the id of the watch. None for a progress mark, and if all events are left out. */
  readonly messages: readonly Draft<'WatchResponse'>[];
  /** Everything up to here is in this batch, or was before. */
  readonly revision: number;
}

/** Which events the client of a watch wants, and how. */
export interface Wish extends Readonly<Record<KeyEvent['type'], boolean>> {
  readonly previous: boolean;
  readonly fragments: boolean;
}

const wishes = new Map<string, Wish>();
const made = new WeakMap<Uint8Array, Map<Wish, Batch>>();

/** Returns the same object for equal wishes. */
export function wishOf({ filters, prev_kv, fragment }: Message<'WatchCreateRequest'>): Wish {
  const wish = {
    put: !filters.includes(NO_PUT),
    delete: !filters.includes(NO_DELETE),
    previous: prev_kv,
    fragments: fragment,
  };
  const key = Object.values(wish).join();
  if (!wishes.has(key)) wishes.set(key, wish);
  return wishes.get(key)!;
}

/** A promise only where something has to be looked up before. */
export function batchOf(client: Client, payload: Uint8Array, wish: Wish): Batch | Promise<Batch> {
  let batches = made.get(payload);
  const found = batches?.get(wish);
  if (found !== undefined) return found;
  const batch = makeBatch(client, payload, wish);
  if (batch instanceof Promise) return batch;
  if (batches === undefined) {
    batches = new Map();
    made.set(payload, batches);
  }
  batches.set(wish, batch);
  return batch;
}

function makeBatch(client: Client, payload: Uint8Array, wish: Wish): Batch | Promise<Batch> {
  const revisions = decodeEvents(payload);
  const events = revisions.flatMap((revision) => revision.events).filter(({ type }) => wish[type]);
  const revision = revisions.at(-1)?.revision ?? 0;
  const whole = wish.previous ? completed(client, events) : undefined;
  const finish = (all: readonly KeyEvent[]): Batch => ({
    messages: messagesOf(client, all, revision, wish),
    revision,
  });
  return whole?.then(finish) ?? finish(events);
}

function messagesOf(
  { headers, leases }: Client,
  events: readonly KeyEvent[],
  revision: number,
  wish: Wish,
): readonly Draft<'WatchResponse'>[] {
  if (events.length === 0) return [];
  const header = headers.at(revision);
  const all = events.map((event) => eventOf(event, wish.previous, leases));
  const parts = wish.fragments ? fragments(all, FRAGMENT_BYTES) : [all];
  return parts.map((part, i) => ({ header, events: part, fragment: i < parts.length - 1 }));
}
