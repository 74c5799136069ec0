import type { LockMode } from '../../registry/schema/index.ts';
import type { CallOptions, Duration, Value } from './common.ts';

/** Options of `Session.lock`. */
export interface SessionLockOptions extends CallOptions {
  /** Reject with `locked` immediately if the lock is not free, instead of waiting. */
  readonly try?: boolean;
  /**
   * Maximum time to wait for a lock that is taken, after which the call rejects with
   * `lock-timeout`. Beside it, `timeout` limits each request. Without it, `timeout` limits the
   * whole call, and without either the wait has no limit.
   */
  readonly wait?: Duration;
  /** Data for users who inspect the lock, shown by `lockQueue` and `locks`. */
  readonly metadata?: Value;
  /**
   * `exclusive`, the default: one session holds the lock. `shared`, for readers: several sessions
   * hold it together, and none exclusively. A waiting writer goes before readers that arrive later.
   */
  readonly mode?: 'exclusive' | 'shared';
  /**
   * Makes the lock a semaphore with this number of permits. If callers pass different numbers,
   * each is admitted by its own, and a holder with a limit of 1 stays alone.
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
   * Ends this hold, and releases the lock unless another call holds it in the same session. After a
   * failure the release goes on in the background. A repeat is harmless.
   */
  unlock(options?: CallOptions): Promise<void>;
}
