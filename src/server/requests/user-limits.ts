/**
 * Limits the combined usage of one user's clients at this node. Otherwise a user with many
 * connections could take the node's whole capacity.
 */
import { HoldfastError, limitFields, type ErrorFields } from '../../base/index.ts';
import { GUEST, countCommands, NODE, type RegistryView, type User } from '../../registry/index.ts';
import type { ServiceLimits } from '../limits.ts';
import { shownBytes } from './log-text.ts';
import { WriteRate } from './write-rate-limit.ts';

/** The open requests and watches of one client, or of all clients of a user: counts and sizes. */
export interface Held {
  requests: number;
  requestBytes: number;
  watches: number;
  watchBytes: number;
}

export function nothingHeld(): Held {
  return { requests: 0, requestBytes: 0, watches: 0, watchBytes: 0 };
}

/** A node's capacity for pending requests. */
export interface NodeCapacity {
  readonly maxPendingCommands: number;
  readonly maxPendingBytes: number;
}

type Limits = Pick<ServiceLimits, 'maxWatchesPerUser' | 'maxWatchBytesPerUser'>;

export interface UserShare extends Held {
  /** The user's id. */
  readonly id: number;
  clients: number;
}

export class UserLimiter {
  readonly #registry: Pick<RegistryView, 'rights'>;
  readonly #limits: Limits;
  readonly #capacity: NodeCapacity;
  readonly #now: () => number;
  readonly #shares = new Map<number, UserShare>();
  /**
   * Write rate limiters by user id. They outlive connections, so that reconnecting does not reset
   * one.
   */
  readonly #rates = new Map<number, WriteRate>();
  /** The number of authenticated users whose usage is being tracked (`UserShare`). */
  #users = 0;
  readonly #all = { requests: 0, requestBytes: 0 };

  constructor(
    registry: Pick<RegistryView, 'rights'>,
    limits: Limits,
    capacity: NodeCapacity,
    now: () => number,
  ) {
    this.#registry = registry;
    this.#limits = limits;
    this.#capacity = capacity;
    this.#now = now;
  }

  /** Adds a client and its open requests and watches to the share of this login's user. */
  join(login: number, held: Held): UserShare {
    const id = this.#registry.rights.userOf(login) ?? GUEST;
    let share = this.#shares.get(id);
    if (share === undefined) {
      share = { id, clients: 0, ...nothingHeld() };
      this.#shares.set(id, share);
      if (id > NODE) this.#users++;
    }
    share.clients++;
    this.#add(share, held, 1);
    return share;
  }

  /** Removes a client and its usage from the share, because the client's user has changed. */
  leave(share: UserShare, held: Held): void {
    this.#add(share, held, -1);
    this.leaves(share);
  }

  /**
   * Removes a disconnected client from the share. Its requests in flight stay counted until they
   * end.
   */
  leaves(share: UserShare): void {
    share.clients--;
    this.#dropUnused(share);
  }

  #dropUnused(share: UserShare): void {
    if (share.clients > 0 || share.requests > 0) return;
    if (this.#shares.get(share.id) !== share) return;
    this.#shares.delete(share.id);
    if (share.id > NODE) this.#users--;
  }

  #add(share: UserShare, held: Held, by: 1 | -1): void {
    this.request(share, by * held.requests, by * held.requestBytes);
    share.watches += by * held.watches;
    share.watchBytes += by * held.watchBytes;
  }

  /** Counts requests that have begun, or with negative numbers, ended. */
  request(share: UserShare, count: number, bytes: number): void {
    share.requests += count;
    share.requestBytes += bytes;
    this.#all.requests += count;
    this.#all.requestBytes += bytes;
    if (share.clients === 0) this.#dropUnused(share);
  }

  /**
   * Returns an error if a request of this size exceeds the user's share. A user may hold at most as
   * much of the node's capacity as remains free: half of it, or a third each if two users are busy.
   * Guests count as one user, and have the whole capacity while no user is logged in.
   */
  check({ id, requests, requestBytes }: UserShare, bytes: number): HoldfastError | undefined {
    if (this.#users === 0 || id === NODE || requests === 0) return undefined;
    const { maxPendingCommands, maxPendingBytes } = this.#capacity;
    const hasCapacity =
      requests < maxPendingCommands - this.#all.requests &&
      requestBytes + bytes <= maxPendingBytes - this.#all.requestBytes;
    if (hasCapacity) return undefined;
    const held = `${requests} requests (${requestBytes} bytes in all) in flight at this node`;
    const rule = 'which is its fair share of the capacity';
    return overloaded(`${this.#nameOf(id)} has ${held}, ${rule}: wait until some have ended`);
  }

  /** Returns an error if the new watch, which is already counted, exceeds the user's limits. */
  checkWatch({ id, watches, watchBytes }: UserShare): HoldfastError | undefined {
    if (id <= NODE) return undefined;
    const { maxWatchesPerUser, maxWatchBytesPerUser } = this.#limits;
    if (watches <= maxWatchesPerUser && watchBytes <= maxWatchBytesPerUser) return undefined;
    const [what, fields] =
      watches > maxWatchesPerUser
        ? [
            `${maxWatchesPerUser} watches at this node`,
            limitFields('maxWatchesPerUser', maxWatchesPerUser),
          ]
        : [
            `watches of keys of ${maxWatchBytesPerUser} bytes`,
            limitFields('maxWatchBytesPerUser', maxWatchBytesPerUser),
          ];
    const rule = `${what}, the limit (${fields.limit})`;
    return overloaded(`${this.#nameOf(id)} has ${rule}: end some, or use another node`, fields);
  }

  /** Returns an error if the writes in the command exceed the user's rate limit. */
  checkWrite(share: UserShare, command: Uint8Array): HoldfastError | undefined {
    const { writesPerSecond = 0 } = this.#userOf(share.id) ?? {};
    if (writesPerSecond === 0) return undefined;
    const now = this.#now();
    let rate = this.#rates.get(share.id);
    if (rate === undefined) this.#rates.set(share.id, (rate = new WriteRate(writesPerSecond, now)));
    const waitMs = rate.at(writesPerSecond, now).take(countCommands(command));
    if (waitMs === 0) return undefined;
    const limitText = `${writesPerSecond} writes a second, the limit (writesPerSecond)`;
    const fields = { ...limitFields('writesPerSecond', writesPerSecond), retryAfterMs: waitMs };
    return overloaded(
      `${this.#nameOf(share.id)} has made ${limitText}: try again in ${waitMs} ms`,
      fields,
    );
  }

  /** The users with a write rate limit, and their writes in the last second. */
  *rates(): Generator<{ readonly user: User; readonly used: number }> {
    const now = this.#now();
    for (const [id, rate] of this.#rates) {
      const user = this.#userOf(id);
      if (user === undefined || user.writesPerSecond === 0) continue;
      yield { user, used: rate.at(user.writesPerSecond, now).used };
    }
  }

  /** The connected users, with their watch count and its limit. */
  *watches(): Generator<{ readonly user: User; readonly used: number; readonly limit: number }> {
    for (const { id, watches } of this.#shares.values()) {
      const user = this.#userOf(id);
      if (user !== undefined) yield { user, used: watches, limit: this.#limits.maxWatchesPerUser };
    }
  }

  #userOf(id: number): User | undefined {
    return id > NODE ? this.#registry.rights.records.users.get(id) : undefined;
  }

  #nameOf(id: number): string {
    const user = this.#userOf(id);
    return user === undefined ? 'anonymous clients' : `user ${shownBytes(user.name)}`;
  }
}

function overloaded(message: string, fields?: ErrorFields): HoldfastError {
  return new HoldfastError('overloaded', message, { fields });
}
