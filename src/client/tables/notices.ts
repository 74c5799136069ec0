import { HoldfastError } from '../../base/index.ts';
import type { ConnectionId, SessionId, TableNotice } from '../../registry/schema/index.ts';
import { settledWithin, type StopSignal, WaitEnd } from '../time/waiting.ts';
import { ClientSession, isGone } from '../sessions/client-session.ts';
import {
  checkSession,
  FIRST_NOTICE,
  NoticeAcknowledger,
  type NoticeCursor,
  type NoticePage,
  noticeRange,
  type PendingNotice,
  readNotices,
  sessionEnded,
} from './notice-page.ts';
import { registryClosed } from '../link/errors.ts';
import { noticeOf } from './table-values.ts';
import { watchKeys } from '../watches/open-watch.ts';
import { type OpenWatch, watchUntil } from '../watches/watch-until.ts';
import type { Notice, NoticeOptions, Notices } from '../api/notices.ts';
import { type ActingSession, NO_SESSION } from '../calls/acting-session.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { deadlineIn, type CallDeadline } from '../time/call-deadline.ts';

/** Maximum number of notices that are read ahead. */
const MAX_QUEUED = 256;
/** The length of the read-ahead queue at which the next page of notices is read. */
const REFILL_AT = MAX_QUEUED / 2;
const DONE: IteratorResult<Notice, undefined> = { done: true, value: undefined };

/**
 * The stream's end reason when the consumer stopped iterating. It is never thrown to the consumer.
 */
class ConsumerEnded extends HoldfastError {}

/**
 * Yields the notices of one session. It reads them from the cluster with a cursor that only moves
 * forward, so each notice is read once. At the end of the list it waits for a watch to report new
 * notices, then reads again. Since the watch only triggers reads, a lost connection or a compacted
 * history loses nothing.
 */
export class NoticeStream implements Notices {
  /** Resolves when the stream has ended and acknowledged the notices it delivered. */
  readonly left: Promise<void>;
  readonly #calls: RegistryCalls;
  readonly #consumers: NoticeConsumers;
  readonly #end = new WaitEnd();
  readonly #acknowledger: NoticeAcknowledger;
  /**
   * Aborts the acknowledgements that an ended stream still sends, if the cluster does not respond
   * in time.
   */
  readonly #giveUp = new AbortController();
  #session: SessionId | undefined = undefined;
  #queue: PendingNotice[] = [];
  /** Delivered notices that the consumer may still be processing. */
  readonly #delivered: ConnectionId[] = [];
  /**
   * While a page is being read: the notices to omit from it, because their edges were disconnected.
   */
  #unwanted: Set<ConnectionId> | undefined = undefined;
  #cursor: NoticeCursor = FIRST_NOTICE;
  #onCapacity: (() => void) | undefined = undefined;
  /** Settles when the last call of `next` does, so that calls resolve in order. */
  #responded: Promise<void> = Promise.resolve();
  /**
   * Wakes the call of `next` that is waiting, when a notice has arrived or the stream has ended.
   */
  #wake: (() => void) | undefined = undefined;
  #hasThrown = false;

  constructor(calls: RegistryCalls, consumers: NoticeConsumers, options: NoticeOptions) {
    this.#calls = calls;
    this.#consumers = consumers;
    this.#acknowledger = new NoticeAcknowledger(
      (connections) => this.#acknowledge(connections),
      (error) => this.end(asHoldfast(error)),
    );
    this.#end.onAbortOf(options.signal, consumerEnded);
    consumers.joined(this);
    this.left = this.#run(options).then((error) => this.#leave(error));
  }

  get ended(): boolean {
    return this.#end.error !== undefined;
  }

  end(error: HoldfastError): void {
    this.#end.end(error);
  }

  /**
   * Discards and acknowledges the matching notices that were not consumed yet. Returns their
   * number.
   */
  drop(matches: (notice: TableNotice) => boolean): number {
    const dropped = this.#remove(matches);
    this.#acknowledger.add(dropped);
    return dropped.length;
  }

  /** Discards the queued notice of an edge that was disconnected, without acknowledging it. */
  forget(connection: ConnectionId): void {
    this.#unwanted?.add(connection);
    this.#remove((notice) => notice.connection === connection);
  }

  async close(): Promise<void> {
    this.end(consumerEnded());
    await this.left;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  [Symbol.asyncIterator](): AsyncIterator<Notice, undefined> {
    return {
      next: () => this.#next(),
      return: async () => {
        await this.close();
        return DONE;
      },
    };
  }

  async #next(): Promise<IteratorResult<Notice, undefined>> {
    this.#acknowledger.add(this.#delivered.splice(0));
    const before = this.#responded;
    const { promise, resolve: responded } = Promise.withResolvers<void>();
    this.#responded = promise;
    try {
      await before;
      while (!this.ended && this.#queue.length === 0) await this.#untilWoken();
      // There must be no `await` between dequeuing and delivery. Otherwise a `disconnect` or
      // `flush` in between would miss the notice, which would still be delivered.
      const pending = this.ended ? undefined : this.#queue.shift();
      if (pending !== undefined) return { done: false, value: this.#deliver(pending) };
      await this.left;
      return this.#endResult();
    } finally {
      responded();
    }
  }

  #untilWoken(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #deliver(pending: PendingNotice): Notice {
    this.#delivered.push(pending.notice.connection);
    this.#checkCapacity();
    return noticeOf(pending.notice, pending.revision);
  }

  #remove(matches: (notice: TableNotice) => boolean): ConnectionId[] {
    const removed = this.#queue.filter(({ notice }) => matches(notice));
    this.#queue = this.#queue.filter(({ notice }) => !matches(notice));
    this.#checkCapacity();
    return removed.map(({ notice }) => notice.connection);
  }

  #checkCapacity(): void {
    if (this.#queue.length <= REFILL_AT) this.#onCapacity?.();
  }

  /**
   * Returns the end of the iteration. If an error ended the stream, the first call throws it
   * instead.
   */
  #endResult(): IteratorResult<Notice, undefined> {
    const { error } = this.#end;
    if (this.#hasThrown || error === undefined || error instanceof ConsumerEnded) return DONE;
    this.#hasThrown = true;
    throw error;
  }

  /** Reads notices until the stream ends. Resolves to the reason. */
  async #run(options: NoticeOptions): Promise<HoldfastError> {
    try {
      const acting = await this.#begin(options);
      for (;;) {
        await this.#untilCapacity();
        const { next, more } = await retryWithBackoff(
          () => this.#fetch(acting),
          this.#calls.environment,
          this.#end.signal,
        );
        if (!more) await this.#untilNewer(acting.session, next.revision);
      }
    } catch (error) {
      this.end(asHoldfast(error));
      return this.#end.error ?? asHoldfast(error);
    }
  }

  async #begin({ session }: NoticeOptions): Promise<ActingSession> {
    const { sessions, environment } = this.#calls;
    const { signal } = this.#end;
    const choose = async (): Promise<ActingSession> =>
      sessions.sessionFor(session, this.#deadline(signal), true);
    const acting = await this.#end.race(retryWithBackoff(choose, environment, signal));
    const unsettled = await this.#consumers.claim(acting.session, this, this.#end);
    this.#session = acting.session;
    // Before reading the first page, acknowledge the notices that the session's previous stream
    // delivered, so that they are not delivered again.
    this.#acknowledger.add(unsettled);
    if (acting instanceof ClientSession) {
      this.#end.onAbortOf(acting.signal, () => sessionEnded(acting.session, acting.signal.reason));
    }
    return acting;
  }

  /** Reads the next page, and wakes the waiting call of `next`. */
  async #fetch(acting: ActingSession): Promise<NoticePage> {
    const calls = this.#calls;
    const { session } = acting;
    const deadline = this.#deadline(this.#end.signal);
    // A session that another process opened has no local abort signal, so ask the cluster whether
    // it has ended.
    if (!(acting instanceof ClientSession)) await checkSession(calls, session, deadline);
    // Waits for acknowledgements, so that unacknowledged notices cannot accumulate without limit.
    await this.#end.race(this.#acknowledger.settled());
    const unwanted = new Set<ConnectionId>();
    this.#unwanted = unwanted;
    const limit = MAX_QUEUED - this.#queue.length;
    const page = await readNotices(calls, session, this.#cursor, limit, deadline);
    this.#unwanted = undefined;
    this.#end.throwIfEnded();
    this.#cursor = page.next;
    this.#queue.push(...page.pending.filter(({ notice }) => !unwanted.has(notice.connection)));
    this.#wake?.();
    return page;
  }

  async #untilCapacity(): Promise<void> {
    if (this.#queue.length <= REFILL_AT) return;
    const made = new Promise<void>((resolve) => {
      this.#onCapacity = resolve;
    });
    await this.#end.race(made);
    this.#onCapacity = undefined;
  }

  async #untilNewer(session: SessionId, revision: number): Promise<void> {
    const [start, before] = noticeRange(session);
    const calls = this.#calls;
    const watch: OpenWatch = (from, signal) => watchKeys(calls, start, before, from, signal);
    await watchUntil(calls, watch, revision, this.#end, ({ type }) => type === 'put');
  }

  async #acknowledge(connections: readonly ConnectionId[]): Promise<void> {
    const session = this.#session;
    if (session === undefined) return;
    const { signal } = this.#giveUp;
    await retryWithBackoff(
      () => this.#consumers.acknowledge(session, connections, this.#deadline(signal)),
      this.#calls.environment,
      signal,
    );
  }

  /**
   * Sends the last acknowledgements, if the cluster can still be reached, then wakes the waiting
   * call of `next`.
   */
  async #leave(error: HoldfastError): Promise<void> {
    this.#queue = [];
    this.#acknowledger.add(this.#delivered.splice(0));
    if (error instanceof ConsumerEnded) await this.#settledInTime();
    this.#giveUp.abort();
    this.#end.dispose();
    const isOver = error.code === 'session-expired';
    this.#consumers.left(this.#session, this, isOver ? [] : this.#acknowledger.unsettled());
    this.#wake?.();
  }

  /** Waits for the acknowledgements, for at most the default request timeout. */
  async #settledInTime(): Promise<void> {
    const { timeoutMs } = this.#calls.deadline(undefined);
    await settledWithin(this.#acknowledger.settled(), timeoutMs, this.#calls.environment);
  }

  #deadline(signal: StopSignal): CallDeadline {
    return deadlineIn(this.#calls, undefined, undefined, signal);
  }
}

function consumerEnded(): HoldfastError {
  return new ConsumerEnded('aborted', 'the consumer has ended the iteration');
}

function asHoldfast(error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  const message = error instanceof Error ? error.message : String(error);
  return new HoldfastError('internal', `notices: ${message}`, { cause: error });
}

/** Maximum number of sessions for which unacknowledged notices are remembered. */
const MAX_UNSETTLED = 1_024;

/**
 * Keeps track of the consumers of notices in this registry. A session has one consumer at a time,
 * so that each notice is delivered once.
 */
export class NoticeConsumers {
  readonly #calls: RegistryCalls;
  readonly #streams = new Map<SessionId, NoticeStream>();
  readonly #all = new Set<NoticeStream>();
  /**
   * Notices that a stream delivered but could not acknowledge before it ended. The session's next
   * stream acknowledges them.
   */
  readonly #unsettled = new Map<SessionId, readonly ConnectionId[]>();

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  /** Registers a new stream, so that `close` can end it. `left` removes it. */
  joined(stream: NoticeStream): void {
    this.#all.add(stream);
  }

  /**
   * Makes `stream` the consumer of a session's notices. If the previous consumer has ended, waits
   * for its final acknowledgements. Resolves to the notices that it delivered but could not
   * acknowledge, which must not be delivered again.
   */
  async claim(
    session: SessionId,
    stream: NoticeStream,
    end: WaitEnd,
  ): Promise<readonly ConnectionId[]> {
    for (;;) {
      const other = this.#streams.get(session);
      if (other === undefined) break;
      if (!other.ended) {
        const message =
          `session ${session} already has a consumer of its notices in this client` +
          ': end that one first';
        throw new HoldfastError('invalid-argument', message);
      }
      await end.race(other.left);
    }
    end.throwIfEnded();
    this.#streams.set(session, stream);
    const unsettled = this.#unsettled.get(session) ?? [];
    this.#unsettled.delete(session);
    return unsettled;
  }

  /**
   * Removes a stream that has ended.
   * @param unsettled delivered notices that it could not acknowledge
   */
  left(
    session: SessionId | undefined,
    stream: NoticeStream,
    unsettled: readonly ConnectionId[],
  ): void {
    this.#all.delete(stream);
    if (session === undefined || this.#streams.get(session) !== stream) return;
    this.#streams.delete(session);
    if (unsettled.length === 0) return;
    this.#unsettled.set(session, unsettled);
    const [oldest] = this.#unsettled.keys();
    if (this.#unsettled.size > MAX_UNSETTLED) this.#unsettled.delete(oldest!);
  }

  /** Discards notices that were not consumed yet, and acknowledges them. Returns their number. */
  drop(session: SessionId, matches: (notice: TableNotice) => boolean): number {
    return this.#streams.get(session)?.drop(matches) ?? 0;
  }

  /**
   * Discards the locally queued notice of a disconnected edge. No acknowledgement is needed: the
   * cluster has no notice for that edge, and will never create one.
   */
  forget(session: SessionId, connection: ConnectionId): void {
    this.#streams.get(session)?.forget(connection);
  }

  /**
   * Deletes notices on the cluster. Succeeds if the session has ended, since its notices are gone
   * too.
   */
  async acknowledge(
    session: SessionId,
    connections: readonly ConnectionId[],
    deadline: CallDeadline,
  ): Promise<void> {
    const command = { type: 'acknowledgeNotices', session, connections } as const;
    try {
      await this.#calls.proposeAs(command, NO_SESSION, deadline, true);
    } catch (error) {
      if (!isGone(error)) throw error;
    }
  }

  close(): void {
    const closed = registryClosed();
    for (const stream of this.#all) stream.end(closed);
  }
}
