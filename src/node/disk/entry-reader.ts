/** Reads entries from the store that the Raft core no longer has in memory. */
import { HoldfastError, messageOf } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { FetchRequest, Raft } from '../../raft/index.ts';
import { settle, type Runtime } from '../runtime/runtime.ts';

export interface EntryReaderOptions {
  /** Whether enough entries already wait for the state machine (backpressure). */
  readonly applierBusy: () => boolean;
  /** Called when an entry that must be applied next is corrupt: this node cannot continue. */
  readonly lost: (error: HoldfastError) => void;
}

export class EntryReader {
  readonly #runtime: Runtime;
  readonly #raft: Pick<Raft, 'role' | 'entriesFetched'>;
  readonly #store: LogStore;
  readonly #options: EntryReaderOptions;
  /** Requests that wait until the state machine has applied more. */
  #waiting: FetchRequest[] = [];
  /** Failed requests, to be retried at the next tick. */
  #unreadable: FetchRequest[] = [];
  /** Failed requests that were logged already. */
  readonly #logged = new WeakSet<FetchRequest>();

  constructor(
    runtime: Runtime,
    raft: Pick<Raft, 'role' | 'entriesFetched'>,
    store: LogStore,
    options: EntryReaderOptions,
  ) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#store = store;
    this.#options = options;
  }

  wanted(request: FetchRequest): void {
    if (request.purpose.type === 'apply' && this.#options.applierBusy()) {
      this.#waiting.push(request);
    } else {
      this.#fetch(request);
    }
  }

  /** Issues the requests that waited for the state machine. */
  resume(): void {
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const request of waiting) this.wanted(request);
  }

  /**
   * Retries failed requests. They wait for a tick, because a closed store fails at once: without a
   * pause they would keep the thread busy, and the store could never be reopened.
   */
  tick(): void {
    if (this.#unreadable.length === 0) return;
    const unreadable = this.#unreadable;
    this.#unreadable = [];
    for (const request of unreadable) {
      // Entries for a follower matter only to a leader; the next leader makes its own requests.
      if (request.purpose.type === 'apply' || this.#raft.role === 'leader') this.wanted(request);
    }
  }

  #fetch(request: FetchRequest): void {
    const { from, through, maxBytes } = request;
    const { environment } = this.#runtime;
    settle(
      // Defer the completion to yield to the event loop. A store may read synchronously, and `post`
      // runs an iteration at once, which requests the next entries: no I/O would be handled until
      // the whole log is read.
      { post: (completion) => environment.defer(() => this.#runtime.post(completion)) },
      this.#store.slice(from, through, maxBytes),
      (entries) => this.#raft.entriesFetched(request, entries),
      (error) => this.#failed(request, error),
    );
  }

  #failed(request: FetchRequest, error: unknown): void {
    const code = error instanceof HoldfastError ? error.code : undefined;
    if (code === 'compacted') {
      this.#raft.entriesFetched(request, undefined);
      return;
    }
    const { from, through } = request;
    const text = `entries ${from} to ${through} cannot be read: ${messageOf(error)}`;
    if (code === 'corrupt-data' && request.purpose.type === 'apply') {
      this.#options.lost(new HoldfastError(code, text, { cause: error }));
      return;
    }
    // The Raft core asks only once, so the request is retried until it succeeds.
    const line = `${text}. The node retries by itself; if the error persists, check its disk`;
    if (!this.#logged.has(request)) this.#runtime.environment.log('warn', line);
    this.#logged.add(request);
    this.#unreadable.push(request);
  }
}
