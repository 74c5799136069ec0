import { isQuickQuery } from '../../registry/index.ts';
import { machineClock } from '../../system/index.ts';
import type { ResponseSink } from './handler-context.ts';
import type { LongQueries, LongQuery } from './long-queries.ts';
import type { OpenRequest } from './open-request.ts';

/** The bytes of query results after which a client yields to other waiting clients. */
const BYTES_PER_ITERATION = 1024 * 1024;

export interface HeldQuery {
  readonly id: number;
  readonly open: OpenRequest;
  readonly query: Uint8Array;
}

/**
 * The queries of one client that are ready to run. A result may be far larger than its query, so it
 * is computed only when the client can read it and this event loop iteration has time left.
 */
export class HeldQueries {
  readonly #sink: ResponseSink;
  readonly #respond: (query: HeldQuery) => void;
  readonly #queries: HeldQuery[] = [];
  readonly #longQueries: LongQueries;
  /** Multi-step queries. They are passed to `LongQueries` one at a time. */
  readonly #long: LongQuery[] = [];
  #hasLongRunning = false;
  #resultBytes = 0;
  #waitsForIteration = false;

  constructor(sink: ResponseSink, longQueries: LongQueries, respond: (query: HeldQuery) => void) {
    this.#longQueries = longQueries;
    this.#sink = sink;
    this.#respond = respond;
  }

  get takesResults(): boolean {
    return this.#sink.writable && this.#sink.connection?.pace.takesResults !== false;
  }

  /**
   * Charges a result's size to the budgets that limit the results per event loop iteration. Call it
   * for every query.
   */
  count(resultBytes: number): void {
    this.#resultBytes += resultBytes;
    this.#sink.connection?.pace.spendResult(resultBytes);
  }

  /** Responds to a query at once, and charges its time to this event loop iteration. */
  run(query: HeldQuery): void {
    const pace = this.#sink.connection?.pace;
    if (pace === undefined || isQuickQuery(query.query)) return this.#respond(query);
    const begunAt = machineClock.now();
    this.#respond(query);
    pace.spendQueryMs(machineClock.now() - begunAt);
  }

  holdLong(query: LongQuery): void {
    this.#long.push(query);
    this.#releaseLong();
  }

  #releaseLong(): void {
    if (this.#hasLongRunning || !this.#sink.writable) return;
    const query = this.#long.shift();
    if (query === undefined) return;
    this.#hasLongRunning = true;
    const done = (result: Uint8Array | undefined): void => {
      this.#hasLongRunning = false;
      query.done(result);
      this.#releaseLong();
    };
    this.#longQueries.add({ ...query, done });
  }

  hold(query: HeldQuery): void {
    this.#queries.push(query);
    this.#awaitIteration();
  }

  /**
   * Responds to held queries while the client is writable and this event loop iteration's budget
   * lasts.
   */
  release(): void {
    this.#releaseLong();
    if (this.#waitsForIteration) return;
    const pace = this.#sink.connection?.pace;
    const untilBytes = this.#resultBytes + BYTES_PER_ITERATION;
    while (this.#queries.length > 0 && this.#sink.writable) {
      if (pace === undefined) this.#runNext();
      else if (pace.hasCapacity && this.#resultBytes < untilBytes) pace.measure(this.#runNext);
      else break;
    }
    if (this.#queries.length > 0) this.#awaitIteration();
  }

  readonly #runNext = (): void => this.#respond(this.#queries.shift()!);

  clear(): void {
    this.#queries.length = 0;
    for (const query of this.#long.splice(0)) query.done(undefined);
  }

  /**
   * Schedules `release` for a later event loop iteration. That is not needed while the client's
   * output buffer is full: draining the buffer triggers `release`.
   */
  #awaitIteration(): void {
    const { connection, writable } = this.#sink;
    if (this.#waitsForIteration || !writable || connection === undefined) return;
    this.#waitsForIteration = true;
    connection.pace.wait(() => {
      this.#waitsForIteration = false;
      this.release();
    });
  }
}
