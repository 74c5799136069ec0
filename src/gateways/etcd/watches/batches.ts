/**
 * Converts the node's watch payloads to etcd messages. All watches of the same keys get the same
 * payload from the node, so these messages are encoded once.
 */
import { SMALL_MESSAGE_BYTES } from '../../../connections/index.ts';
import {
  decodeEventsInParts,
  type KeyEvent,
  type RevisionEvents,
} from '../../../registry/schema/index.ts';
import type { Draft, Message, MessageFormat } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { bytesOfEvent, eventOf } from './events.ts';
import { completed, lacksPrevious } from './previous-records.ts';

const FRAGMENT_BYTES = 1024 * 1024;
/**
 * One call of `Batch.step` stops encoding once it has reached this many events, or
 * `BYTES_PER_STEP`.
 */
const EVENTS_PER_STEP = 256;
const BYTES_PER_STEP = 1024 * 1024;
/**
 * A payload up to this size is encoded and sent at once. A longer one waits until an event loop
 * iteration has time for it.
 */
const UNPACED_BYTES = 4096;
/** The values of etcd's `FilterType`. */
const [NO_PUT, NO_DELETE] = [0, 1];

/** A watch's options: which events its client wants, and in which form. */
export interface EventOptions extends Readonly<Record<KeyEvent['type'], boolean>> {
  readonly previous: boolean;
  readonly fragments: boolean;
  readonly format: MessageFormat;
}

const optionsCache = new Map<MessageFormat, Map<string, EventOptions>>();
const made = new WeakMap<Uint8Array, Map<EventOptions, Batch>>();

/** Returns the same object for equal options, so that it can be a cache key. */
export function eventOptionsOf(
  request: Message<'WatchCreateRequest'>,
  format: MessageFormat,
): EventOptions {
  const eventOptions = {
    put: !request.filters.includes(NO_PUT),
    delete: !request.filters.includes(NO_DELETE),
    previous: request.prev_kv,
    fragments: request.fragment,
  };
  const key = Object.values(eventOptions).join();
  return optionsCache.getOrInsert(format, new Map()).getOrInsert(key, { ...eventOptions, format });
}

/**
 * Encodes a payload, or reuses its cached batch, and passes the batch to `to`. Returns a promise
 * only for a long payload, or if previous records have to be looked up.
 */
export function withBatch(
  client: Client,
  payload: Uint8Array,
  eventOptions: EventOptions,
  to: { sendBatch(batch: Batch, payloadBytes: number): void },
): Promise<void> | undefined {
  let batches = made.get(payload);
  if (batches === undefined) made.set(payload, (batches = new Map()));
  let batch = batches.get(eventOptions);
  if (batch === undefined) batches.set(eventOptions, (batch = new Batch(payload, eventOptions)));
  if (payload.length <= UNPACED_BYTES) {
    while (!batch.isFinished && batch.step(client));
    if (batch.isFinished) {
      to.sendBatch(batch, payload.length);
      return undefined;
    }
  }
  return finishAndSend(client, batch, (finished) => to.sendBatch(finished, payload.length));
}

async function finishAndSend(
  client: Client,
  batch: Batch,
  send: (batch: Batch) => void,
): Promise<void> {
  const { work } = client.connection;
  while (!batch.isFinished) {
    if (!(await work.run(SMALL_MESSAGE_BYTES, () => batch.step(client))))
      await batch.lookUp(client);
  }
  await work.run(SMALL_MESSAGE_BYTES, () => send(batch));
}

/**
 * One watch payload, encoded as etcd messages. Every watch that waits for the batch advances the
 * encoding itself, so a slow or disconnected client cannot stall the other watches.
 */
export class Batch {
  /**
   * The encoded messages, each in chunks and without the watch id. Empty for a progress
   * notification, or if all events are filtered out.
   */
  messages: readonly (readonly Uint8Array[])[] = [];
  /** All events up to this revision are in this batch or an earlier one. */
  revision = 0;
  isFinished = false;
  readonly #eventOptions: EventOptions;
  readonly #parts: Iterator<RevisionEvents, void>;
  /** The events that are decoded, but not encoded yet. */
  #events: readonly KeyEvent[] = [];
  #isLookedUp = false;
  #isDecoded = false;
  /** The encoded event lists of each message. */
  readonly #lists: Uint8Array[][] = [];
  #fragmentBytes = 0;

  constructor(payload: Uint8Array, eventOptions: EventOptions) {
    this.#eventOptions = eventOptions;
    this.#parts = decodeEventsInParts(payload, EVENTS_PER_STEP);
  }

  /**
   * Encodes the next events. Returns false if the caller must first fetch their previous records
   * with `lookUp`.
   */
  step(client: Client): boolean {
    if (this.isFinished) return true;
    if (this.#events.length === 0) this.#decode();
    if (this.#eventOptions.previous && !this.#isLookedUp && this.#events.some(lacksPrevious))
      return false;
    this.#encode(client);
    if (this.#isDecoded && this.#events.length === 0) this.#finish(client);
    return true;
  }

  /** Adds the previous records that the next events lack. */
  async lookUp(client: Client): Promise<void> {
    const events = this.#events;
    const whole = await completed(client, events);
    if (this.#events !== events) return;
    this.#events = whole;
    this.#isLookedUp = true;
  }

  #decode(): void {
    const events: KeyEvent[] = [];
    for (let seen = 0; seen < EVENTS_PER_STEP && !this.#isDecoded;) {
      const part = this.#parts.next();
      this.#isDecoded = part.done === true;
      if (part.done === true) break;
      this.revision = part.value.revision;
      seen += Math.max(1, part.value.events.length);
      for (const event of part.value.events) if (this.#eventOptions[event.type]) events.push(event);
    }
    this.#events = events;
    this.#isLookedUp = false;
  }

  /** Encodes the next decoded events, as many as fit into one step and one message. */
  #encode({ leases, node }: Client): void {
    const { previous, fragments, format } = this.#eventOptions;
    const events: Draft<'Event'>[] = [];
    // As in etcd, events up to and including the compacted revision have no previous value.
    const compacted = node.takeoverRevision();
    let bytes = 0;
    for (const decoded of this.#events) {
      const event = eventOf(decoded, previous && decoded.record.modRevision > compacted, leases);
      const size = bytesOfEvent(event);
      const isFull =
        fragments && this.#fragmentBytes > 0 && this.#fragmentBytes + size > FRAGMENT_BYTES;
      if (events.length > 0 && (isFull || bytes >= BYTES_PER_STEP)) break;
      if (isFull || this.#lists.length === 0) {
        this.#lists.push([]);
        this.#fragmentBytes = 0;
      }
      events.push(event);
      bytes += size;
      this.#fragmentBytes += size;
    }
    this.#events = this.#events.slice(events.length);
    if (events.length > 0) this.#lists.at(-1)!.push(format.encode('WatchResponse', { events }));
  }

  #finish({ headers }: Client): void {
    const { format } = this.#eventOptions;
    const header = headers.at(this.revision);
    this.messages = this.#lists.splice(0).map((lists, i, all) => {
      const [first, ...rest] = format.joinLists(lists);
      const about = format.encode('WatchResponse', { header, fragment: i < all.length - 1 });
      return [format.join(about, first!), ...rest];
    });
    this.isFinished = true;
  }
}
