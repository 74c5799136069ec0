import type { KeyRange } from '../../../registry/schema/index.ts';
import { UNFILTERED, type WatchFilter } from '../../../protocol/index.ts';
import { reasonOf, statusOf, type Draft, type Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import { keyRange } from '../kv/key-ranges.ts';
import type { Client, NodeWatch, WatchNews, WatchReceiver } from '../node/index.ts';
import type { StreamSink } from '../services/index.ts';
import { wishOf, withBatch, type Batch, type Wish } from './batches.ts';
import { resumptionOf } from './resumption.ts';

const CONFIRMED_SHARE = 1 / 4;
const FIRST_KEY = new Uint8Array(1);
/** A key that nobody can write, for watches of nothing but reserved keys. */
const RESERVED: KeyRange = { start: '\0', end: '\0\0' };

/** The stream that carries a watch, and others. */
export interface WatchOwner {
  readonly client: Client;
  readonly sink: StreamSink<Draft<'WatchResponse'>>;
  /** `sentUpTo` of a watch has grown. */
  advanced(): void;
  /** The client was told that this watch is over. */
  ended(id: bigint): void;
}

/**
 * One watch of etcd, over one of the registry. A change passes through each of its watches, which
 * have left the processor's cache since the last one. So a watch is few objects, and no closures:
 * with those, the median delay of 1,000 watchers was 14 ms, not 8.
 */
export class KeyWatch implements WatchReceiver {
  readonly #owner: WatchOwner;
  readonly #id: bigint;
  /** The id as a part of messages. */
  readonly #idPart: Uint8Array;
  readonly #range: KeyRange;
  readonly #wish: Wish;
  readonly #from: number;
  readonly #wantsProgress: boolean;
  /** News that has to wait until earlier events are encoded. */
  #work: Promise<void> | undefined = undefined;
  /** Bytes from the node for which no credit is on its way. */
  #unconfirmedBytes = 0;
  #watch: NodeWatch | undefined = undefined;
  #begun: () => void = () => undefined;
  #isCreated = false;
  #isOver = false;
  #wasQuiet = true;
  /** The client was sent everything up to this revision. */
  sentUpTo = 0;
  /** The client's position: the revision in the latest message, or the one before its start. */
  reportedUpTo: number;
  /** A mark was asked for up to here. */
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
    this.#wish = wishOf(request, owner.sink.format);
    this.#from = Math.max(0, request.start_revision);
    this.reportedUpTo = this.#from - 1;
    this.#wantsProgress = request.progress_notify;
  }

  /** Undefined if the request names no keys. */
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

  /** Resolves once the client was told that the watch has begun, or why not. */
  begin(): Promise<void> {
    return new Promise((resolve) => {
      this.#begun = resolve;
      this.#open(this.#from);
    });
  }

  #open(from: number): void {
    this.#asked = 0;
    const request = { ...this.#range, from, filter: filterOf(this.#wish) };
    this.#watch = this.#owner.client.calls.watch(request, this);
  }

  cancel(): void {
    this.#isOver = true;
    this.#watch?.cancel();
    this.#begun();
  }

  /** Has the node tell once everything up to `revision` was sent. */
  askProgress(revision: number): void {
    if (!this.#isCreated || this.#asked >= revision) return;
    this.#asked = revision;
    this.#watch?.markAt(revision);
  }

  /** Called regularly: tells the client the latest revision if there was no event since. */
  markIfQuiet(revision: number): void {
    if (this.#wantsProgress && this.#wasQuiet) this.#watch?.markAt(revision);
    this.#wasQuiet = true;
  }

  news(news: WatchNews): void {
    this.#takeInOrder(news);
  }

  failed(error: Error): void {
    this.#takeInOrder(error);
  }

  #takeInOrder(news: WatchNews | Error): void {
    const done =
      this.#work === undefined ? this.#take(news) : this.#work.then(() => this.#take(news));
    if (done === undefined) return;
    const bytes = news instanceof Error || news.type !== 'watchEvents' ? 0 : news.payload.length;
    const work: Promise<void> = done.then(() => this.#finished(work, bytes));
    this.#work = work;
    this.#owner.client.connection.count('eventBytes', bytes);
  }

  #finished(work: Promise<void>, bytes: number): void {
    this.#owner.client.connection.count('eventBytes', -bytes);
    if (this.#work === work) this.#work = undefined;
  }

  /** A promise, which never rejects, only for many events, or if some need a look-up. */
  #take(news: WatchNews | Error): Promise<void> | undefined {
    if (this.#isOver) return undefined;
    if (news instanceof Error) return this.#failed(news);
    if (news.type === 'watchStarted') return this.#started(news.revision);
    if (news.type === 'watchEvents') return this.#events(news.payload);
    if (news.code === 'compacted') return this.#resume(news.resumeFrom);
    if (news.code !== 'stopped') return this.#lostUpTo(news.resumeFrom);
    // Also when a right was taken: clients open the watch again, if need be after a new login.
    return this.#failed(new StatusError(StatusCode.unavailable, `etcdserver: ${news.message}`));
  }

  /** Goes on behind the compacted revisions, unless they have changed the watched keys. */
  async #resume(oldestKept: number): Promise<void> {
    const from = Math.max(this.#from, this.sentUpTo + 1);
    try {
      const watch = { ...this.#range, from, wantsPuts: this.#wish.put };
      const resumption = await resumptionOf(this.#owner.client, watch);
      if (this.#isOver) return;
      if (resumption === undefined) return this.#lostUpTo(oldestKept);
      this.#create(Math.max(1, from - 1));
      if (resumption.payload !== undefined) await this.#events(resumption.payload);
      this.sentUpTo = resumption.next - 1;
      if (!this.#isOver) this.#open(resumption.next);
    } catch (error) {
      if (!this.#isOver) this.#failed(error as Error);
    }
  }

  /** Clients take the revision for the last that they need not ask for again. */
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
    const sent = withBatch(client, payload, this.#wish, this);
    return sent?.catch((error: unknown) => sink.end(statusOf(error)));
  }

  sendBatch({ messages, revision }: Batch, bytes: number): void {
    if (this.#isOver) return;
    const { client, sink } = this.#owner;
    const sent = this.#confirmation(bytes);
    const last = messages.length - 1;
    // A watch from a revision that is yet to come has everything before it, as the node sees it.
    const reached = Math.min(revision, client.node.revision());
    // A progress notice from a node that lags would lead the client back.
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

  /** What to call once these bytes have left. The node gets credit for a part of its window. */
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
   * History does not reach back far enough, or a revision was too large to be sent. This may be the
   * latest revision, which etcd never refuses. But what it has deleted would be missed.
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
      // Clients then go on at another node, or later.
      this.#owner.sink.end(status);
      this.#begun();
      return;
    }
    const about = { header: this.#owner.client.headers.at(), canceled: true };
    this.#end({ ...about, created: !this.#isCreated, cancel_reason: reasonOf(status) });
  }
}

/** Spares the node to send what the client does not want. */
function filterOf({ put, delete: deletes, previous }: Wish): WatchFilter {
  const types = put === deletes ? 'all' : put ? 'put' : 'delete';
  return { ...UNFILTERED, types, previous };
}
