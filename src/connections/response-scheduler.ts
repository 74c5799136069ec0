import { MIB } from '../base/index.ts';
import type { ConnectionBudget } from './connection-budget.ts';

/**
 * The bytes that one large response reserves of `maxBacklogBytes`: enough for the largest value in
 * base64.
 */
const CHUNK_BYTES = 2 * MIB;
/**
 * The share of each memory budget (backlog and heap) that all large responses together may reserve.
 */
const SHARE = 1 / 2;
/** The share of each memory budget that the large responses of one connection may reserve. */
const CONNECTION_SHARE = 1 / 8;

/** A response that is read, encoded and sent in chunks. */
export interface LargeResponse {
  /** The heap that the response takes until it is sent. */
  readonly heapBytes: number;
  /** Called when the response is admitted and may start. */
  begin(): void;
  /** Called when the connection was closed, before or after `begin`. */
  abort(): void;
}

/** The number of large responses that are being sent, and the heap that they reserve. */
interface Reserved {
  count: number;
  heapBytes: number;
}

interface Queue extends Reserved {
  readonly waiting: Set<LargeResponse>;
  readonly begun: Set<LargeResponse>;
}

/**
 * Admits large responses only while the memory budgets have capacity, so that they wait instead of
 * exceeding a budget, which would close connections. One response may always run, and connections
 * are served round-robin.
 */
export class ResponseScheduler {
  readonly #backlog: ConnectionBudget;
  readonly #heap: ConnectionBudget;
  /** Each connection's queue of responses, in round-robin order. */
  readonly #queues = new Map<object, Queue>();
  readonly #all: Reserved = { count: 0, heapBytes: 0 };

  constructor(backlog: ConnectionBudget, heap: ConnectionBudget) {
    this.#backlog = backlog;
    this.#heap = heap;
  }

  /** The most heap that one response may take. */
  get maxHeapBytes(): number {
    return SHARE * this.#heap.maxBytes;
  }

  /** The heap that the responses of a connection take. */
  heapBytesOf(connection: object): number {
    return this.#queues.get(connection)?.heapBytes ?? 0;
  }

  /** Queues a response. Its `begin` may be called before this returns. */
  add(connection: object, response: LargeResponse): void {
    const empty = { count: 0, heapBytes: 0, waiting: new Set(), begun: new Set() } as Queue;
    this.#queues.getOrInsert(connection, empty).waiting.add(response);
    this.#beginNext();
  }

  /** Removes a response that was sent or is no longer needed, and frees its reservation. */
  remove(connection: object, response: LargeResponse): void {
    const queue = this.#queues.get(connection);
    if (queue === undefined) return;
    queue.waiting.delete(response);
    if (queue.begun.delete(response)) this.#reserve(queue, response, -1);
    if (queue.waiting.size + queue.begun.size === 0) this.#queues.delete(connection);
    this.#beginNext();
  }

  closed(connection: object): void {
    const queue = this.#queues.get(connection);
    if (queue === undefined) return;
    this.#queues.delete(connection);
    for (const response of queue.begun) this.#reserve(queue, response, -1);
    for (const response of [...queue.begun, ...queue.waiting]) response.abort();
    this.#beginNext();
  }

  #beginNext(): void {
    // A connection that starts a response moves to the end, where this loop visits it again.
    for (const [connection, queue] of this.#queues) {
      const [response] = queue.waiting;
      if (response === undefined || !this.#fits(queue, response, CONNECTION_SHARE)) continue;
      if (!this.#fits(this.#all, response, SHARE)) return;
      queue.waiting.delete(response);
      queue.begun.add(response);
      this.#reserve(queue, response, 1);
      this.#queues.delete(connection);
      this.#queues.set(connection, queue);
      response.begin();
    }
  }

  #fits({ count, heapBytes }: Reserved, response: LargeResponse, share: number): boolean {
    if (count === 0) return true;
    if ((count + 1) * CHUNK_BYTES > share * this.#backlog.maxBytes) return false;
    return heapBytes + response.heapBytes <= share * this.#heap.maxBytes;
  }

  #reserve(queue: Queue, { heapBytes }: LargeResponse, sign: 1 | -1): void {
    for (const reserved of [queue, this.#all]) {
      reserved.count += sign;
      reserved.heapBytes += sign * heapBytes;
    }
  }
}
