import type { KeyRange } from '../../registry/language/index.ts';
import { UNFILTERED, type WatchFilter } from '../../protocol/index.ts';
import { reasonOf, statusOf, type Draft, type Message } from '../api/index.ts';
import { StatusCode, StatusError, type Status } from '../grpc/index.ts';
import { keyRange } from '../kv/key-ranges.ts';
import type { Client, NodeWatch, WatchNews } from '../node/index.ts';
import { batchOf, wishOf, type Batch, type Wish } from './batches.ts';
import { InOrder } from './in-order.ts';

const FIRST_KEY = new Uint8Array(1);
/** A key that nobody can write, for watches of nothing but reserved keys. */
const RESERVED: KeyRange = { start: '\0', end: '\0\0' };

/** What a watch tells the stream that carries it, which adds the id of the watch. */
export interface WatchOwner {
  send(response: Draft<'WatchResponse'>): void;
  /** The same for a message that other watches send, too. */
  share(response: Draft<'WatchResponse'>, sent?: () => void): void;
  /** `sentUpTo` has grown. */
  advanced(): void;
  /** The client was told that the watch is over. */
  ended(): void;
  /** The node cannot serve watches any more. */
  lost(status: Status): void;
}

/** One watch of etcd, over one of the registry. */
export class KeyWatch {
  readonly #client: Client;
  readonly #range: KeyRange;
  readonly #wish: Wish;
  readonly #from: number;
  readonly #wantsProgress: boolean;
  readonly #owner: WatchOwner;
  readonly #work = new InOrder();
  #watch: NodeWatch | undefined = undefined;
  #begun: () => void = () => undefined;
  #isCreated = false;
  #isOver = false;
  #wasQuiet = true;
  /** The client was sent everything up to this revision. */
  sentUpTo = 0;
  /** The revision in the latest message to the client. */
  toldUpTo = 0;
  /** A mark was asked for up to here. */
  #asked = 0;

  private constructor(
    client: Client,
    range: KeyRange,
    request: Message<'WatchCreateRequest'>,
    owner: WatchOwner,
  ) {
    this.#client = client;
    this.#range = range;
    this.#wish = wishOf(request);
    this.#from = Math.max(0, request.start_revision);
    this.#wantsProgress = request.progress_notify;
    this.#owner = owner;
  }

  /** Undefined if the request names no keys. */
  static of(
    client: Client,
    request: Message<'WatchCreateRequest'>,
    owner: WatchOwner,
  ): KeyWatch | undefined {
    const { key, range_end: end } = request;
    const isOpenEnded = end.length === 1 && end[0] === 0;
    if (end.length > 0 && !isOpenEnded && Buffer.compare(end, key) <= 0) return undefined;
    const range = keyRange(key.length === 0 ? FIRST_KEY : key, end);
    const isEmpty = range.start === range.end;
    return new KeyWatch(client, isEmpty ? RESERVED : range, request, owner);
  }

  /** Resolves once the client was told that the watch has begun, or why not. */
  begin(): Promise<void> {
    return new Promise((resolve) => {
      this.#begun = resolve;
      this.#open();
    });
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
  tellIfQuiet(revision: number): void {
    if (this.#wantsProgress && this.#wasQuiet) this.#watch?.markAt(revision);
    this.#wasQuiet = true;
  }

  #open(): void {
    this.#watch = this.#client.calls.watch(
      { ...this.#range, from: this.#from, filter: filterOf(this.#wish) },
      {
        news: (news) => this.#work.add(() => this.#take(news)),
        failed: (error) => this.#work.add(() => this.#failed(error)),
      },
    );
  }

  #take(news: WatchNews): Promise<void> | undefined {
    if (this.#isOver) return undefined;
    if (news.type === 'watchStarted') return this.#started(news.revision);
    if (news.type === 'watchEvents') return this.#events(news.payload);
    if (news.code !== 'stopped') return this.#lostUpTo(news.resumeFrom);
    // Also when a right was taken: clients open the watch again, if need be after a new login.
    return this.#failed(new StatusError(StatusCode.unavailable, `etcdserver: ${news.message}`));
  }

  /** Clients take the revision for the last that they need not ask for again. */
  #started(revision: number): undefined {
    this.sentUpTo = revision;
    this.#create(Math.max(1, Math.min(revision, this.#client.node.revision())));
    this.#owner.advanced();
  }

  #create(revision?: number): void {
    if (this.#isCreated) return;
    this.#isCreated = true;
    const header = this.#client.headers.at(revision);
    this.#owner.send({ header, created: true });
    this.#begun();
  }

  #events(payload: Uint8Array): Promise<void> | undefined {
    const batch = batchOf(this.#client, payload, this.#wish);
    if (!(batch instanceof Promise)) return this.#tell(batch, payload.length);
    return batch.then(
      (found) => this.#tell(found, payload.length),
      (error: unknown) => this.#owner.lost(statusOf(error)),
    );
  }

  #tell({ messages, revision }: Batch, bytes: number): undefined {
    if (this.#isOver) return;
    const sent = (): void => this.#watch?.credit(bytes);
    const last = messages.length - 1;
    // A watch from a revision that is yet to come has everything before it, as the node sees it.
    const reached = Math.min(revision, this.#client.node.revision());
    if (last >= 0 || this.#wantsProgress) this.toldUpTo = reached;
    if (last >= 0) {
      this.#wasQuiet = false;
      messages.forEach((one, i) => this.#owner.share(one, i === last ? sent : undefined));
    } else {
      const mark = { header: this.#client.headers.at(reached) };
      if (this.#wantsProgress) this.#owner.send(mark);
      sent();
    }
    this.sentUpTo = Math.max(this.sentUpTo, revision);
    this.#owner.advanced();
  }

  /**
   * History does not reach back far enough, or a revision was too large to be sent. This may be the
   * latest revision, which etcd never refuses. But what it has deleted would be missed.
   */
  #lostUpTo(resumeFrom: number): undefined {
    this.#create();
    const header = this.#client.headers.at();
    this.#end({ header, canceled: true, compact_revision: resumeFrom });
  }

  #end(response: Draft<'WatchResponse'>): void {
    this.#isOver = true;
    this.#owner.send(response);
    this.#owner.ended();
    this.#begun();
  }

  #failed(error: Error): undefined {
    if (this.#isOver) return;
    const status = statusOf(error);
    if (status.code === StatusCode.unavailable) {
      this.#isOver = true;
      // Clients then go on at another node, or later.
      this.#owner.lost(status);
      this.#begun();
      return;
    }
    const about = { header: this.#client.headers.at(), canceled: true };
    this.#end({ ...about, created: !this.#isCreated, cancel_reason: reasonOf(status) });
  }
}

/** Spares the node to send what the client does not want. */
function filterOf({ put, delete: deletes, previous }: Wish): WatchFilter {
  const types = put === deletes ? 'all' : put ? 'put' : 'delete';
  return { ...UNFILTERED, types, previous };
}
