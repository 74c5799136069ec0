/** Notifies the user's program when this node leads: see `EmbeddedNode.leaderships`. */
import { setMaxListeners } from 'node:events';
import { HoldfastError, optionNames, checkKnownOptions } from '../base/index.ts';
import { addAbortListener, checkOnRead, removeAbortListener } from '../system/index.ts';

/** One term in which a node leads. */
export interface NodeLeadership {
  /**
   * The term that this node leads. A later leadership, of this or any other node, has a higher one,
   * so it serves as a fencing token.
   */
  readonly term: number;
  /**
   * Aborts when this node no longer leads, or ends. Another node may lead a moment before that, so
   * external systems must reject a lower `term` than they have seen. Unless the node runs in a
   * Worker, a blocked event loop delays the abort.
   */
  readonly signal: AbortSignal;
}

export interface LeadershipOptions {
  /** Ends the iteration. */
  readonly signal?: AbortSignal;
}

const NAMES = optionNames<LeadershipOptions>({ signal: true });

interface Present {
  readonly leadership: NodeLeadership;
  readonly ended: AbortController;
}

/** The leaderships of one node, for any number of readers. */
export class Leaderships {
  readonly #id: string;
  readonly #readers = new Set<Reader>();
  #present: Present | undefined;
  #isOver = false;

  constructor(id: string) {
    this.#id = id;
  }

  /**
   * Records the term that the node now leads; undefined if it does not lead. For a node on another
   * thread, `hasEnded` checks synchronously whether that leadership is over, since a blocked event
   * loop delays the node's messages.
   */
  changed(term: number | undefined, hasEnded?: () => boolean): void {
    const before = this.#present;
    this.#present = undefined;
    if (before !== undefined) {
      const text = `${this.#id} no longer leads term ${before.leadership.term}`;
      before.ended.abort(new HoldfastError('not-leader', text));
    }
    if (term === undefined || this.#isOver || hasEnded?.() === true) return;
    const ended = new AbortController();
    // No listener limit: a program may pass the signal to any number of requests.
    setMaxListeners(0, ended.signal);
    if (hasEnded) checkOnRead(ended.signal, () => hasEnded() && this.changed(undefined));
    this.#present = { leadership: { term, signal: ended.signal }, ended };
    for (const reader of this.#readers) reader.offer(this.#present.leadership);
  }

  /** Ends all iterations, once the node has stopped. */
  end(): void {
    this.changed(undefined);
    this.#isOver = true;
    for (const reader of this.#readers) reader.end();
  }

  read(options: LeadershipOptions = {}): AsyncIterableIterator<NodeLeadership> {
    checkKnownOptions('options', options, NAMES);
    const { signal } = options;
    const end = (): void => reader.end();
    const reader = new Reader(() => {
      this.#readers.delete(reader);
      removeAbortListener(signal, end);
    });
    this.#readers.add(reader);
    if (this.#present !== undefined) reader.offer(this.#present.leadership);
    if (this.#isOver || signal?.aborted === true) reader.end();
    else addAbortListener(signal, end);
    return reader;
  }
}

type Result = IteratorResult<NodeLeadership, undefined>;

/** Yields each leadership once. Skips those that ended before `next` was called. */
class Reader implements AsyncIterableIterator<NodeLeadership> {
  readonly #closed: () => void;
  #next: NodeLeadership | undefined;
  #asking: ((result: Result) => void)[] = [];
  #isOver = false;

  constructor(closed: () => void) {
    this.#closed = closed;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  offer(leadership: NodeLeadership): void {
    const ask = this.#asking.shift();
    if (ask === undefined) this.#next = leadership;
    else ask({ done: false, value: leadership });
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#next = undefined;
    for (const ask of this.#asking) ask({ done: true, value: undefined });
    this.#asking = [];
    this.#closed();
  }

  next(): Promise<Result> {
    const next = this.#next;
    this.#next = undefined;
    if (this.#isOver) return Promise.resolve({ done: true, value: undefined });
    if (next?.signal.aborted === false) return Promise.resolve({ done: false, value: next });
    return new Promise((resolve) => this.#asking.push(resolve));
  }

  return(): Promise<Result> {
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }
}
