import type { ClientInfo, SessionEnd } from '../../registry/schema/index.ts';
import type { CallOptions, Duration, Key, Value } from './common.ts';
import type { Lock, SessionLockOptions } from './session-locks.ts';

/** Options of `openSession`. */
export interface SessionOptions extends CallOptions {
  /**
   * Time after the last renewal at which the session expires; the registry's `sessionTtl` by
   * default.
   */
  readonly ttl?: Duration;
  /** A description for operators, shown when sessions are listed. */
  readonly label?: string;
  /** Arbitrary data to store with the session: see `SessionDetails.metadata`. */
  readonly metadata?: Value;
  /** Renew the session in the background until it is closed; true by default. */
  readonly keepAlive?: boolean;
  /**
   * What happens when a table entry that the session is linked to is removed. With `true` the
   * session receives an exit notice. With `false`, the default, the session is closed and
   * everything it owns is removed. Its `signal` then aborts with the next renewal or write, at most
   * a third of the TTL later.
   */
  readonly trapExits?: boolean;
}
/**
 * A lease that owns locks and keys put with `ephemeral`. When it ends, the locks are released and
 * the keys deleted.
 */
export interface Session extends AsyncDisposable {
  readonly id: number;
  readonly ttlMs: number;
  /**
   * Aborts once the session may have expired. This process determines that by its monotonic clock,
   * counting the TTL from when it sent the last successful renewal.
   */
  readonly signal: AbortSignal;
  /**
   * Acquires the lock with this name for this session. It excludes other sessions, but not other
   * callers that use this one. `Registry.acquire` opens a session for a single lock.
   *
   * The call waits in the lock's queue unless `try` is set. If `wait` or `signal` ends the wait,
   * the session leaves the queue. A session that locks again gets the same lock and token, and the
   * last `unlock` releases it.
   *
   * Rejects with `locked` (with `try`), `lock-timeout` (with `wait`), or `session-expired`. Rejects
   * with `lock-conflict` if the session is already in the queue with another mode or limit.
   *
   * A lock also protects the key with its name. While the lock is held, only the exclusive holder,
   * or the holders of a semaphore's permits, can write the key. Under a shared lock no session can.
   *
   * @example
   * await using session = await registry.openSession({ label: 'worker 7' });
   * const lock = await session.lock('jobs/nightly', { wait: '5s' });
   */
  lock(name: Key, options?: SessionLockOptions): Promise<Lock>;
  /** Renews the session now. Rejects with `session-expired` when it has ended. */
  keepAlive(options?: CallOptions): Promise<void>;
  /** Ends the session and releases everything it owns. Can be called repeatedly. */
  close(options?: CallOptions): Promise<void>;
}
/** An open session, as `sessions` lists it. */
export interface SessionDetails {
  readonly id: number;
  readonly ttlMs: number;
  readonly label: string;
  /**
   * The client that opened the session. Absent if release 0.1.0 opened it, or if this
   * description and the session's `metadata` together exceeded the size limit.
   */
  readonly client?: ClientInfo;
  /** The option `metadata` with which the session was opened; empty without it. */
  readonly metadata: Uint8Array;
  /** When the session was opened, in ms of cluster time. */
  readonly sinceClusterTime: number;
  readonly trapExits: boolean;
  /** Number of keys that the session owns now, including its entries in lock queues. */
  readonly keys: number;
  /**
   * When the session ended, in ms of cluster time; `end` gives the reason. Both are set only in a
   * read at an earlier revision, for a session that has ended since.
   */
  readonly untilClusterTime?: number;
  readonly end?: SessionEnd;
}

/** A session, or its id. */
export type SessionRef = number | Session;
