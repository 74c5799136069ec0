import type { LockMode } from '../../registry/schema/index.ts';
import type { CallOptions, Duration, Key, Value } from './common.ts';
import type { GetOptions, LockRef } from './keys.ts';
import type { SessionRef } from './sessions.ts';

/** Options of `lock`. */
export interface LockOptions extends CallOptions {
  /** Reject with `locked` at once when the lock is not free, instead of waiting. */
  readonly try?: boolean;
  /**
   * Maximum time to wait for the lock, after which the call rejects with `lock-timeout`. Without it
   * the wait has no limit.
   */
  readonly wait?: Duration;
  /**
   * The session that will hold the lock. By default `lock` uses the registry's own session, while
   * `withLock` and `campaign` open one for the call.
   */
  readonly session?: SessionRef;
  /** Data for users who inspect the lock, shown by `lockQueue` and `locks`. */
  readonly metadata?: Value;
  /**
   * `exclusive`, the default: one session holds the lock. `shared`, for readers: several sessions
   * hold it together, and none exclusively. A waiting writer goes before readers that arrive later.
   */
  readonly mode?: 'exclusive' | 'shared';
  /**
   * Makes the lock a semaphore with this number of permits. All sessions that use it at the same
   * time must pass the same number.
   */
  readonly limit?: number;
  /** Number of permits to acquire from a semaphore (with `limit`); 1 by default. */
  readonly permits?: number;
  /**
   * Time for which the lock stays taken after its holder's session has expired, so that work the
   * holder had started can end. When the holder unlocks or closes its session, the lock passes on
   * at once. A session that is already in the queue with a shorter delay is refused with
   * `lock-conflict`.
   */
  readonly lockDelay?: Duration;
}

/** A session's place in the queue of a lock: holding or waiting. */
export interface LockPlace extends LockRef {
  readonly mode: LockMode;
  /** Number of permits, for a semaphore; otherwise 0. */
  readonly permits: number;
  /** Whether this session holds the lock; false while it waits. */
  readonly held: boolean;
  /** The holder's session has expired, and the lock stays taken for its `lockDelay`. */
  readonly delayed: boolean;
  readonly metadata: Uint8Array;
  /**
   * When the session joined the queue, in ms of cluster time; when `delayed`, when the session
   * ended.
   */
  readonly since: number;
  /** Time since then. In the answer for an earlier revision it ends when that revision was made. */
  readonly ageMs: number;
  /**
   * Time until the session expires unless it is renewed; when `delayed`, time until the delay is
   * over. Undefined when the answer came from a follower, since only the leader knows it, and for
   * an earlier revision.
   */
  readonly remainingMs: number | undefined;
}
/** A lock that is held, as `locks` lists it. */
export interface LockDetails {
  readonly name: string;
  readonly nameBytes: Uint8Array;
  readonly mode: LockMode;
  /** For a semaphore: the number of permits in total, and of those taken. Otherwise 0. */
  readonly limit: number;
  readonly permits: number;
  /** The first 16 holders. */
  readonly holders: readonly LockPlace[];
  /** Number of sessions that hold the lock, and of those that wait for it. */
  readonly held: number;
  readonly waiting: number;
}
/** Options of `locks`. */
export interface LocksOptions extends GetOptions {
  readonly prefix?: Key;
  readonly limit?: number;
  /** Start after this name: pass the last name of the previous page. */
  readonly after?: Key;
}
/** A page of held locks, as `locks` returns it. */
export interface LocksPage {
  readonly locks: readonly LockDetails[];
  readonly revision: number;
  readonly more: boolean;
}
/** A lock held by a session of this process. */
export interface Lock extends AsyncDisposable {
  readonly name: string;
  readonly session: number;
  /**
   * The fencing token. Send it with each write to the resource that the lock protects, and let the
   * resource refuse a token smaller than the largest it has seen. Each grant has a larger token
   * than the ones before, in every mode. Where readers hold the lock together, compare the tokens
   * of writers only.
   */
  readonly token: number;
  readonly mode: LockMode;
  /**
   * Aborts when the lock is lost: its session has ended or may have, an operator broke the lock, or
   * another caller of the same session released it. Not after `unlock`. `aborted`, `reason` and
   * `throwIfAborted` read the clock, so they are right at once after a blocked event loop. Those of
   * a derived signal, such as one of `AbortSignal.any`, wait for the next timer.
   */
  readonly signal: AbortSignal;
  /** Releases the lock. Can be called repeatedly, also after a failure. */
  unlock(options?: CallOptions): Promise<void>;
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
