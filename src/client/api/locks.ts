import type { LockMode } from '../../registry/schema/index.ts';
import type { CallOptions, Duration, Key, Value } from './common.ts';
import type { GetOptions, LockRef } from './keys.ts';
import type { SessionRef } from './sessions.ts';

/** Options of `lock`. */
export interface LockOptions extends CallOptions {
  /** Reject with `locked` immediately if the lock is not free, instead of waiting. */
  readonly try?: boolean;
  /**
   * Maximum time to wait for a lock that is taken, after which the call rejects with
   * `lock-timeout`. Without it the wait has no limit. Until the cluster has responded, `timeout` is
   * the limit.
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
   * How long the lock stays held after the holder's session has expired, so that the holder's work
   * in progress can finish. If the holder unlocks or closes its session, the lock passes on
   * immediately. Rejects with `lock-conflict` if the session is already in the queue with a shorter
   * delay.
   */
  readonly lockDelay?: Duration;
}

/** A session's entry in a lock's queue, as holder or as waiter. */
export interface LockPlace extends LockRef {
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
  readonly since: number;
  /**
   * Time in ms that has elapsed since the time in `since`. In a read at an earlier revision, it is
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
   * For a semaphore, `limit` is the total number of permits and `permits` the number held.
   * Otherwise both are 0.
   */
  readonly limit: number;
  readonly permits: number;
  /** The first 16 sessions that hold the lock; `lockQueue` returns all of them. */
  readonly holders: readonly LockPlace[];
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
   * The fencing token. Send it with each write to the resource that the lock protects, and have the
   * resource reject any token smaller than the largest it has seen. Each grant has a larger token
   * than all earlier ones, in every mode. If readers share the lock, compare only the writers'
   * tokens.
   */
  readonly token: number;
  readonly mode: LockMode;
  /**
   * Aborts when the lock is lost: its session has or may have ended, an operator broke the lock,
   * `Registry.unlock` released it by its token, the client may no longer watch it, or the client
   * closes. It does not abort after `unlock`.
   * `aborted`, `reason` and `throwIfAborted` check the clock, so they are accurate even right after
   * the event loop was blocked. A derived signal, such as one from `AbortSignal.any`, is only
   * updated by the next timer or incoming message.
   */
  readonly signal: AbortSignal;
  /**
   * Ends this hold, and releases the lock unless another call holds it in the same session. Can be
   * called repeatedly, also after a failure.
   */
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
