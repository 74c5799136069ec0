import { bugError, HoldfastError, unreachable } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import { type Request, type Response, WATCH_WINDOW_BYTES } from '../../protocol/index.ts';
import { decodeEvents, type Revision, type RevisionEvents } from '../../registry/schema/index.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import { type StopSignal, WaitEnd } from '../time/waiting.ts';
import { keptPuts, type ReadKept, revisionToGoOn } from './across-recovery.ts';
import type { WatchAttachment, WatchResponse, WatchSubscriber } from '../link/link.ts';
import type { AppendItems, WatchSubject } from './watch-request.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { Watch } from '../api/watches.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

export interface WatchStreamOptions<Item> {
  readonly calls: RegistryCalls;
  readonly subject: WatchSubject;
  readonly append: AppendItems<Item>;
  /** The first revision to include; 0 for the next one. */
  readonly from: number;
  /**
   * The newest revision that the client has seen. With `from` 0 the watch begins after this
   * revision or the node's latest, whichever is higher.
   */
  readonly seenRevision: number;
  readonly signal: StopSignal | undefined;
  /** Lets the watch go on after a recovery. Without it, the watch ends with `compacted` there. */
  readonly kept?: ReadKept | undefined;
}

/** The items of one message that were not consumed yet. */
interface Batch<Item> {
  readonly items: readonly Item[];
  at: number;
  /** The revision up to which all changes count as consumed while this batch still has items. */
  readonly after: number;
  readonly bytes: number;
  /**
   * The value of `#attachCount`, which counts attachments to a node, when the message arrived. Flow
   * control credit is returned only if that attachment is still the current one.
   */
  readonly attachCount: number;
}

interface Waiter<Item> {
  readonly resolve: (result: IteratorResult<Item, undefined>) => void;
  readonly reject: (error: unknown) => void;
}

/** A call of `progress` that waits until all changes up to a revision were consumed. */
interface ProgressWaiter {
  readonly revision: number;
  readonly resolve: (revision: number) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * If a node has not confirmed a watch within this time, the request is considered lost and is
 * resent, even if the connection is up.
 */
const START_TIMEOUT_MS = 10_000;
/** An abort reason that lets the consumer still read the items that were already received. */
export const KEEP_RECEIVED: unique symbol = Symbol('keep what was received');
const DONE: IteratorReturnResult<undefined> = { done: true, value: undefined };

/**
 * A watch, as a stream of events that moves between nodes.
 *
 *     waiting ──request()──▶ attached to a node ──┐
 *        ▲                        │               │ close(), the signal, or a permanent
 *        └── connection lost, or ─┘               │ error; also while waiting
 *            transient error                      ▼
 *                                     ended (after an error, buffered events can still be
 *                                     consumed)
 *
 * The link attaches a waiting stream while its buffer has space. Messages contain whole revisions,
 * so `#next`, the newest received revision plus one, is enough to resume on another node. Older
 * events that arrive again are dropped.
 */
export class WatchStream<Item> implements Watch<Item>, WatchSubscriber {
  readonly #start = Promise.withResolvers<{ readonly revision: number }>();
  readonly started: Promise<{ readonly revision: number }> = this.#start.promise;
  readonly #options: WatchStreamOptions<Item>;
  readonly #ignoreAbort: (() => void) | undefined;
  readonly #attachment: WatchAttachment;
  #next: number;
  /** The cluster whose revisions `#next` counts. */
  #clusterId: string;
  /** Whether the watch has started, and its last message has left space in the buffer. */
  #keepsUp: boolean | undefined = undefined;
  /** Set while the watch reads what a recovery has kept. */
  #reading: AbortController | undefined = undefined;
  #attachCount = 0;
  #cancelStartTimer: (() => void) | undefined = undefined;
  readonly #batches: Batch<Item>[] = [];
  #bufferedBytes = 0;
  /**
   * While the consumer processes an item: the revision up to which all changes were consumed before
   * that item's batch. Otherwise undefined.
   */
  #processingAfter: number | undefined = undefined;
  readonly #waiters: Waiter<Item>[] = [];
  readonly #progressWaiters = new Set<ProgressWaiter>();
  #end: { readonly error: HoldfastError | undefined } | undefined = undefined;

  constructor(options: WatchStreamOptions<Item>) {
    this.#options = options;
    this.#next = options.from;
    this.#clusterId = options.calls.link.clusterId ?? '';
    // Avoids an unhandled rejection if `started` is ignored. The iteration throws the error too.
    this.started.catch(() => undefined);
    this.#attachment = options.calls.link.watch(this);
    this.#ignoreAbort = onAbort(options.signal, () => this.#abort());
    if (options.signal?.aborted === true) this.#abort();
  }

  get wanted(): boolean {
    return (this.#end ?? this.#reading) === undefined && this.#bufferedBytes < WATCH_WINDOW_BYTES;
  }

  request(id: number): Request {
    this.#attachCount++;
    this.#expectStart();
    return { type: 'watch', id, ...this.#options.subject, from: this.#next };
  }

  /** Starts a timer that reattaches the watch if the node does not confirm it in time. */
  #expectStart(): void {
    this.#cancelStartTimer?.();
    this.#cancelStartTimer = this.#options.calls.environment.setTimer(START_TIMEOUT_MS, () => {
      this.#attachment.renew();
    });
  }

  response(response: WatchResponse): void {
    this.#cancelStartTimer?.();
    switch (response.type) {
      case 'watchStarted':
        this.#started(response.revision);
        return;
      case 'watchEvents':
        this.#received(decodeEvents(response.payload), response.payload.length);
        return;
      case 'watchEnded':
        this.#ended(response);
        return;
      case 'ok':
      case 'status':
      case 'leader':
      case 'backupStarted':
      case 'backupChunk':
        this.#finish(bugError(`unexpected response to a watch request: ${response.type}`));
        return;
      default:
        unreachable(response);
    }
  }

  detached(): void {
    this.#cancelStartTimer?.();
  }

  ended(error: HoldfastError): void {
    this.#finish(error);
  }

  async progress(options: ReadOptions = {}): Promise<number> {
    const deadline = this.#options.calls.deadline(options);
    const revision = await this.#options.calls.revision(options);
    const late = `events up to revision ${revision} did not arrive or were not consumed in time`;
    const remedy = 'keep reading the watch, or raise `timeout`';
    const end = new WaitEnd().onAbortOf(
      options.signal,
      () => new HoldfastError('aborted', 'aborted by its signal'),
    );
    deadline.limit(end, () => new HoldfastError('timeout', `${late}: ${remedy}`));
    const waiting = new Promise<number>((resolve, reject) => {
      this.#awaitProgress({ revision, resolve, reject }, end.signal);
    });
    try {
      return await end.race(waiting);
    } finally {
      end.dispose();
    }
  }

  #awaitProgress(waiter: ProgressWaiter, given: StopSignal): void {
    if (this.#end !== undefined) {
      waiter.reject(this.#end.error ?? closedError());
      return;
    }
    this.#progressWaiters.add(waiter);
    given.addEventListener('abort', () => this.#progressWaiters.delete(waiter));
    if (waiter.revision >= this.#next) this.#attachment.progress(waiter.revision);
    this.#resolveProgress();
  }

  close(): Promise<void> {
    this.#batches.length = 0;
    this.#finish(undefined);
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  [Symbol.asyncIterator](): AsyncIterator<Item, undefined> {
    return {
      next: () => this.#nextItem(),
      return: async () => {
        await this.close();
        return DONE;
      },
    };
  }

  #started(revision: number): void {
    // With `from`, the node only echoes the revision before it, which may be still to come.
    if (this.#next === 0) {
      this.#options.calls.noteSeen(revision);
      this.#next = Math.max(revision, this.#options.seenRevision) + 1;
    }
    this.#start.resolve({ revision: this.#next - 1 });
    this.#clusterId = this.#options.calls.link.clusterId ?? '';
    this.#keepsUp ??= true;
    let wanted = -1;
    for (const waiter of this.#progressWaiters) wanted = Math.max(wanted, waiter.revision);
    if (wanted >= this.#next) this.#attachment.progress(wanted);
    this.#resolveProgress();
  }

  #received(revisions: Iterable<RevisionEvents>, bytes: number): void {
    if (this.#end !== undefined) return;
    // The revision just before the message's first event. It counts as consumed while the batch is
    // pending. Progress marks at the start of the message advance it, since they leave nothing to
    // process.
    let after: number | undefined;
    const items: Item[] = [];
    for (const revision of revisions) {
      if (revision.revision < this.#next) continue;
      if (revision.events.length > 0) after ??= this.#next - 1;
      this.#next = revision.revision + 1;
      this.#options.calls.noteSeen(revision.revision);
      this.#options.append(items, revision);
    }
    this.#bufferedBytes += bytes;
    this.#keepsUp = this.#bufferedBytes < WATCH_WINDOW_BYTES;
    after ??= this.#next - 1;
    this.#batches.push({ items, at: 0, after, bytes, attachCount: this.#attachCount });
    this.#dropConsumed();
    while (this.#waiters.length > 0) {
      const next = this.#shift();
      if (next === undefined) break;
      this.#waiters.shift()?.resolve(next);
    }
    this.#resolveProgress();
  }

  /**
   * Resolves the calls of `progress` whose revision was consumed. An item counts as consumed when
   * the next one is requested.
   */
  #resolveProgress(): void {
    const revision = this.#processingAfter ?? this.#batches[0]?.after ?? this.#next - 1;
    for (const waiter of this.#progressWaiters) {
      if (waiter.revision > revision) continue;
      this.#progressWaiters.delete(waiter);
      waiter.resolve(revision);
    }
  }

  #ended(response: Extract<Response, { type: 'watchEnded' }>): void {
    const { code, resumeFrom } = response;
    if (code === 'no-such-machine') {
      this.#finish(new HoldfastError(code, response.message));
      return;
    }
    const message = `${response.message} (a new watch may start at revision ${resumeFrom})`;
    const error = new HoldfastError(code, message, { resumeFrom });
    const { calls, kept } = this.#options;
    const at = { formerId: this.#clusterId, next: this.#next, keepsUp: this.#keepsUp === true };
    const first = revisionToGoOn(calls.link.clusterId ?? '', at);
    if (code !== 'compacted' || first === undefined || kept === undefined) this.#finish(error);
    else this.#goOnAfter(first, kept).catch(() => this.#finish(error));
  }

  /** Moves to a recovered cluster, whose history begins after the revision `first`. */
  async #goOnAfter(first: Revision, kept: ReadKept): Promise<void> {
    const { calls, subject } = this.#options;
    this.#clusterId = calls.link.clusterId ?? '';
    this.#reading = new AbortController();
    const read = () => keptPuts(kept(first), subject.filter, this.#next);
    const puts = await retryWithBackoff(read, calls.environment, this.#reading.signal);
    this.#reading = undefined;
    this.#start.resolve({ revision: this.#next - 1 });
    this.#received([...puts, { revision: first, events: [] }], 0);
  }

  /**
   * Ends the watch when its signal aborts. Drops the buffered items, unless the abort reason is
   * `KEEP_RECEIVED`.
   */
  #abort(): void {
    if (this.#options.signal?.reason !== KEEP_RECEIVED) this.#batches.length = 0;
    this.#finish(undefined);
  }

  /**
   * Ends the watch. Buffered items can still be consumed, except after `close` and an abort, which
   * drop them.
   */
  #finish(error: HoldfastError | undefined): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    this.#cancelStartTimer?.();
    this.#reading?.abort();
    this.#ignoreAbort?.();
    this.#attachment?.close();
    this.#start.reject(error ?? closedError());
    for (const waiter of this.#progressWaiters) waiter.reject(error ?? closedError());
    this.#progressWaiters.clear();
    const waiters = this.#waiters.splice(0);
    if (error === undefined) for (const waiter of waiters) waiter.resolve(DONE);
    else for (const waiter of waiters) waiter.reject(error);
    // The waiting calls of `next` have received the error. Clear it, so that it is thrown only
    // once.
    if (waiters.length > 0) this.#end = { error: undefined };
  }

  #nextItem(): Promise<IteratorResult<Item, undefined>> {
    this.#processingAfter = undefined;
    this.#resolveProgress();
    const next = this.#shift();
    if (next !== undefined) return Promise.resolve(next);
    if (this.#end === undefined) {
      return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
    }
    const { error } = this.#end;
    this.#end = { error: undefined };
    return error === undefined ? Promise.resolve(DONE) : Promise.reject(error);
  }

  #shift(): IteratorYieldResult<Item> | undefined {
    const batch = this.#batches[0];
    if (batch === undefined) return undefined;
    // The first batch always has an item left, because `#dropConsumed` removes empty batches.
    const value = batch.items[batch.at++] as Item;
    this.#processingAfter = batch.after;
    this.#dropConsumed();
    return { done: false, value };
  }

  /** Removes consumed batches, and returns their bytes to the server as flow control credit. */
  #dropConsumed(): void {
    for (;;) {
      const batch = this.#batches[0];
      if (batch === undefined || batch.at < batch.items.length) break;
      this.#batches.shift();
      this.#bufferedBytes -= batch.bytes;
      if (batch.attachCount === this.#attachCount) this.#attachment.credit(batch.bytes);
    }
    if (this.wanted) this.#attachment.resume();
  }
}

function closedError(): HoldfastError {
  return new HoldfastError('closed', 'the watch was closed');
}
