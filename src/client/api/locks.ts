import type { LockMode } from '../../registry/schema/index.ts';
import type { Duration, Key } from './common.ts';
import type { GetOptions, LockRef } from './keys.ts';
import type { SessionLockOptions } from './session-locks.ts';
import type { SessionRef } from './sessions.ts';

export type * from './session-locks.ts';

/** Options of the calls that acquire a lock. */
export interface LockOptions extends SessionLockOptions {
  /**
   * The session that will hold the lock. By default `withLock` and `campaign` open one for the
   * call.
   */
  readonly session?: SessionRef;
}

/** A session's entry in a lock's queue, as holder or as waiter. */
export interface LockQueueEntry extends LockRef {
  readonly mode: LockMode;
  /** Number of a semaphore's permits that the session holds or waits for; 0 for other locks. */
  readonly permits: number;
  /** Whether this session holds the lock; false while it waits. */
  readonly held: boolean;
  /** Whether the holder's session has expired, and the lock stays held for its `lockDelay`. */
  readonly delayed: boolean;
  readonly metadata: Uint8Array;
  /**
   * When the session joined the queue, in ms of cluster time; when `delayed`, when the session
   * ended.
   */
  readonly sinceClusterTime: number;
  /**
   * Time in ms that has elapsed since `sinceClusterTime`. In a read at an earlier revision, it is
   * counted up to that revision's time.
   */
  readonly ageMs: number;
  /**
   * Time until the session expires unless it is renewed; when `delayed`, time until the delay is
   * over. Only the leader knows this, so it is undefined in a follower's response, and in a read at
   * an earlier revision.
   */
  readonly remainingMs: number | undefined;
}

/** A lock that is held, as `locks` lists it. */
export interface LockDetails {
  readonly name: string;
  readonly nameBytes: Uint8Array;
  readonly mode: LockMode;
  /**
   * For a semaphore, `limit` is the highest limit of its holders and `permits` the number held.
   * Otherwise both are 0.
   */
  readonly limit: number;
  readonly permits: number;
  /** The first 16 sessions that hold the lock; `lockQueue` returns all of them. */
  readonly holders: readonly LockQueueEntry[];
  /** `held` counts the sessions that hold the lock, and `waiting` those that wait for it. */
  readonly held: number;
  readonly waiting: number;
}
/** Options of `locks`. */
export interface LocksOptions extends GetOptions {
  readonly prefix?: Key;
  /** Maximum number of locks in the page; 0 returns none. */
  readonly limit?: number;
  /** Start after this name: pass the last name of the previous page. */
  readonly after?: Key | undefined;
}
/** A page of held locks, as `locks` returns it. */
export interface LocksPage {
  readonly locks: readonly LockDetails[];
  /** The revision at which the read began. A long list of the present may show later changes. */
  readonly revision: number;
  readonly more: boolean;
}
/** Options of `withLock`. */
export interface WithLockOptions extends LockOptions {
  /** TTL of the session that this call opens for the lock, when no `session` is given. */
  readonly ttl?: Duration;
}
/** Options of `acquire`. */
export type AcquireOptions = Omit<WithLockOptions, 'session'>;
/** The held lock that `withLock` passes to its body. */
export interface HeldLock {
  readonly name: string;
  readonly session: number;
  /** The fencing token; see `Lock.token`. */
  readonly token: number;
  /**
   * Aborts before the session can have expired on the cluster, by this process's clock. A paused
   * process cannot notice that in time, so the resource must also check the token.
   */
  readonly signal: AbortSignal;
}
/** What `withLock` passes to its body for a list of names. */
export interface HeldLocks {
  readonly session: number;
  /** The fencing token of each name, in the order of the list. */
  readonly tokens: readonly number[];
  /** Aborts when any of the locks is lost; see `HeldLock.signal`. */
  readonly signal: AbortSignal;
}
