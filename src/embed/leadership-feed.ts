/** Yields leaderships to any number of readers, and aborts the signal of each when it ends. */
import { checkKnownOptions, checkSignal, HoldfastError, optionNames } from '../base/index.ts';
import { sharedController } from '../client/time/waiting.ts';
import { onAbort, checkOnRead } from '../system/index.ts';

/** A period in which a node leads, and no other node can. */
export interface NodeLeadership {
  /**
   * The term that this node leads. A later leadership of any other node has a higher one, so it
   * serves as a fencing token.
   */
  readonly term: number;
  /**
   * Aborts before another node can be elected, and when this node ends. After a pause or a blocked
   * event loop, `aborted` is true at once. A paused process cannot see that, so external systems
   * must reject a lower `term` than they have seen.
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

export class LeadershipFeed {
  readonly #id: string;
  readonly #readers = new Set<Reader>();
  #present: Present | undefined;
  #isOver = false;

  constructor(id: string) {
    this.#id = id;
  }

  get leads(): boolean {
    return this.#present !== undefined;
  }

  /**
   * Ends the current leadership, and begins one in `term` unless that is undefined.
   * @param hasEnded called when the signal is read, since a blocked event loop delays the next call
   */
  changed(term: number | undefined, hasEnded?: () => boolean): void {
    const before = this.#present;
    this.#present = undefined;
    if (before !== undefined) {
      const text = `${this.#id} is no longer the leader of term ${before.leadership.term}`;
      before.ended.abort(new HoldfastError('not-leader', text));
    }
    if (term === undefined || this.#isOver) return;
    const ended = sharedController();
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
    checkSignal(signal);
    const ignoreAbort = onAbort(signal, () => reader.end());
    const reader = new Reader(() => {
      this.#readers.delete(reader);
      ignoreAbort();
    });
    this.#readers.add(reader);
    if (this.#present !== undefined) reader.offer(this.#present.leadership);
    if (this.#isOver || signal?.aborted === true) reader.end();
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
