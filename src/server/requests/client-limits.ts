import { HoldfastError } from '../../base/index.ts';
import type { TrackedConnection } from '../../connections/index.ts';
import type { ServiceLimits } from '../limits.ts';
import { isWatch, type OpenRequest } from './open-request.ts';
import { overloaded } from './request-rules.ts';
import { nothingHeld, type UserShare, type UserLimiter } from './user-limits.ts';

/**
 * The number of a client's open requests from which further queries are copied out of the socket's
 * receive buffer, so that the buffer can be freed.
 */
const COPY_FROM_REQUESTS = 1024;
/**
 * Only queries shorter than this are copied out of the 64 KiB receive buffer. A longer one fills
 * much of the buffer, so copying it would save little memory.
 */
const COPY_BELOW_BYTES = 8 * 1024;
/**
 * The estimated heap size of one open request, excluding keys and including a gateway's overhead.
 * `WATCH_HEAP_BYTES` is the same estimate for one watch.
 */
const REQUEST_HEAP_BYTES = 768;
const WATCH_HEAP_BYTES = 1536;

/**
 * Whether the request counts against the capacity that users share. Other requests are exempt, so
 * that the clients of a busy user can still renew their sessions.
 */
function sharesCapacity(open: OpenRequest): boolean {
  if (open.type !== 'call') return false;
  const { type } = open.request;
  return type === 'propose' || type === 'query';
}

/**
 * Counts the open requests and watches of one client, and rejects those that exceed the client's or
 * its user's limits.
 */
export class ClientLimiter {
  readonly #limits: ServiceLimits;
  readonly #users: UserLimiter;
  readonly #login: { readonly id: number };
  readonly #connection: TrackedConnection | undefined;
  /** This client's usage. It includes cancelled requests that the node still works on. */
  readonly #held = nothingHeld();
  /**
   * The combined usage of all clients of this client's user, including `#held`. `#usageLogin` is
   * the login by which that user was looked up.
   */
  #user: UserShare;
  #usageLogin: number;

  /** `login.id` is the client's current login, which may change. */
  constructor(
    limits: ServiceLimits,
    users: UserLimiter,
    login: { readonly id: number },
    connection?: TrackedConnection,
  ) {
    this.#connection = connection;
    this.#limits = limits;
    this.#users = users;
    this.#login = login;
    this.#usageLogin = login.id;
    this.#user = users.join(this.#usageLogin, this.#held);
  }

  /**
   * Releases the watches of a disconnected client. `end` is still called for its requests in
   * flight.
   */
  close(): void {
    this.#watch(-this.#held.watches, -this.#held.watchBytes);
    this.#users.leaves(this.#user);
  }

  #follow(): void {
    const { id } = this.#login;
    if (id === this.#usageLogin) return;
    this.#users.leave(this.#user, this.#held);
    this.#user = this.#users.join(id, this.#held);
    this.#usageLogin = id;
  }

  /** Counts a watch or lock wait, from its request until its final response. */
  addWatch({ bytes }: OpenRequest): void {
    this.#follow();
    this.#watch(1, bytes);
  }

  removeWatch({ bytes }: OpenRequest): void {
    this.#watch(-1, -bytes);
  }

  #watch(count: number, bytes: number): void {
    for (const held of [this.#held, this.#user]) {
      held.watches += count;
      held.watchBytes += bytes;
    }
    if (this.#connection === undefined) return;
    this.#connection.tally.heapBytes += count * WATCH_HEAP_BYTES + bytes;
  }

  /** Counts a request that the node begins to work on. */
  begin(open: OpenRequest): void {
    this.#request(1, open);
  }

  end(open: OpenRequest): void {
    this.#request(-1, open);
  }

  #request(count: 1 | -1, open: OpenRequest): void {
    const bytes = count * open.bytes;
    this.#held.requests += count;
    this.#held.requestBytes += bytes;
    this.#users.request(this.#user, count, bytes);
    if (this.#connection === undefined) return;
    const { tally } = this.#connection;
    tally.heapBytes += count * REQUEST_HEAP_BYTES + (isWatch(open) ? bytes : 0);
    // Count queries toward the connection's backlog, since they pile up while their client does not
    // read. Commands do not count: `maxPendingBytes` bounds them.
    if (open.type === 'call' && open.request.type === 'query') tally.backlogBytes += bytes;
  }

  /** Returns an error if the request exceeds a limit. For a watch, call `addWatch` first. */
  check(open: OpenRequest): HoldfastError | undefined {
    const { maxRequestsInFlight, maxRequestBytesInFlight } = this.#limits;
    const { requests, requestBytes } = this.#held;
    this.#follow();
    let rejection: HoldfastError | undefined;
    if (isWatch(open)) rejection = this.#checkWatch() ?? this.#users.checkWatch(this.#user);
    else if (sharesCapacity(open)) rejection = this.#users.check(this.#user, open.bytes);
    if (rejection !== undefined) return rejection;
    if (requests >= maxRequestsInFlight) {
      return overloaded(
        `${maxRequestsInFlight} requests in flight`,
        'maxRequestsInFlight',
        maxRequestsInFlight,
      );
    }
    if (requestBytes + open.bytes <= maxRequestBytesInFlight) return undefined;
    // Accept a client's only request whatever its size: `maxCommandBytes` or `maxQueryBytes` limits
    // it.
    if (requestBytes === 0) return undefined;
    return overloaded(
      `${maxRequestBytesInFlight} bytes of requests in flight`,
      'maxRequestBytesInFlight',
      maxRequestBytesInFlight,
    );
  }

  /** Returns an error if this write exceeds the user's rate limit. */
  checkWrite(command: Uint8Array): HoldfastError | undefined {
    return this.#users.checkWrite(this.#user, command);
  }

  /**
   * Returns the query bytes to keep until the response. `bytes` is a view that keeps the whole
   * receive buffer in memory, so short queries are copied when the client has many requests open.
   */
  kept(bytes: Uint8Array): Uint8Array {
    if (this.#held.requests < COPY_FROM_REQUESTS || bytes.length >= COPY_BELOW_BYTES) return bytes;
    return new Uint8Array(bytes);
  }

  #checkWatch(): HoldfastError | undefined {
    const { maxWatchesPerClient, maxWatchBytesPerClient } = this.#limits;
    const { watches, watchBytes } = this.#held;
    if (watches > maxWatchesPerClient) {
      return overloaded(
        `${maxWatchesPerClient} watches`,
        'maxWatchesPerClient',
        maxWatchesPerClient,
      );
    }
    if (watchBytes > maxWatchBytesPerClient) {
      const limitText = `watches of keys of ${maxWatchBytesPerClient} bytes together`;
      return overloaded(limitText, 'maxWatchBytesPerClient', maxWatchBytesPerClient);
    }
    const full = this.#connection?.checkHeap();
    if (full === undefined) return undefined;
    const remedy = "end some watches or requests, or raise the node's --max-old-space-size";
    return new HoldfastError('overloaded', `${full}: ${remedy}`);
  }
}
