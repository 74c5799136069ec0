import { HoldfastError } from '../../base/index.ts';
import type { ByteString, FencingToken, SessionId } from '../../registry/schema/index.ts';
import type { CallOptions, Key } from '../api/common.ts';
import type { LockRef } from '../api/keys.ts';
import type { AcquireOptions, HeldLock, Lock, LockOptions, WithLockOptions } from '../api/locks.ts';
import type { Session } from '../api/sessions.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { MAX_LABEL_LENGTH } from '../sessions/session-choice.ts';
import { settledWithin } from '../time/waiting.ts';
import { wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
import { encodeKey, textOf } from '../values/records.ts';
import { AcquiredLock } from './acquired-lock.ts';
import { lockRequest } from './lock-values.ts';
import { type Locks, runHolding } from './locks.ts';

/** How long `withLock` waits for the release of its lock. */
const RELEASE_MS = 500;

/**
 * Implements the lock methods of `Registry`. Each method validates its arguments, chooses the
 * session that holds the lock, and delegates to `Locks`.
 */
export class LockCalls {
  readonly #calls: RegistryCalls;
  readonly #locks: Locks;

  constructor(calls: RegistryCalls, locks: Locks) {
    this.#calls = calls;
    this.#locks = locks;
  }

  async lock(name: Key, options: LockOptions): Promise<Lock> {
    const key = encodeKey(name, 'name');
    const request = lockRequest(options);
    const acting = await this.#calls.sessions.sessionFor(
      options.session,
      this.#calls.deadline(options, 'lock'),
      true,
    );
    return (await this.#locks.lock(key, acting, request)).watched();
  }

  async acquire(name: Key, options: AcquireOptions): Promise<Lock> {
    knownOptions('acquire', options);
    const key = encodeKey(name, 'name');
    const request = lockRequest(options);
    const session = await this.#openLockSession(key, options);
    try {
      return new AcquiredLock(await this.#locks.lock(key, session, request), session);
    } catch (error) {
      await session[Symbol.asyncDispose]();
      throw error;
    }
  }

  async unlock(name: Key, lock: LockRef, options?: CallOptions): Promise<void> {
    const key = encodeKey(name, 'name');
    const session = wholeNumber(lock.session, 'session') as SessionId;
    const token = wholeNumber(lock.token, 'token') as FencingToken;
    const acting = await this.#calls.sessions.sessionFor(
      undefined,
      this.#calls.deadline(options, 'call'),
      false,
    );
    await this.#locks.unlock({ name: key, session, token }, acting, options);
  }

  async withLock<T>(
    name: Key,
    options: WithLockOptions,
    body: (lock: HeldLock) => Promise<T>,
  ): Promise<T> {
    if (typeof body !== 'function') {
      const example = "withLock('jobs/nightly', {}, async ({ signal }) => { ... })";
      throw new HoldfastError('invalid-argument', `withLock needs a function: ${example}`);
    }
    knownOptions('withLock', options);
    const key = encodeKey(name, 'name');
    const request = lockRequest(options);
    if (options.session !== undefined) {
      const acting = await this.#calls.sessions.sessionFor(
        options.session,
        this.#calls.deadline(options),
        true,
      );
      const lock = await this.#locks.lock(key, acting, request);
      try {
        return await runHolding(lock, acting, body);
      } finally {
        await this.#awaitBriefly(lock[Symbol.asyncDispose]());
      }
    }
    const session = await this.#openLockSession(key, options);
    try {
      const lock = await this.#locks.lock(key, session, request);
      try {
        return await runHolding(lock, session, body);
      } finally {
        lock.forget();
      }
    } finally {
      await this.#awaitBriefly(session[Symbol.asyncDispose]());
    }
  }

  async breakLock(name: Key, token: number, reason: string, options?: CallOptions): Promise<void> {
    await this.#locks.break(encodeKey(name, 'name'), wholeNumber(token, 'token'), reason, options);
  }

  /**
   * Waits briefly for the release of a lock. If the cluster does not respond in time, the release
   * continues in the background, and the lock ends with its session at the latest.
   */
  #awaitBriefly(release: PromiseLike<void>): Promise<void> {
    return settledWithin(release, RELEASE_MS, this.#calls.environment);
  }

  #openLockSession(
    name: ByteString,
    { ttl, timeout, signal }: AcquireOptions,
  ): Promise<Session & ActingSession> {
    const label = `lock ${textOf(name)}`.slice(0, MAX_LABEL_LENGTH);
    return this.#calls.sessions.open({
      label,
      ...(ttl === undefined ? {} : { ttl }),
      ...(timeout === undefined ? {} : { timeout }),
      ...(signal === undefined ? {} : { signal }),
    });
  }
}
