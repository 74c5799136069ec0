import { HoldfastError } from '../../base/index.ts';
import {
  ANY_TOKEN,
  type ByteString,
  type FencingToken,
  type QueueEntryRef,
  type SessionId,
} from '../../registry/schema/index.ts';
import type { CallOptions, Key } from '../api/common.ts';
import type { LockRef } from '../api/keys.ts';
import type { AcquireOptions, HeldLock, Lock, LockOptions, WithLockOptions } from '../api/locks.ts';
import type { Session, SessionRef } from '../api/sessions.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import type { Applied, Prepared, RegistryCalls } from '../calls/registry-calls.ts';
import { resultOf } from '../calls/results.ts';
import type { PutCommand } from '../keys/key-writes.ts';
import { throwAsUnknown } from '../link/errors.ts';
import { ClientSession } from '../sessions/client-session.ts';
import { MAX_LABEL_LENGTH } from '../sessions/session-choice.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { PendingWork } from '../time/pending-work.ts';
import { settledWithin } from '../time/waiting.ts';
import { string, wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
import { encodeKey, textOf } from '../values/records.ts';
import type { Fences } from './fences.ts';
import { Hold, isOver, lostError } from './hold.ts';
import type { Claim } from './lock-claims.ts';
import { LockSessions } from './lock-sessions.ts';
import { lockRequest, type LockRequest } from './lock-values.ts';
import { Locks } from './locks.ts';
import { PutHolds } from './put-holds.ts';

/** How long a call waits for the cluster after its function has ended, or after it has failed. */
const RELEASE_MS = 500;
/** A function of `withLock` that runs this long before its first `await` counts as blocking. */
const BLOCKING_MS = 20;
/** How long `close` waits for the functions of `withLock`, after it has aborted their signals. */
const FUNCTIONS_MS = 2_000;
/** How long `close` waits for the cluster to release locks. The others are left to expire. */
const RELEASES_MS = 1_000;

/**
 * Implements the lock methods of `Registry`. It chooses the session of each hold, runs the
 * functions of `withLock`, and ends all holds when the client closes.
 */
export class LockCalls {
  readonly locks: Locks;
  readonly fences: Fences;
  readonly #calls: RegistryCalls;
  readonly #lockSessions = new LockSessions();
  readonly #putHolds = new PutHolds();
  /** The holds whose functions are running. */
  readonly #running = new Set<Hold>();
  readonly #functions = new PendingWork();
  #isClosed = false;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
    this.locks = new Locks(calls);
    this.fences = this.locks.fences;
  }

  async lock(name: Key, options: LockOptions): Promise<Lock> {
    knownOptions('lock', options);
    const key = encodeKey(name, 'name');
    return (await this.#holdIn(key, lockRequest(options))).watched();
  }

  async acquire(name: Key, options: AcquireOptions): Promise<Lock> {
    knownOptions('acquire', options);
    const hold = await this.hold(encodeKey(name, 'name'), lockRequest(options));
    // Reading the signal starts its watch. It is an own property, for `{ ...lock }`.
    return Object.defineProperty(hold, 'signal', { value: hold.signal, enumerable: true });
  }

  async withLock<T>(
    name: Key,
    options: WithLockOptions,
    body: ((lock: HeldLock) => Promise<T>) | undefined,
  ): Promise<T> {
    if (typeof body !== 'function') {
      const example = "withLock('jobs/nightly', { wait: '5s' }, async ({ signal }) => { ... })";
      throw new HoldfastError('invalid-argument', `withLock needs a function last: ${example}`);
    }
    knownOptions('withLock', options);
    const hold = await this.hold(encodeKey(name, 'name'), lockRequest(options));
    const lockSession = this.#lockSessions.find(hold.entry.session);
    if (lockSession !== undefined) hold.keepOpen(lockSession);
    this.#running.add(hold);
    const { environment } = this.#calls;
    const begunAtMs = environment.now();
    // The function may close the client before its first `await`, so it is counted first.
    const running = this.#functions.run(() =>
      hold.run(body).finally(() => this.#running.delete(hold)),
    );
    const beganBlocking = environment.now() - begunAtMs >= BLOCKING_MS;
    let failure: unknown;
    try {
      return await running;
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      const wasBlocked = beganBlocking || (environment.stallSince?.(begunAtMs) ?? 0) > 0;
      await this.#endAfterFunction(hold, wasBlocked, failure);
    }
  }

  /**
   * Ends the hold of a function, and rejects if the cluster reports a loss that its signal missed.
   * A blocked event loop receives no events, and neither the close of a session nor the end of a
   * nested hold reports a loss, so a read precedes the release in that case.
   */
  async #endAfterFunction(hold: Hold, wasBlocked: boolean, failure: unknown): Promise<void> {
    const { environment } = this.#calls;
    const deadlineMs = environment.now() + RELEASE_MS;
    const isKnownLost = hold.signal.aborted;
    const read =
      wasBlocked && !isKnownLost ? await this.locks.readLoss(hold.entry, deadlineMs) : undefined;
    // Without a response the release continues in the background, and the lock ends with its
    // session at the latest.
    const leftMs = Math.max(0, deadlineMs - environment.now());
    await settledWithin(hold[Symbol.asyncDispose](), leftMs, environment);
    const loss = read ?? hold.lossAtRelease;
    if (loss !== undefined && !isKnownLost) throw lostError(loss, failure);
  }

  /**
   * Takes a lock in the session of the request's options, or else in a session of its own.
   * @param label describes the session of its own, in `holdfast session list`
   */
  hold(name: ByteString, request: LockRequest, label = `lock ${textOf(name)}`): Promise<Hold> {
    if (request.options.session !== undefined) return this.#holdIn(name, request);
    return this.locks.work.add(this.#holdInNewSession(name, request, label));
  }

  /** Takes a lock in `session`, by default that of the options or else the registry's own. */
  async #holdIn(
    name: ByteString,
    request: LockRequest,
    session = request.options.session,
  ): Promise<Hold> {
    this.locks.throwIfClosing();
    const deadline = this.locks.deadlineOf(request);
    this.locks.work.begin();
    try {
      const hold = await this.#inSession(session, deadline, (acting) => {
        if (!(acting instanceof ClientSession)) this.#checkNotGivenUp(name, acting);
        return this.locks.lock(name, acting, request);
      });
      const lockSession = this.#lockSessions.find(hold.entry.session);
      if (lockSession?.name === name) hold.keepOpen(lockSession);
      else lockSession?.granted(name, hold.claim);
      return hold;
    } finally {
      this.locks.work.end();
    }
  }

  async #holdInNewSession(name: ByteString, request: LockRequest, label: string): Promise<Hold> {
    this.locks.throwIfClosing();
    const { ttl, timeout, signal }: WithLockOptions = request.options;
    const options = {
      label: label.slice(0, MAX_LABEL_LENGTH),
      ...(ttl === undefined ? {} : { ttl }),
      ...(timeout === undefined ? {} : { timeout }),
      ...(signal === undefined ? {} : { signal }),
    };
    const { terms, metadata } = request;
    const wait = request.options.try !== true;
    const command = { type: 'lock', name, wait, metadata, terms, reportsDelay: true } as const;
    const { session, first } = await this.#calls.sessions.openWithLock(options, command, (work) =>
      this.cleanUp({ [Symbol.asyncDispose]: () => work }),
    );
    this.#lockSessions.add(name, session, this);
    try {
      const hold = await this.#holdIn(name, { ...request, first }, session);
      hold.fence.ownsSession = true;
      return hold;
    } catch (error) {
      await this.cleanUp(session);
      throw error;
    }
  }

  /** Disposes of what a failed call has left. Without a timely response, that goes on unawaited. */
  cleanUp(left: AsyncDisposable): Promise<void> {
    const disposing = this.locks.work.add(Promise.resolve(left[Symbol.asyncDispose]()));
    return settledWithin(disposing, RELEASE_MS, this.#calls.environment);
  }

  /** Leaves a session to expire. The hold of a put does not keep the lock `name` until then. */
  expireAfterRelease(name: ByteString, session: number): void {
    const put = this.#putHolds.ofSession(session, name);
    if (put !== undefined) this.locks.releaseInBackground(put.entry, put.claim);
    this.#calls.sessions.leaveToCluster(session);
  }

  expireIfHoldingOthers(name: ByteString, session: number): void {
    const held = this.locks.claims.held();
    if (!held.some((one) => one.session === session && one.name !== name)) return;
    this.#calls.sessions.leaveToCluster(session);
  }

  /** Sends a put with `lock`. Like `lock`, it first claims the session's queue entry. */
  put(command: PutCommand, ref: SessionRef | undefined, deadline: CallDeadline): Promise<Applied> {
    // `close` would not wait for its result, and so not release its lock.
    if (this.#isClosed) this.locks.throwIfClosing();
    const put = (acting: ActingSession): Promise<Applied> => this.#put(command, acting, deadline);
    return this.locks.work.add(this.#inSession(ref, deadline, put));
  }

  /** A `Session` of another client counts as its id: that client has its own holds and deadline. */
  #inSession<T>(
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    use: (acting: ActingSession) => Promise<T>,
  ): Promise<T> {
    const isForeign = ref instanceof ClientSession && !ref.isOpenedBy(this.#calls);
    return this.#calls.inSession(isForeign ? ref.id : ref, deadline, true, use);
  }

  async #put(command: PutCommand, acting: ActingSession, deadline: CallDeadline): Promise<Applied> {
    const { key: name } = command;
    this.#checkNotGivenUp(name, acting);
    const claim =
      this.locks.claims.enterNow(name, acting.session) ??
      (await this.locks.claimAfterRelease(name, acting, deadline));
    claim.kind = 'put';
    let inDoubt: Prepared | undefined;
    try {
      const applied = await this.#calls.proposeAs(command, acting, deadline, false, (attempt) => {
        if (attempt.isOrdered && attempt.sequence > 0) inDoubt = attempt;
        else this.#calls.settle(attempt);
      });
      const { lock } = resultOf(applied.result, 'key').view;
      if (lock === undefined) claim.leave();
      else this.#heldByPut({ name, ...lock }, acting, claim);
      return applied;
    } catch (error) {
      if (inDoubt === undefined) claim.leave();
      else void this.#followPut(name, inDoubt, claim).catch(() => claim.leave());
      return await this.fences.rejected(command, error);
    }
  }

  /**
   * Counts the hold of a put with an unknown outcome, since a read may show it to the program.
   * Until its token is known, a write of the key needs the lock with any token.
   */
  async #followPut(name: ByteString, attempt: Prepared, claim: Claim): Promise<void> {
    const acting = attempt.session;
    const fence = this.fences.granted({ name, session: acting.session, token: ANY_TOKEN }, acting);
    fence.addHandle(claim);
    const result = await this.locks.resultInDoubt(attempt, 'cancelled');
    const lock = result?.type === 'key' ? result.view.lock : undefined;
    // The put's hold is over after an `unlock`, or if its session has locked again after a loss.
    const isHold =
      lock !== undefined && fence.handles.includes(claim) && lock.token >= fence.latestToken;
    if (result !== undefined || !fence.hasSessionEnded) this.fences.leave(fence, claim);
    if (!isHold) claim.leave();
    else this.#heldByPut({ name, ...lock }, acting, claim);
  }

  /** Counts the hold of a put, if this client opened its session. */
  #heldByPut(entry: QueueEntryRef, acting: ActingSession, claim: Claim): void {
    if (claim.unlockedToken === entry.token) return claim.leave();
    claim.queued(entry.token);
    try {
      claim.holds();
    } catch (error) {
      throwAsUnknown(error);
    }
    if (!(acting instanceof ClientSession)) return claim.leave();
    this.fences.granted(entry, acting).addPut();
    this.#lockSessions.find(entry.session)?.granted(entry.name, claim);
    this.#putHolds.add(entry, acting, claim);
    if (this.#isClosed) this.#releaseAtClose(entry, acting);
  }

  /**
   * Rejects a session that this client no longer renews. The cluster may still grant it a lock, but
   * that hold would have no deadline.
   */
  #checkNotGivenUp(name: ByteString, { session }: ActingSession): void {
    if (!this.#calls.sessions.isGivenUp(session)) return;
    const text = `session ${session} has ended, and cannot take lock '${textOf(name)}'`;
    throw new HoldfastError('session-expired', `${text}: take it in a new session`);
  }

  /** Ends the hold of a handle, or else the holds that have this session and token. */
  async unlock(name: Key, lock: LockRef, options?: CallOptions): Promise<void> {
    const key = encodeKey(name, 'name');
    const session = wholeNumber(lock?.session, 'session') as SessionId;
    const token = wholeNumber(lock.token, 'token') as FencingToken;
    const deadline = this.#calls.deadline(options, 'call');
    const entry = { name: key, session, token };
    if (lock instanceof Hold && lock.belongsTo(this.locks) && lock.entry.name === key) {
      if (!lock.isEnded) return await lock.unlock(options);
      await lock.unlock(options);
      throw new HoldfastError(
        'not-held',
        `this acquisition of lock '${textOf(key)}' was released already`,
      );
    }
    await this.#unlockByToken(entry, deadline, options);
  }

  /**
   * Once a put with `lock` has shared a grant, its token ends only the hold of the puts, however
   * often it is passed. Otherwise it aborts all holds. A running function always keeps the lock.
   */
  async #unlockByToken(
    entry: QueueEntryRef,
    deadline: CallDeadline,
    options: CallOptions | undefined,
  ): Promise<void> {
    const { claims } = this.locks;
    const counted = this.#putHolds.find(entry)?.claim;
    const isOfPut = claims.endPuts(entry) || counted !== undefined;
    const fence = this.fences.unlocked(entry, isOfPut);
    this.#putHolds.remove(entry);
    if (fence !== undefined && fence.functions > 0 && isOver(fence.loss)) {
      counted?.leave();
      throw fence.loss;
    }
    const ofPut = counted ?? (isOfPut || fence?.wasPut === true ? claims.ofPut(entry) : undefined);
    if (ofPut?.isShared() === true) return this.locks.releaseInBackground(entry, ofPut);
    const release = async (): Promise<void> => {
      await this.#calls.inSession(undefined, deadline, false, (acting) =>
        this.locks.unlock(entry, acting, options),
      );
    };
    const text = `lock '${textOf(entry.name)}' was released by another call of this client`;
    const released = claims.forceRelease(entry, () => new HoldfastError('not-held', text), release);
    if (ofPut === undefined) return await released;
    const session = this.#calls.sessions.find(entry.session);
    await this.#putHolds.endWith(entry, session, claims.ofPut(entry), released);
  }

  async breakLock(name: Key, token: number, reason: string, options?: CallOptions): Promise<void> {
    const key = encodeKey(name, 'name');
    await this.locks.break(key, wholeNumber(token, 'token'), string(reason, 'reason'), options);
  }

  /**
   * Aborts all holds and waits. Returns a promise if functions are running: it resolves when they
   * have ended, or their time is over. The session of a function that still runs is left to expire.
   */
  abort(): Promise<void> | undefined {
    this.locks.abort();
    return this.#functions.isIdle ? undefined : this.#awaitFunctions();
  }

  async functionsEnd(forMs: number): Promise<void> {
    if (!this.#functions.isIdle) await this.#functions.idleWithin(forMs, this.#calls.environment);
  }

  async #awaitFunctions(): Promise<void> {
    const { environment, sessions } = this.#calls;
    await this.#functions.idleWithin(FUNCTIONS_MS, environment);
    for (const { session } of this.#running) sessions.leaveToCluster(session);
  }

  /**
   * Releases the locks whose sessions this client renews, after `abort`. The end of the registry's
   * own session releases the locks in it.
   */
  async close(): Promise<void> {
    const { environment, sessions, settings } = this.#calls;
    const { claims, work } = this.locks;
    this.#isClosed = true;
    for (const { session } of this.#lockSessions.all()) {
      void work.add(Promise.resolve(session[Symbol.asyncDispose]()));
    }
    const held = claims.held().map((entry) => [entry, sessions.find(entry.session)] as const);
    for (const [entry, session] of held) this.#releaseAtClose(entry, session);
    await work.idleWithin(Math.min(RELEASES_MS, settings.requestTimeoutMs), environment);
    this.locks.close();
  }

  /** Aborts the session's signal first, since the holder may watch only that. */
  #releaseAtClose(entry: QueueEntryRef, session: Session | undefined): void {
    if (!(session instanceof ClientSession) || !session.keepsAlive || session.isOwn) return;
    session.abandon();
    void this.locks.leaveInBackground(entry);
  }
}
