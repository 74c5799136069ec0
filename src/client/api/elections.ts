/** Leader election between applications, built on a lock and a key of the same name. */

import type { CallOptions, Duration, Value } from './common.ts';
import type { LockRef, ReadOptions } from './keys.ts';
import type { LockOptions } from './locks.ts';

/** Options of `campaign`. */
export interface CampaignOptions extends Omit<LockOptions, 'mode' | 'limit' | 'permits'> {
  /** TTL of the session that this call opens for the campaign, when no `session` is given. */
  readonly ttl?: Duration;
}

/** The current leader, with the value it proclaimed last. */
export interface ElectionLeader extends LockRef {
  readonly value: Uint8Array;
  /** The revision at which the leader wrote `value`. */
  readonly revision: number;
  /** The value as UTF-8 text. */
  text(): string;
}

/** A change that `observe` yields. */
export type ElectionEvent =
  /** There is a new leader, or the same one leads again after a vacancy. */
  | { readonly type: 'elected'; readonly leader: ElectionLeader }
  /** The same leader proclaimed another value. */
  | { readonly type: 'proclaimed'; readonly leader: ElectionLeader }
  /** There is no leader: it resigned, or its session ended. */
  | { readonly type: 'vacant'; readonly revision: number };

/** Options of `observe`. */
export interface ObserveOptions {
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal;
}

/**
 * The leadership that a campaign won. It ends when the leader resigns, when its session ends, or
 * when an operator breaks the lock.
 */
export interface Leadership extends AsyncDisposable {
  readonly name: string;
  readonly session: number;
  /**
   * The fencing token, which is larger than that of every earlier leader. Send it with each write
   * to a shared resource, and have the resource reject any token smaller than the largest it has
   * seen.
   */
  readonly token: number;
  /**
   * Aborts when the leadership ends. If the session expires, that happens before another candidate
   * can become leader; after a break or an exit notice, only once this process learns of it. Stop
   * all leader work when the signal aborts.
   */
  readonly signal: AbortSignal;
  /**
   * Replaces the value that this leader proclaims. Rejects with `not-held`, `locked` or
   * `session-expired` if the leadership has ended.
   */
  proclaim(value: Value | object, options?: CallOptions): Promise<void>;
  /** Gives up the leadership to the next candidate in the queue. Can be called repeatedly. */
  resign(options?: CallOptions): Promise<void>;
}

/** Options of `lead`. */
export interface LeadOptions extends Pick<
  CampaignOptions,
  'ttl' | 'timeout' | 'lockDelay' | 'metadata'
> {
  /** Stops the candidate. A leader resigns once its function has ended. */
  readonly signal?: AbortSignal;
  /**
   * Receives each error of the function, and of a campaign that cannot succeed. The candidate has
   * resigned by then. It campaigns again after a delay that doubles from about 1 to 30 s.
   */
  readonly onError?: ((error: unknown) => unknown) | undefined;
}

/** The work of a leader. Its `signal` also aborts when `lead` is stopped. */
export type LeadFunction = (
  leadership: Pick<Leadership, 'name' | 'session' | 'token' | 'signal' | 'proclaim'>,
) => unknown;

/**
 * An election with at most one leader at a time. Candidates wait in the queue of the lock with the
 * election's name, and the holder of the lock leads. The leader proclaims its value in the key of
 * the same name, which is deleted when its session ends.
 */
export interface Election {
  /**
   * Waits to become the leader, then proclaims `value`. `try`, `wait` and `signal` work as in
   * `lock`, but `timeout` limits only each request. Opens a session for the campaign unless one is
   * given. Rejects with `invalid-argument` if an ordinary key has the election's name.
   */
  campaign(value: Value | object, options?: CampaignOptions): Promise<Leadership>;
  /**
   * Campaigns, and calls `body` each time that this candidate is elected. It leads until the signal
   * of `body` aborts, even if `body` returns earlier. After a loss it waits for `body` to end, and
   * campaigns again, through any outage.
   *
   * Resolves once `options.signal` or the close of the client has stopped it. Set `onError`:
   * without it, this call rejects if a campaign cannot succeed, as with `denied`. If `body` throws
   * while it leads, it then resigns and rejects too, unless that is Holdfast's error for an outage
   * or a loss: then it warns, and campaigns again.
   *
   * In a service it campaigns only after `start`, and a later call for the same election replaces
   * it. A shutdown stops it at once, and gives `body` the `drainTimeout`.
   */
  lead(value: Value | object, body: LeadFunction, options?: LeadOptions): Promise<void>;
  /**
   * The current leader. Undefined when there is none, or when it has not proclaimed a value yet.
   */
  leader(options?: ReadOptions): Promise<ElectionLeader | undefined>;
  /**
   * Yields the current leader, if any, then every new leader, proclamation and vacancy in order. If
   * the history that it needs has been compacted, it continues with the current leader. Like a
   * watch, it outlasts any outage.
   */
  observe(options?: ObserveOptions): AsyncIterable<ElectionEvent>;
}
