import { HoldfastError } from '../../../base/index.ts';
import { SMALL_MESSAGE_BYTES } from '../../../connections/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import type { ClientConnection, RangeReader } from './etcd-node.ts';

const LOST = 'etcdserver: the revision of this response is no longer available: try again';

/** The resources of one call until its response is sent. Closing the scope rejects every wait. */
export class CallScope {
  readonly #connection: ClientConnection;
  readonly #releases: (() => void)[] = [];
  #reader: RangeReader | undefined = undefined;
  #interrupt: ((error: Error) => void) | undefined = undefined;
  #isClosed = false;

  constructor(connection: ClientConnection) {
    this.#connection = connection;
  }

  /** Resolves once the connections' memory budget has capacity for a large response. */
  awaitAdmission(heapBytes: number): Promise<void> {
    return this.until((begin) => {
      const response = { heapBytes, begin: () => begin(), abort: () => this.close() };
      this.#keep(this.#connection.awaitAdmission(response));
    });
  }

  /** Charges memory to the connections' budget. Exceeding it may close any connection. */
  count(what: 'backlogBytes' | 'heapBytes', bytes: number): void {
    if (this.#isClosed) return;
    this.#keep(() => this.#connection.count(what, -bytes));
    this.#connection.count(what, bytes);
  }

  /**
   * Registers a reader, which is closed with this scope. If the node compacts the reader's revision
   * before then, the next `step` rejects.
   */
  use(reader: RangeReader): void {
    this.#reader = reader;
    this.#keep(() => reader.close());
  }

  /** Runs work of a few milliseconds, now or when an event loop iteration has time for it. */
  step<T>(work: () => T): Promise<T> {
    const checked = (): T => {
      if (this.#isClosed) throw ended();
      if (this.#reader?.isLost === true) throw new StatusError(StatusCode.unavailable, LOST);
      return work();
    };
    return this.until((resolve) =>
      resolve(this.#connection.work.run(SMALL_MESSAGE_BYTES, checked)),
    );
  }

  async run<T>(steps: Iterator<undefined, T, undefined>): Promise<T> {
    for (;;) {
      const step = await this.step(() => steps.next());
      if (step.done === true) return step.value;
    }
  }

  /**
   * Waits until `start` calls its `resolve` argument, or rejects when the scope closes. Only one
   * wait may be pending at a time.
   */
  until<T = void>(start: (resolve: (value: T | Promise<T>) => void) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw ended();
      this.#interrupt = reject;
      // Resolve only once `value` has settled. After `resolve(promise)`, `close` could no longer
      // reject the wait.
      start((value) => void Promise.resolve(value).then(resolve, reject));
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const release of this.#releases.splice(0)) release();
    this.#interrupt?.(ended());
    this.#interrupt = undefined;
  }

  #keep(release: () => void): void {
    if (this.#isClosed) release();
    else this.#releases.push(release);
  }
}

function ended(): HoldfastError {
  return new HoldfastError('connection-lost', 'the call has ended');
}

/** Runs `work` in a new scope, and then closes the scope. The result must not use its resources. */
export async function inScope<T>(
  connection: ClientConnection,
  work: (scope: CallScope) => Promise<T>,
): Promise<T> {
  const scope = new CallScope(connection);
  try {
    return await work(scope);
  } finally {
    scope.close();
  }
}
