import { HoldfastError } from '../../base/index.ts';
import type { TrackedConnection } from '../../connections/index.ts';
import type { ServiceLimits } from '../limits.ts';
import { isWatch, type OpenRequest } from './open-request.ts';
import { overloaded } from './request-rules.ts';
import { nothingHeld, type UserShare, type UserLimiter } from './user-limits.ts';

/** From this many open requests on, further ones are copied out of their receive buffer. */
const COPY_FROM_REQUESTS = 1024;
/**
 * Longer requests are not copied: they fill a good part of the buffer, since a socket is read 64
 * KiB at a time.
 */
const COPY_BELOW_BYTES = 8 * 1024;
/**
 * The heap size of an open request and of a watch: without their keys, with a gateway's overhead.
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
  /** Counts all requests that the node still works on, including cancelled ones. */
  readonly #held = nothingHeld();
  /** The usage of the user with the login `#joinedAs`, which includes `#held`. */
  #user: UserShare;
  #joinedAs: number;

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
    this.#joinedAs = login.id;
    this.#user = users.join(this.#joinedAs, this.#held);
  }

  /** The client is gone. `end` is still called for its requests in flight. */
  close(): void {
    this.#watch(-this.#held.watches, -this.#held.watchBytes);
    this.#users.leaves(this.#user);
  }

  #follow(): void {
    const { id } = this.#login;
    if (id === this.#joinedAs) return;
    this.#users.leave(this.#user, this.#held);
    this.#user = this.#users.join(id, this.#held);
    this.#joinedAs = id;
  }

  /** A watch counts from its request until its final response. */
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

  /** The node begins to work on a request. */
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
    // A query is held while its client does not read. `maxPendingBytes` bounds commands.
    if (open.type === 'call' && open.request.type === 'query') tally.backlogBytes += bytes;
  }

  /** Returns an error if the request exceeds a limit. A watch must already be counted. */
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
    // A single request is accepted whatever its size, which has a limit of its own.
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
   * Returns the bytes of a query in a form to keep until the response. They are a view of the
   * receive buffer, and keep all of it in memory. That is fine for a few requests or for long ones.
   * Otherwise they are copied.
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
      const most = `watches of keys of ${maxWatchBytesPerClient} bytes together`;
      return overloaded(most, 'maxWatchBytesPerClient', maxWatchBytesPerClient);
    }
    const full = this.#connection?.checkHeap();
    if (full === undefined) return undefined;
    return new HoldfastError('overloaded', `${full}: end some watches, or give the node more heap`);
  }
}
