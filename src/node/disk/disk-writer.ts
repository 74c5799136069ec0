/**
 * Writes to the store, one durable write at a time, and sends the messages that had to wait until a
 * write was durable.
 */
import {
  backoffMs,
  HoldfastError,
  lacksDescriptors,
  messageOf,
  REPLACE_STORE,
} from '../../base/index.ts';
import type { Backoff, ErrorCode } from '../../base/index.ts';
import { WRITTEN } from '../../log-store/index.ts';
import type { LogStore, RecoveredLog, WriteBatch } from '../../log-store/index.ts';
import type {
  LogIndex,
  Message,
  Metadata,
  PersistRequest,
  PersistToken,
} from '../../raft/index.ts';
import { settle, type Runtime } from '../runtime/runtime.ts';
import { withMarks, type VoteMarks } from '../runtime/protection.ts';

const RETRY_BACKOFF: Backoff = { firstMs: 100, maxMs: 5_000 };
/**
 * The node gives up after this many failed attempts to reopen the store. A full disk does not
 * count.
 */
const MAX_REOPEN_FAILURES = 5;
/** The most bytes of entries that group commit adds to the first write of a batch. */
const MAX_GROUP_BYTES = 16 * 1024 * 1024;

export interface DiskWriterHandlers {
  /** Everything up to `token` is durable; the last write took `tookMs`. */
  durable(token: PersistToken, tookMs: number): void;
  send(message: Message): void;
  /** A write failed; the writer keeps retrying. */
  failed(error: HoldfastError): void;
  /** The store was reopened and has accepted the write that had failed. */
  recovered(): void;
  /**
   * The store cannot be reopened, lacks entries that it had acknowledged, or belongs to another
   * process now.
   */
  lost(error: HoldfastError): void;
}

interface QueuedWrite {
  readonly request: PersistRequest;
  /** Messages to send once this write is durable. */
  messages: readonly Message[];
}

/**
 * Passes writes to the store in order, one at a time. Writes that queue up meanwhile are merged
 * into one where the result is the same (group commit). After a failure the queue is kept: the
 * store is reopened, and the same batch is written again, replacing any part of it that was stored.
 */
export class DiskWriter {
  readonly #runtime: Runtime;
  readonly #store: LogStore;
  readonly #handlers: DiskWriterHandlers;
  readonly #marks: VoteMarks | undefined;
  #queue: QueuedWrite[] = [];
  #inFlight: QueuedWrite[] = [];
  #startedAt = 0;
  #failure: HoldfastError | undefined;
  /**
   * The last index and metadata that were durable before the current write. Kept here because a
   * failed store may not know them.
   */
  #durable: Pick<RecoveredLog, 'lastIndex' | 'metadata'>;
  #retries = 0;
  #reopenFailures = 0;
  #cancelRetry: (() => void) | undefined;
  #stopped = false;

  constructor(
    runtime: Runtime,
    { store, marks }: { readonly store: LogStore; readonly marks?: VoteMarks },
    handlers: DiskWriterHandlers,
  ) {
    this.#runtime = runtime;
    this.#store = store;
    this.#marks = marks;
    this.#handlers = handlers;
    this.#durable = durableIn(store);
  }

  /** Why the store accepts no writes now; undefined when it does. */
  get failure(): HoldfastError | undefined {
    return this.#failure;
  }

  get idle(): boolean {
    return this.#inFlight.length === 0;
  }

  /**
   * Whether the store still belongs to this process. If not, the node stops: another process may
   * have acknowledged writes that this one does not know.
   */
  checkOwner(): boolean {
    const loss = this.#stopped ? undefined : this.#store.ownershipLost?.();
    if (loss === undefined) return true;
    this.#handlers.lost(diskError(loss));
    return false;
  }

  /** How long the current write has taken so far; 0 when there is none. */
  waitedMs(now: number): number {
    return this.#inFlight.length === 0 ? 0 : this.#withoutStalls(now) - this.#startedAt;
  }

  /**
   * Leaves out stalls of the event loop: a finished write goes unnoticed then, which is not the
   * disk's fault.
   */
  #withoutStalls(now: number): number {
    return now - (this.#runtime.stalls?.totalMs ?? 0);
  }

  /**
   * Queues a write, and sends `messages` once it and all earlier writes are durable. If no write is
   * pending, they are sent at once.
   */
  write(request: PersistRequest | undefined, messages: readonly Message[]): void {
    if (request !== undefined) {
      this.#queue.push({ request: this.#marked(request), messages });
      if (this.#inFlight.length === 0) this.#next();
      return;
    }
    if (messages.length === 0) return;
    const last = this.#queue.at(-1) ?? this.#inFlight.at(-1);
    if (last === undefined) for (const message of messages) this.#handlers.send(message);
    else last.messages = last.messages.length === 0 ? messages : [...last.messages, ...messages];
  }

  /**
   * Starts no further write and does not touch the store again. A write under way may still finish.
   */
  stop(): void {
    this.#stopped = true;
    this.#queue = [];
    this.#cancelRetry?.();
  }

  #marked(request: PersistRequest): PersistRequest {
    if (request.metadata === undefined || this.#marks === undefined) return request;
    return { ...request, metadata: withMarks(request.metadata, this.#marks) };
  }

  #next(): void {
    if (this.#queue.length === 0 || this.#stopped) return;
    const taken = mergeable(this.#queue);
    this.#inFlight = this.#queue.slice(0, taken);
    this.#queue = this.#queue.slice(taken);
    this.#issue(merge(this.#inFlight));
  }

  #issue(batch: WriteBatch): void {
    this.#startedAt = this.#withoutStalls(this.#runtime.environment.now());
    this.#durable = durableIn(this.#store);
    const writing = this.#store.write(batch);
    const written = (): void => this.#written();
    // The store wrote synchronously, so the current loop iteration continues with the result.
    if (writing === WRITTEN) this.#runtime.post(written);
    else settle(this.#runtime, writing, written, (error) => this.#writeFailed(error));
  }

  #written(): void {
    const done = this.#inFlight;
    this.#inFlight = [];
    const wasFailing = this.#failure !== undefined;
    this.#failure = undefined;
    this.#retries = 0;
    const tookMs = this.#withoutStalls(this.#runtime.environment.now()) - this.#startedAt;
    // Start the next write first, so that the disk works during the rest of this iteration.
    this.#next();
    this.#handlers.durable(done.at(-1)!.request.token, tookMs);
    for (const { messages } of done) for (const message of messages) this.#handlers.send(message);
    if (wasFailing) this.#handlers.recovered();
  }

  #writeFailed(error: unknown): void {
    // Do not reopen a lost store: it would only show what its new owner has written.
    if (this.#stopped || !this.checkOwner()) return;
    this.#failure = diskError(error);
    if (this.#failure.code === 'data-in-use') {
      this.#handlers.lost(this.#failure);
      return;
    }
    this.#handlers.failed(this.#failure);
    this.#retryLater();
  }

  #retryLater(): void {
    const delayMs = backoffMs(RETRY_BACKOFF, this.#retries++);
    this.#cancelRetry = this.#runtime.environment.setTimer(delayMs, () => {
      this.#cancelRetry = undefined;
      if (!this.#stopped) this.#reopen();
    });
  }

  #reopen(): void {
    settle(
      this.#runtime,
      this.#closeAndOpen(),
      (recovered) => this.#reopened(recovered),
      (error) => this.#reopenFailed(diskError(error)),
    );
  }

  async #closeAndOpen(): Promise<RecoveredLog> {
    await this.#store.close();
    // The node was stopped meanwhile, which closed the store for good.
    if (this.#stopped) throw new HoldfastError('stopped', 'the node was stopped');
    return this.#store.open({ newStoreId: this.#runtime.environment.newId() });
  }

  #reopenFailed(error: HoldfastError): void {
    if (this.#stopped) return;
    this.#failure = error;
    // A shortage of disk space or file descriptors is temporary, so the node keeps retrying.
    const isShortage = error.code === 'disk-full' || lacksDescriptors(error);
    if (!isShortage) this.#reopenFailures += 1;
    const isOver = error.code === 'data-in-use' || this.#reopenFailures >= MAX_REOPEN_FAILURES;
    if (isOver) this.#handlers.lost(error);
    else this.#retryLater();
  }

  /**
   * Whether the store holds what this process has written, with or without the failed batch. While
   * it was closed, another process may have used it, and acknowledged more.
   */
  #isUnchanged({ metadata, lastIndex, snapshot }: RecoveredLog, failed: WriteBatch): boolean {
    const durable = this.#durable;
    const isSame = (one: Metadata): boolean =>
      one.term === metadata.term && one.votedFor === metadata.votedFor;
    const last = Math.max(
      durable.lastIndex,
      failed.entries?.at(-1)?.index ?? 0,
      // The log may also end at a snapshot that the leader has just sent.
      snapshot?.index ?? 0,
    );
    return (
      lastIndex <= last && [durable.metadata, failed.metadata ?? durable.metadata].some(isSame)
    );
  }

  #reopened(recovered: RecoveredLog): void {
    if (this.#stopped) return;
    this.#reopenFailures = 0;
    const batch = asReplacement(merge(this.#inFlight));
    if (!this.#isUnchanged(recovered, batch)) {
      const message = 'another process has written to this store: give each node its own store';
      this.#handlers.lost(new HoldfastError('data-in-use', message));
      return;
    }
    const keptThrough = Math.min(this.#durable.lastIndex, (batch.truncateFrom ?? Infinity) - 1);
    if (recovered.lastIndex < keptThrough) {
      const message =
        `the store reopened with entries up to ${recovered.lastIndex} though ${keptThrough} ` +
        `was durable. ${REPLACE_STORE}`;
      this.#handlers.lost(new HoldfastError('corrupt-data', message));
      return;
    }
    this.#issue(batch);
  }
}

/** Returns the store's last index and metadata. It must be open, with no write in flight. */
function durableIn(store: LogStore): Pick<RecoveredLog, 'lastIndex' | 'metadata'> {
  return { lastIndex: store.lastIndex(), metadata: store.getMetadata() };
}

function diskError(error: unknown): HoldfastError {
  const code: ErrorCode = error instanceof HoldfastError ? error.code : 'disk-failed';
  return new HoldfastError(code, messageOf(error), { outcome: 'unknown', cause: error });
}

/**
 * Returns how many writes from the front of the queue can be merged into one atomic batch without
 * changing the order of effects.
 */
function mergeable(queue: readonly QueuedWrite[]): number {
  let bytes = 0;
  for (let i = 1; i < queue.length; i++) {
    const { request } = queue[i]!;
    // A batch truncates first and compacts last, so a truncation can only begin it and a compaction
    // can only end it.
    if (request.truncateFrom !== undefined) return i;
    if (queue[i - 1]!.request.compactThrough !== undefined) return i;
    for (const entry of request.entries) bytes += entry.data.length;
    if (bytes > MAX_GROUP_BYTES) return i;
  }
  return queue.length;
}

function merge(writes: readonly QueuedWrite[]): WriteBatch {
  const first = writes[0]!.request;
  if (writes.length === 1) return first;
  const entries = writes.flatMap(({ request }) => request.entries);
  let { metadata } = first;
  for (const { request } of writes) metadata = request.metadata ?? metadata;
  const { compactThrough } = writes.at(-1)!.request;
  return { metadata, truncateFrom: first.truncateFrom, entries, compactThrough };
}

/** Makes the batch idempotent: it succeeds even if part or all of it is already stored. */
function asReplacement(batch: WriteBatch): WriteBatch {
  const first = batch.entries?.[0]?.index;
  if (first === undefined) return batch;
  const truncateFrom = Math.min(batch.truncateFrom ?? first, first) as LogIndex;
  return { ...batch, truncateFrom };
}
