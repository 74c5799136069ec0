import type { KeyRange } from '../../../registry/schema/index.ts';
import { UNFILTERED, type WatchFilter } from '../../../protocol/index.ts';
import { reasonOf, statusOf, type Draft, type Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import { keyRange } from '../kv/key-ranges.ts';
import type { Client, NodeWatch, WatchUpdate, WatchReceiver } from '../node/index.ts';
import type { StreamSink } from '../services/index.ts';
import { eventOptionsOf, withBatch, type Batch, type EventOptions } from './batches.ts';
import { resumptionOf } from './resumption.ts';

const CONFIRMED_SHARE = 1 / 4;
const FIRST_KEY = new Uint8Array(1);
/** A key that no client can write, for watches that cover only reserved keys. */
const RESERVED: KeyRange = { start: '\0', end: '\0\0' };

/** The stream that carries a watch, along with other watches. */
export interface WatchOwner {
  readonly client: Client;
  readonly sink: StreamSink<Draft<'WatchResponse'>>;
  /** Called when a watch's `sentUpTo` has increased. */
  advanced(): void;
  /** Called once the client was notified that the watch `id` has ended. */
  ended(id: bigint): void;
}

/**
 * One etcd watch, backed by a registry watch. Each change visits all matching watches, whose
 * objects have left the CPU cache by then. So a watch uses few objects and no closures: with
 * closures, the median delay for 1,000 watchers was 14 ms instead of 8.
 */
export class KeyWatch implements WatchReceiver {
  readonly #owner: WatchOwner;
  readonly #id: bigint;
  /** The pre-encoded watch id. */
  readonly #idPart: Uint8Array;
  readonly #range: KeyRange;
  readonly #eventOptions: EventOptions;
  readonly #from: number;
  readonly #wantsProgress: boolean;
  /**
   * The pending processing of earlier updates. Later updates wait for it, to keep events in order.
   */
  #work: Promise<void> | undefined = undefined;
  /** Payload bytes received from the node that no flow control credit covers yet. */
  #unconfirmedBytes = 0;
  #watch: NodeWatch | undefined = undefined;
  #begun: () => void = () => undefined;
  #isCreated = false;
  #isOver = false;
  #wasQuiet = true;
  /** The revision up to which all events were sent to the client. */
  sentUpTo = 0;
  /**
   * The revision after which the client would resume: that of the latest message sent to it, or
   * initially its start revision minus one.
   */
  reportedUpTo: number;
  /** The highest revision for which a progress notification was requested from the node. */
  #asked = 0;

  private constructor(
    owner: WatchOwner,
    id: bigint,
    range: KeyRange,
    request: Message<'WatchCreateRequest'>,
  ) {
    this.#owner = owner;
    this.#id = id;
    this.#idPart = owner.sink.part({ watch_id: id });
    this.#range = range;
    this.#eventOptions = eventOptionsOf(request, owner.sink.format);
    this.#from = Math.max(0, request.start_revision);
    this.reportedUpTo = this.#from - 1;
    this.#wantsProgress = request.progress_notify;
  }

  /** Creates the watch for a request. Returns undefined if the requested range is empty. */
  static of(
    owner: WatchOwner,
    id: bigint,
    request: Message<'WatchCreateRequest'>,
  ): KeyWatch | undefined {
    const { key, range_end: end } = request;
    const isOpenEnded = end.length === 1 && end[0] === 0;
    if (end.length > 0 && !isOpenEnded && Buffer.compare(end, key) <= 0) return undefined;
    const range = keyRange(key.length === 0 ? FIRST_KEY : key, end);
    const isEmpty = range.start === range.end;
    return new KeyWatch(owner, id, isEmpty ? RESERVED : range, request);
  }

  /** Resolves once the client was sent the confirmation of the watch, or its rejection. */
  begin(): Promise<void> {
    return new Promise((resolve) => {
      this.#begun = resolve;
      this.#open(this.#from);
    });
  }

  #open(from: number): void {
    this.#asked = 0;
    const request = { ...this.#range, from, filter: filterOf(this.#eventOptions) };
    this.#watch = this.#owner.client.calls.watch(request, this);
  }

  cancel(): void {
    this.#isOver = true;
    this.#watch?.cancel();
    this.#begun();
  }

  /**
   * Requests a progress notification from the node, once it has sent all events up to `revision`.
   */
  askProgress(revision: number): void {
    if (!this.#isCreated || this.#asked >= revision) return;
    this.#asked = revision;
    this.#watch?.markAt(revision);
  }

  /**
   * Called periodically. If the watch has `progress_notify` and sent no event since the last call,
   * requests a progress notification from the node.
   */
  markIfQuiet(revision: number): void {
    if (this.#wantsProgress && this.#wasQuiet) this.#watch?.markAt(revision);
    this.#wasQuiet = true;
  }

  onUpdate(update: WatchUpdate): void {
    this.#takeInOrder(update);
  }

  failed(error: Error): void {
    this.#takeInOrder(error);
  }

  #takeInOrder(update: WatchUpdate | Error): void {
    const done =
      this.#work === undefined ? this.#take(update) : this.#work.then(() => this.#take(update));
    if (done === undefined) return;
    const bytes =
      update instanceof Error || update.type !== 'watchEvents' ? 0 : update.payload.length;
    const work: Promise<void> = done.then(() => this.#finished(work, bytes));
    this.#work = work;
    this.#owner.client.connection.count('eventBytes', bytes);
  }

  #finished(work: Promise<void>, bytes: number): void {
    this.#owner.client.connection.count('eventBytes', -bytes);
    if (this.#work === work) this.#work = undefined;
  }

  /**
   * Handles one update from the node. Returns a promise only if that takes longer, as with many
   * events or a lookup. The promise never rejects.
   */
  #take(update: WatchUpdate | Error): Promise<void> | undefined {
    if (this.#isOver) return undefined;
    if (update instanceof Error) return this.#failed(update);
    if (update.type === 'watchStarted') return this.#started(update.revision);
    if (update.type === 'watchEvents') return this.#events(update.payload);
    if (update.code === 'compacted') return this.#resume(update.resumeFrom);
    if (update.code !== 'stopped') return this.#lostUpTo(update.resumeFrom);
    // The node also ends a watch with `stopped` when its permission was revoked. `unavailable`
    // makes clients reopen the watch, after a new login if needed.
    return this.#failed(new StatusError(StatusCode.unavailable, `etcdserver: ${update.message}`));
  }

  /**
   * Handles a watch that fell behind the compaction. Resumes it if it has lost no events, and
   * otherwise cancels it.
   */
  async #resume(oldestRetained: number): Promise<void> {
    const from = Math.max(this.#from, this.sentUpTo + 1);
    try {
      const watch = { ...this.#range, from, wantsPuts: this.#eventOptions.put };
      const resumption = await resumptionOf(this.#owner.client, watch);
      if (this.#isOver) return;
      if (resumption === undefined) return this.#lostUpTo(oldestRetained);
      this.#create(Math.max(1, from - 1));
      if (resumption.payload !== undefined) await this.#events(resumption.payload);
      this.sentUpTo = resumption.next - 1;
      if (!this.#isOver) this.#open(resumption.next);
    } catch (error) {
      if (!this.#isOver) this.#failed(error as Error);
    }
  }

  /**
   * Confirms the watch to the client. Clients resume after the revision in the header, so it is
   * capped at this node's revision: a higher one would skip events.
   */
  #started(revision: number): undefined {
    this.sentUpTo = revision;
    this.#create(Math.max(1, Math.min(revision, this.#owner.client.node.revision())));
    this.#owner.advanced();
  }

  #create(revision?: number): void {
    if (this.#isCreated) return;
    this.#isCreated = true;
    const header = this.#owner.client.headers.at(revision);
    this.#send({ header, created: true });
    this.#begun();
  }

  #events(payload: Uint8Array): Promise<void> | undefined {
    const { client, sink } = this.#owner;
    const sent = withBatch(client, payload, this.#eventOptions, this);
    return sent?.catch((error: unknown) => sink.end(statusOf(error)));
  }

  sendBatch({ messages, revision }: Batch, bytes: number): void {
    if (this.#isOver) return;
    const { client, sink } = this.#owner;
    const sent = this.#confirmation(bytes);
    const last = messages.length - 1;
    // For a watch from a future revision, the node reports a revision that it has not reached.
    const reached = Math.min(revision, client.node.revision());
    // Skip a progress notification below `reportedUpTo`: a lagging node would move the client back.
    const sendsProgress = this.#wantsProgress && reached >= this.reportedUpTo;
    if (last >= 0 || sendsProgress) this.reportedUpTo = reached;
    if (last >= 0) {
      this.#wasQuiet = false;
      for (let i = 0; i <= last; i++) {
        sink.share(messages[i]!, this.#idPart, i === last ? sent : undefined);
      }
    } else {
      if (sendsProgress) this.#send({ header: client.headers.at(reached) });
      sent?.();
    }
    this.sentUpTo = Math.max(this.sentUpTo, revision);
    this.#owner.advanced();
  }

  /**
   * Counts `bytes` towards the next flow control credit. Once `CONFIRMED_SHARE` of the window has
   * accumulated, returns a callback that grants the credit, to be called after the send.
   */
  #confirmation(bytes: number): (() => void) | undefined {
    const all = this.#unconfirmedBytes + bytes;
    const isDue = all >= this.#owner.client.node.watchWindowBytes * CONFIRMED_SHARE;
    this.#unconfirmedBytes = isDue ? 0 : all;
    return isDue ? () => this.#watch?.credit(all) : undefined;
  }

  #send(response: Draft<'WatchResponse'>): void {
    this.#owner.sink.send({ ...response, watch_id: this.#id });
  }

  /**
   * Cancels the watch as compacted: its events are no longer in the history, or a revision was too
   * large to send. Unlike in etcd, this can affect the latest revision, since a watch that
   * continued would miss that revision's deletions.
   */
  #lostUpTo(resumeFrom: number): undefined {
    this.#create();
    const header = this.#owner.client.headers.at();
    this.#end({ header, canceled: true, compact_revision: resumeFrom });
  }

  #end(response: Draft<'WatchResponse'>): void {
    this.#isOver = true;
    this.#send(response);
    this.#owner.ended(this.#id);
    this.#begun();
  }

  #failed(error: Error): undefined {
    const status = statusOf(error);
    if (status.code === StatusCode.unavailable) {
      this.#isOver = true;
      // End the whole stream, so that the client resumes its watches on another node, or later.
      this.#owner.sink.end(status);
      this.#begun();
      return;
    }
    const about = { header: this.#owner.client.headers.at(), canceled: true };
    this.#end({ ...about, created: !this.#isCreated, cancel_reason: reasonOf(status) });
  }
}

/** Lets the node filter out the events that the client does not want. */
function filterOf({ put, delete: deletes, previous }: EventOptions): WatchFilter {
  const types = put === deletes ? 'all' : put ? 'put' : 'delete';
  return { ...UNFILTERED, types, previous };
}
