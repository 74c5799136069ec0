import { HoldfastError, SharedCall } from '../../base/index.ts';
import type { QueueEntryRef, RegistryCommand, SessionId } from '../../registry/schema/index.ts';
import { withoutStack } from '../calls/caller-trace.ts';
import { Sequencer } from '../calls/write-sequencer.ts';
import type { Lease, SessionClock } from '../time/session-clock.ts';
import type { StopSignal } from '../time/waiting.ts';
import type { CallOptions, Key } from '../api/common.ts';
import type { Lock, LockOptions, SessionLockOptions } from '../api/locks.ts';
import type { Session } from '../api/sessions.ts';
import { NO_SESSION } from '../calls/acting-session.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { knownOptions } from '../values/option-names.ts';
import { renewLeases, timeLeft } from './renewals.ts';
import type { Renewable, RenewalRequest, Renewals } from './renewals.ts';
import { SessionSignal } from './session-signal.ts';

const REOPEN = 'Its locks and ephemeral keys are lost: take them again in a new session';
/** Each `withLock` ends like this. It is one object, since a new error is slow to make. */
const CLOSED_WITH_LOCK = withoutStack(
  () => new HoldfastError('session-expired', 'the session was closed with its lock'),
);

/** Acquires a lock for `options.session`. Locks are a higher layer, which provides this. */
export type LockCall = (name: Key, options: LockOptions) => Promise<Lock>;

export interface OpenedSession {
  readonly id: SessionId;
  readonly ttlMs: number;
  /** When the request that opened the session was sent, in ms of the monotonic clock. */
  readonly sentAtMs: number;
  readonly keepAlive: boolean;
  readonly trapExits: boolean;
}

/**
 * Maximum number of pending writes per session. By default the registry caches twice as many
 * results per session for deduplication (`maxWindow`).
 */
const WINDOW = 4_096;
/**
 * The fraction of the TTL by which the client expires the session early, to allow for clock drift.
 */
export const DRIFT_SHARE: number = 1 / 64;
export const RENEWALS_PER_TTL = 3;
/** Number of renewal retries per TTL: the pause after a failed renewal is the TTL divided by it. */
const RETRIES_PER_TTL = 12;

/**
 * A session that this client opened.
 *
 *     live: each successful renewal moves its deadline
 *       │  expire():  the deadline passed without a renewal
 *       │  gone():    the cluster reported that the session has ended
 *       │  lostInRestore(): the client has moved to a restored cluster
 *       │  abandon(): the session, or its registry, was closed locally
 *       ▼
 *     ended: `signal` is aborted; this state is final
 *
 * The deadline counts from when the last successful renewal was sent. The cluster counts from when
 * the renewal arrived, which is later, so the client always stops using a session before it
 * expires on the cluster.
 */
export class ClientSession implements Session, ActingSession, Lease, Renewable {
  readonly id: SessionId;
  readonly ttlMs: number;
  /** Whether this client renews the session in the background. */
  readonly keepsAlive: boolean;
  /** Whether the registry opened the session for the calls that name none. */
  isOwn = false;
  readonly sequencer: Sequencer = new Sequencer(WINDOW);
  deadlineMs: number;
  renewAtMs: number = Infinity;
  readonly #calls: RegistryCalls;
  readonly #clock: SessionClock<ClientSession>;
  readonly #renewals: Renewals;
  readonly #lock: LockCall;
  readonly #trapsExits: boolean;
  readonly #ended = new SessionSignal(() => {
    // Check the deadline directly: `SessionClock.check` is not reentrant, so it would do nothing
    // if the signal is read in the abort listener of another expiring session.
    if (this.#calls.environment.now() >= this.deadlineMs) this.expire();
  });
  #hasEnded = false;
  #renewedAtMs: number;
  #cancelRenewal: (() => void) | undefined = undefined;
  /** The pending renewal request, if any. */
  #request: RenewalRequest | undefined = undefined;
  #cancelDeadline: (() => void) | undefined = undefined;
  readonly #closing = new SharedCall();
  /** Whether a lock with a lock-delay was requested or granted in this session. */
  hasLockDelay = false;
  /** The lost locks that wait out their TTL and lock-delay. A close would release them early. */
  lostLocks = 0;

  constructor(
    calls: RegistryCalls,
    clock: SessionClock<ClientSession>,
    renewals: Renewals,
    lock: LockCall,
    opened: OpenedSession,
  ) {
    this.#calls = calls;
    this.#clock = clock;
    this.#renewals = renewals;
    this.#lock = lock;
    this.id = opened.id;
    this.ttlMs = opened.ttlMs;
    this.keepsAlive = opened.keepAlive;
    this.#trapsExits = opened.trapExits;
    this.#renewedAtMs = opened.sentAtMs;
    this.deadlineMs = opened.sentAtMs;
    this.#confirmed(opened.sentAtMs);
  }

  get session(): SessionId {
    return this.id;
  }

  get signal(): AbortSignal {
    return this.#ended.native;
  }

  /** Like `signal`, for the client's own listeners. */
  get ended(): StopSignal {
    return this.#ended;
  }

  /** Why the session has ended; undefined while it is live. */
  get endError(): HoldfastError | undefined {
    return this.#ended.reason;
  }

  /** Whether the session has certainly not expired on the cluster yet. */
  get isLive(): boolean {
    this.check();
    return !this.#hasEnded;
  }

  isOpenedBy(calls: RegistryCalls): boolean {
    return this.#calls === calls;
  }

  /** Ends all of the client's sessions whose deadline has passed, even before their timers fire. */
  check(): void {
    this.#clock.check();
  }

  async lock(name: Key, options: SessionLockOptions = {}): Promise<Lock> {
    knownOptions('lock', options);
    const { session = this }: LockOptions = options;
    if (session !== this && session !== this.id) {
      const text = 'session.lock locks for its own session: omit the option `session`';
      throw new HoldfastError('invalid-argument', text);
    }
    return this.#lock(name, { ...options, session: this });
  }

  async keepAlive(options?: CallOptions): Promise<void> {
    if (!this.isLive) throw this.#goneError();
    await this.#renew(this.#calls.deadline(options));
    if (!this.isLive) throw this.#goneError();
  }

  async #renew(deadline: CallDeadline): Promise<void> {
    const { areOpen, sentAtMs } = await renewLeases(this.#calls, [this.id], deadline);
    this.#onResponse(areOpen[0] === true, sentAtMs);
  }

  close(options?: CallOptions): Promise<void> {
    return this.#closing.run(() => this.#close(options));
  }

  /** Like `close`, but fails and leaves the session open on the cluster without this lock. */
  closeIfHeld(lock: QueueEntryRef): Promise<void> {
    return this.#closing.run(() => this.#close(undefined, lock));
  }

  get isClosing(): boolean {
    return this.#closing.hasBegun;
  }

  /**
   * Closes the session and ignores errors: if the cluster is unreachable, the session expires there
   * and releases everything. Does not wait for the cluster if the session is already lost.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const isLost = !this.isLive && !this.#closing.hasBegun;
    const closing = this.close().catch(() => undefined);
    if (!isLost) await closing;
  }

  /** Ends the session because its deadline has passed. */
  expire(): void {
    if (this.hasLockDelay && !this.#hasEnded) this.#clock.leaveToCluster(this.id);
    const message = `session ${this.id} was not renewed within its TTL of ${this.ttlMs} ms`;
    this.#lose(new HoldfastError('session-expired', message + this.#stallNote()));
  }

  /**
   * Returns the remedy for the `session-expired` error. It names a blocked event loop, if that took
   * a large part of the TTL.
   */
  #stallNote(): string {
    const stallMs = this.#calls.environment.stallSince?.(this.#renewedAtMs) ?? 0;
    if (stallMs < this.ttlMs / RENEWALS_PER_TTL) return `. ${REOPEN}`;
    return (
      `: the event loop of this process was blocked for ${Math.round(stallMs)} ms. ` +
      'Split long synchronous work, move it to a worker, or choose a longer ttl'
    );
  }

  /**
   * Renews the session immediately after the host resumed from suspension. Does nothing with
   * `keepAlive: false`, where the user renews the session.
   */
  confirm(): void {
    if (this.keepsAlive) this.#renewals.renew(this);
  }

  /**
   * Ends the session because the cluster reported that it has ended. It cannot have expired there,
   * since the local deadline comes earlier and has not passed.
   */
  gone(): void {
    if (this.hasLockDelay && !this.#hasEnded) this.#clock.leaveToCluster(this.id);
    const why = this.#trapsExits
      ? ''
      : ', or a table entry linked to it was removed (trapExits: true prevents that)';
    const message = `session ${this.id} was closed on the cluster${why}. ${REOPEN}`;
    this.#lose(new HoldfastError('session-expired', message));
    this.#clock.endedOnCluster(this.id);
  }

  /** Ends the session because the client has moved to a restored cluster, which has no sessions. */
  lostInRestore(): void {
    if (this.hasLockDelay && !this.#hasEnded) this.#clock.leaveToCluster(this.id);
    const message = `session ${this.id} ended: its cluster was recovered or restored from a backup`;
    this.#lose(new HoldfastError('session-expired', `${message}. ${REOPEN}`));
    this.#clock.endedOnCluster(this.id);
  }

  async verify(deadline: CallDeadline): Promise<void> {
    if (!this.isLive) return;
    try {
      // Check the session by renewing it, unless the user renews it manually: then it must not be
      // extended, so only read its remaining TTL.
      if (this.keepsAlive) await this.#renew(deadline);
      else if ((await timeLeft(this.#calls, this.id, deadline)) === undefined) this.gone();
    } catch {
      // The check failed. The next renewal, or the deadline, will show whether the session has
      // ended.
    }
  }

  /** Ends the session locally and stops renewing it. On the cluster it expires after its TTL. */
  abandon(): void {
    const message = `session ${this.id} was closed by this client`;
    this.#lose(withoutStack(() => new HoldfastError('session-expired', message)));
  }

  async #close(options: CallOptions | undefined, held?: QueueEntryRef): Promise<void> {
    const deadline = this.#calls.deadline(options);
    this.check();
    if (held === undefined) this.abandon();
    else this.#lose(CLOSED_WITH_LOCK);
    if (this.#clock.isLeftToCluster(this.id)) return;
    const condition = held && { ifHeld: { name: held.name, token: held.token } };
    const command: RegistryCommand = { type: 'closeSession', session: this.id, ...condition };
    try {
      await this.#calls.proposeAs(command, NO_SESSION, deadline, true);
    } catch (error) {
      if (held !== undefined || !isGone(error)) throw error;
    }
    this.#clock.endedOnCluster(this.id);
  }

  #goneError(): HoldfastError {
    const message = this.endError?.message ?? `session ${this.id} has ended`;
    return new HoldfastError('session-expired', message);
  }

  #confirmed(sentAtMs: number): void {
    this.#renewedAtMs = Math.max(this.#renewedAtMs, sentAtMs);
    this.deadlineMs = this.#renewedAtMs + this.ttlMs * (1 - DRIFT_SHARE);
    this.#clock.note(this);
    const { environment } = this.#calls;
    const now = environment.now();
    this.#cancelDeadline?.();
    this.#cancelDeadline = environment.setTimer(Math.max(0, this.deadlineMs - now), () => {
      this.#clock.check();
    });
    if (this.keepsAlive) this.#renewAt(this.#renewedAtMs + this.ttlMs / RENEWALS_PER_TTL);
  }

  #renewAt(atMs: number): void {
    const { environment } = this.#calls;
    this.#cancelRenewal?.();
    this.renewAtMs = atMs;
    this.#cancelRenewal = environment.setTimer(Math.max(0, atMs - environment.now()), () => {
      if (this.isLive) this.#renewals.renew(this);
    });
  }

  renewing(request: RenewalRequest): void {
    this.#cancelRenewal?.();
    this.renewAtMs = Infinity;
    this.#request = request;
  }

  renewed(isOpen: boolean, sentAtMs: number): void {
    this.#request = undefined;
    this.#onResponse(isOpen, sentAtMs);
  }

  notRenewed(): void {
    this.#request = undefined;
    if (!this.isLive) return;
    this.#renewAt(this.#calls.environment.now() + this.ttlMs / RETRIES_PER_TTL);
  }

  #onResponse(isOpen: boolean, sentAtMs: number): void {
    if (!this.isLive) return;
    if (isOpen) this.#confirmed(sentAtMs);
    else this.gone();
  }

  #lose(error: HoldfastError): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    if (this.lostLocks > 0) this.#clock.leaveToCluster(this.id);
    this.#clock.forget(this);
    this.#cancelRenewal?.();
    this.#cancelDeadline?.();
    this.#request?.ended();
    this.#ended.abort(error);
  }
}

/** Whether an error means that the session or other target of the call no longer exists. */
export function isGone(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.code === 'not-found' || error.code === 'session-expired';
}
