import { HoldfastError, NEWEST_LEVEL, utf8ToByteString } from '../../base/index.ts';
import type { ByteString, FencingToken, SessionId } from '../../registry/schema/index.ts';
import { CallGate } from '../calls/call-gate.ts';
import { SESSION_WINDOW } from '../calls/call-window.ts';
import type { CallOptions, Key } from '../api/common.ts';
import type { LockRef } from '../api/keys.ts';
import type { AcquireOptions, Lock, LockOptions, WithLockOptions } from '../api/locks.ts';
import type { SessionRef } from '../api/sessions.ts';
import { type ActingSession, NO_SESSION, type OpenedWithLock } from '../calls/acting-session.ts';
import type { WaitingCall } from '../calls/drain.ts';
import type { Applied, RegistryCalls } from '../calls/registry-calls.ts';
import type { PutCommand } from '../keys/key-writes.ts';
import { registryClosed } from '../link/errors.ts';
import { ClientSession } from '../sessions/client-session.ts';
import { MAX_LABEL_LENGTH } from '../sessions/session-choice.ts';
import { fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';
import type { PendingWork } from '../time/pending-work.ts';
import { settledWithin, type WaitEnd } from '../time/waiting.ts';
import { string, wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
import { encodeKey, textOf } from '../values/records.ts';
import { fenceOf, isRunning, type Kind } from './entry.ts';
import { Fences } from './fences.ts';
import { Hold, release } from './hold.ts';
import { errorOf, isOver, lostInFunction } from './lock-errors.ts';
import { lockList, type LockBody } from './lock-list.ts';
import { lockRequest, type LockRequest } from './lock-values.ts';
import { Locks } from './locks.ts';
import { LongWaits } from './long-waits.ts';
import { Nesting, runUnder } from './nesting.ts';
import { OwnHolds } from './own-hold.ts';
import { Attempt, deadlineOf, lockCommand } from './requests.ts';
import { type LockMistakes, type Origin, Warnings } from './warnings.ts';

/** How long a call waits for the cluster after its function has ended, or after it has failed. */
const RELEASE_MS = 500;
/** A function of `withLock` that runs this long before its first `await` counts as blocking. */
const BLOCKING_MS = 20;
/** How long `close` waits for the cluster to release locks. The others are left to expire. */
const RELEASES_MS = 1_000;

/**
 * Implements the lock methods of `Registry`. It chooses the session of each hold, runs the
 * functions of `withLock`, and ends all holds when the client closes.
 */
export class LockCalls {
  readonly fences: Fences;
  /** The leaderships that have not ended. Those of one session share a token, and the value. */
  readonly leaderships: Set<{ readonly token: number }> = new Set();
  readonly #calls: RegistryCalls;
  readonly #locks: Locks;
  readonly #work: PendingWork;
  readonly #warnings: Warnings;
  readonly #longWaits: LongWaits;
  readonly #nesting: Nesting;
  readonly #ownHolds: OwnHolds;
  /** Admits the calls that open a session for their lock. */
  readonly #openings: CallGate;
  #isClosed = false;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
    this.#locks = new Locks(calls);
    this.#work = this.#locks.cleanup.work;
    this.#warnings = new Warnings(this.#locks);
    this.#longWaits = new LongWaits(this.#locks);
    this.#nesting = new Nesting(this.#locks);
    this.#ownHolds = new OwnHolds(this.#locks);
    this.#openings = new CallGate(calls.environment, SESSION_WINDOW, () =>
      calls.outage.rejection('timeout', 'request for the lock'),
    );
    this.fences = new Fences(this.#locks);
  }

  async lock(name: Key, options: LockOptions): Promise<Lock> {
    knownOptions('lock', options);
    const key = encodeKey(name, 'name');
    if (options.session !== undefined) return await this.#lockInSession(key, options);
    const origin = this.#warnings.origin();
    const { functions } = this.#calls;
    const { failed } = this.#ownHolds;
    const call = failed.begin(key);
    const waiting = functions.beginWait();
    try {
      const request = lockRequest(this.#calls, options);
      const nested = this.#nesting.check([key], request);
      if (nested !== undefined) await nested;
      const hold = await this.#lockAlone(key, request, origin);
      if (!this.#mayBegin(waiting, origin)) {
        await this.#giveUp([hold]);
        throw registryClosed();
      }
      if (hold.lossError === undefined) this.#countUntilOver(hold);
      failed.succeed(call, hold.token);
      return hold;
    } catch (error) {
      failed.fail(call);
      throw error;
    } finally {
      functions.endWait(waiting);
    }
  }

  async #lockInSession(key: ByteString, options: LockOptions): Promise<Hold> {
    const origin = this.#warnings.origin();
    const request = lockRequest(this.#calls, options);
    const nested = this.#nesting.check([key], request);
    if (nested !== undefined) await nested;
    return await this.#lockIn(key, request, origin);
  }

  /** Takes a lock in the session of the request's options, or else in the registry's own. */
  async #lockIn(name: ByteString, request: LockRequest, origin: Origin): Promise<Hold> {
    const hold = await this.#holdIn(name, 'lock', request, origin);
    hold.caller.handle = hold;
    this.#warnings.locked(hold, origin);
    return hold;
  }

  /** Takes a lock for a caller that names no session, and so shares its hold with no other. */
  #lockAlone(name: ByteString, request: LockRequest, origin: Origin): Promise<Hold> {
    if (request.terms.mode === 'exclusive') {
      const queued = (end: WaitEnd): string => this.#queued(name, request, origin, end);
      return this.#locks.turns.take(name, request, queued, (one) =>
        this.#lockIn(name, one, origin),
      );
    }
    return this.hold(name, 'acquire', request).then((share) => {
      this.#ownHolds.addShare(share);
      return share;
    });
  }

  /** Called when a call has to wait for its lock. Returns a hint for its `lock-timeout`. */
  #queued(name: ByteString, request: LockRequest, { outer }: Origin, end: WaitEnd): string {
    const hint = this.#nesting.limit(name, request, outer, end);
    if (hint === undefined && !request.isSilent) this.#longWaits.watch(name, end);
    return hint ?? '';
  }

  /** Late in a shutdown, only a call that is nested in a running function gets its lock. */
  #mayBegin(waiting: WaitingCall, { outer }: Origin): boolean {
    return this.#calls.functions.admits(waiting) || outer.some(({ isEnded }) => !isEnded);
  }

  /** Makes a shutdown wait for the holder's `unlock`. */
  #countUntilOver({ name, caller }: Hold): void {
    const { functions } = this.#calls;
    const description = `the holder of lock '${name}'`;
    const counted = { description, fields: { lock: name }, mayBeKept: true };
    functions.add(counted);
    caller.onOver = () => functions.delete(counted);
  }

  mistakes(): LockMistakes {
    return this.#warnings.mistakes(this.leaderships);
  }

  /** Like `RegistryCalls.rejection`, for a call that opens a session for its locks. */
  rejection(names: Key | readonly Key[], options: WithLockOptions): Promise<never> | undefined {
    if (!this.#openings.isOverloaded) return undefined;
    try {
      const request = lockRequest(this.#calls, options);
      const isBusy = this.#locks.busy.concerns(lockList(names).names[0]!, request);
      if (isBusy || options.session !== undefined) return undefined;
      return this.#openings.rejection(deadlineOf(this.#calls, request));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async acquire(name: Key, options: AcquireOptions): Promise<Lock> {
    knownOptions('acquire', options);
    const key = encodeKey(name, 'name');
    const request = lockRequest(this.#calls, options);
    const nested = this.#nesting.check([key], request);
    if (nested !== undefined) await nested;
    const hold = await this.hold(key, 'acquire', request);
    // Reading the signal starts its watch. It is an own property, for `{ ...lock }`.
    return Object.defineProperty(hold, 'signal', { value: hold.signal, enumerable: true });
  }

  async withLock<T>(
    names: Key | readonly Key[],
    options: WithLockOptions,
    body: LockBody<T> | undefined,
  ): Promise<T> {
    if (typeof body !== 'function') {
      const example = "withLock('jobs/nightly', { wait: '5s' }, async ({ signal }) => { ... })";
      throw new HoldfastError('invalid-argument', `withLock needs a function last: ${example}`);
    }
    knownOptions('withLock', options);
    const origin = this.#warnings.origin();
    const list = lockList(names);
    const { environment, functions } = this.#calls;
    const waiting = functions.beginWait();
    let holds: Hold[];
    try {
      holds = await this.#holdAll(list.names, lockRequest(this.#calls, options), origin);
    } finally {
      functions.endWait(waiting);
    }
    const held = list.held(holds);
    const mayBegin = this.#mayBegin(waiting, origin);
    const loss = holds.find(({ lossError }) => lossError !== undefined)?.lossError;
    if (loss !== undefined || !mayBegin) {
      await this.#giveUp(holds);
      throw loss ?? registryClosed();
    }
    const call = (): Promise<T> => body(held as Parameters<typeof body>[0]);
    const begunAtMs = environment.now();
    const lock = holds.map(({ name }) => name).join(', ');
    const description = `the function under lock '${lock}'`;
    const counted = { description, fields: { lock }, session: held.session, tracksCalls: true };
    // The function may close the client before its first `await`, so it is counted first.
    functions.add(counted);
    for (const hold of holds) this.#warnings.begin(hold, origin);
    const running = runUnder(holds, call);
    const beganBlocking = environment.now() - begunAtMs >= BLOCKING_MS;
    let failure: unknown;
    try {
      return await running;
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      const wasBlocked = beganBlocking || (environment.stallSince?.(begunAtMs) ?? 0) > 0;
      await this.#endAll(holds, (hold) => {
        // A close that waits for the function would abort the holds whose end has not begun.
        if (hold === holds[0]) functions.delete(counted);
        return this.#endAfterFunction(hold, wasBlocked, failure);
      });
    }
  }

  /** Takes all locks of a function in one session, or none. */
  async #holdAll(
    names: readonly ByteString[],
    request: LockRequest,
    origin: Origin,
  ): Promise<Hold[]> {
    const { environment } = this.#calls;
    const sinceMs = environment.now();
    const nested = this.#nesting.check(names, request);
    if (nested !== undefined) await nested;
    const first = await this.hold(names[0]!, 'function', request);
    const session = first.entry.home.opened ?? first.session;
    const holds = [first];
    try {
      for (const name of names.slice(1)) {
        const rest = { ...request, waitedMs: environment.now() - sinceMs };
        holds.push(await this.#holdIn(name, 'function', rest, origin, session));
      }
      return holds;
    } catch (error) {
      await this.#giveUp(holds);
      throw error;
    }
  }

  #giveUp(holds: readonly Hold[]): Promise<void> {
    return this.#endAll(holds, (hold) => this.cleanUp(hold.dispose()));
  }

  /** Ends the first hold last, since that may close the session of all. Rejects if any end does. */
  #endAll(holds: readonly Hold[], end: (hold: Hold) => Promise<void>): Promise<void> {
    if (holds.length === 1) return end(holds[0]!);
    const others = holds.slice(1).map(end);
    const endFirst = async (): Promise<void> => {
      await Promise.allSettled(others);
      await end(holds[0]!);
      await Promise.all(others);
    };
    return this.#work.add(endFirst());
  }

  /**
   * Ends the hold of a function, and rejects if the lock has not lasted. A blocked event loop
   * receives no events, so a read stands in where the release would not show a loss.
   */
  async #endAfterFunction(hold: Hold, wasBlocked: boolean, failure: unknown): Promise<void> {
    const { environment } = this.#calls;
    const { cleanup, closing } = this.#locks;
    const deadline = fixedDeadline(environment, RELEASE_MS, closing.signal);
    let loss = hold.lossError;
    if (wasBlocked && loss === undefined && !hold.isProvedByRelease) {
      loss = await cleanup.readLoss(hold.entry.place(hold.token), deadline);
    }
    // The end of a session may have followed the function, unless this client still relied on it.
    const reliedUntilMs = hold.closesSession ? hold.entry.home.opened!.deadlineMs : -Infinity;
    let error: unknown;
    const released = hold.dispose().then((reason) => (error = reason));
    await settledWithin(released, deadline.leftMs(), environment);
    if (isOver(error) && error.outcome === 'not-applied') {
      const isProof = error.code === 'not-held' || environment.now() < reliedUntilMs;
      if (isProof || wasBlocked) loss ??= error;
    }
    if (loss !== undefined) throw lostInFunction(loss, failure);
  }

  /**
   * Takes a lock in the session of the request's options, or else in a session of its own.
   * @param label describes the session of its own, in `holdfast session list`
   */
  hold(name: ByteString, kind: Kind, request: LockRequest, label?: string): Promise<Hold> {
    if (request.options.session === undefined) {
      const { busy } = this.#locks;
      const take = (one: LockRequest): Promise<Hold> =>
        this.#holdInNewSession(name, kind, one, label);
      return this.#work.add(
        busy.concerns(name, request) ? busy.admit(name, request, take) : take(request),
      );
    }
    return this.#holdIn(name, kind === 'acquire' ? 'lock' : kind, request, this.#warnings.origin());
  }

  /** Takes a lock in `session`, by default that of the options or else the registry's own. */
  #holdIn(
    name: ByteString,
    kind: Kind,
    request: LockRequest,
    origin: Origin,
    session = request.options.session,
  ): Promise<Hold> {
    if (this.#locks.closing.signal.aborted) throw registryClosed();
    return this.#attempt(name, session, deadlineOf(this.#calls, request), (attempt) =>
      attempt.lock(kind, request, (end) => this.#queued(name, request, origin, end)),
    );
  }

  async #holdInNewSession(
    name: ByteString,
    kind: Kind,
    request: LockRequest,
    label = `lock ${textOf(name)}`,
  ): Promise<Hold> {
    const origin = this.#warnings.origin();
    const deadline = deadlineOf(this.#calls, request);
    const openings = this.#openings;
    const sentAtMs = openings.tryEnter() ? undefined : await openings.wait(deadline, true);
    let opened: OpenedWithLock;
    try {
      // The window of writes must not count the wait for this window as the time of a response.
      const rest = sentAtMs === undefined ? deadline : deadline.part();
      opened = await this.#openWithLock(name, request, label, rest);
    } finally {
      openings.leave(deadline, sentAtMs);
    }
    const { session, first } = opened;
    try {
      const hold = await this.#holdIn(name, kind, { ...request, first }, origin, session);
      hold.entry.home.purpose = { name, wasLost: false };
      return hold;
    } catch (error) {
      await this.cleanUp(session[Symbol.asyncDispose]());
      throw error;
    }
  }

  #openWithLock(
    name: ByteString,
    request: LockRequest,
    label: string,
    deadline: CallDeadline,
  ): Promise<OpenedWithLock> {
    if (this.#locks.closing.signal.aborted) throw registryClosed();
    const { ttl }: WithLockOptions = request.options;
    const options = { label: label.slice(0, MAX_LABEL_LENGTH), ...(ttl !== undefined && { ttl }) };
    const command = lockCommand(name, request, NEWEST_LEVEL);
    return this.#calls.sessions.openWithLock(options, command, deadline, (undo, ttlMs) =>
      this.cleanUp(this.#locks.cleanup.untilExpired(NO_SESSION.session, ttlMs, undo)),
    );
  }

  /** Takes the lock by which updates take turns. */
  takeTurn(name: ByteString, wait: number, ttl: number): Promise<Hold> {
    const request = lockRequest(this.#calls, { wait, timeout: wait, ttl });
    return this.hold(name, 'acquire', { ...request, isSilent: true });
  }

  /** Awaits the cleanup after a failed call. Without a timely response, that goes on unawaited. */
  cleanUp(work: PromiseLike<unknown>): Promise<void> {
    return settledWithin(
      this.#work.add(Promise.resolve(work)),
      RELEASE_MS,
      this.#calls.environment,
    );
  }

  /** Sends a put with `lock`. */
  put(command: PutCommand, ref: SessionRef | undefined, deadline: CallDeadline): Promise<Applied> {
    // `close` would not wait for its result, and so not release its lock.
    if (this.#isClosed) throw registryClosed();
    const send = (fenced: PutCommand): Promise<Applied> =>
      this.#attempt(command.key, ref, deadline, (one) => one.put(fenced, deadline, !ref));
    // Nobody has a fence while the turn is free.
    if (ref === undefined) return this.#ownHolds.put(command.key, () => send(command));
    const fenced = this.fences.ofKey(command, ref);
    if (fenced instanceof Promise) return fenced;
    return send(fenced).catch((error: unknown) => this.fences.rejected(fenced, ref, error));
  }

  #attempt<T>(
    name: ByteString,
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    send: (attempt: Attempt) => Promise<T>,
  ): Promise<T> {
    const begin = (acting: ActingSession): Promise<T> =>
      send(new Attempt(this.#locks.entry(name, acting), acting, deadline.signal));
    // A `Session` of another client counts as its id: that client has its own holds and deadline.
    const isForeign = ref instanceof ClientSession && !ref.isOpenedBy(this.#calls);
    return this.#work.add(this.#calls.inSession(isForeign ? ref.id : ref, deadline, true, begin));
  }

  async unlockOwn(name: Key): Promise<void> {
    await this.#ownHolds.end(encodeKey(name, 'name'), (lock) => this.unlock(name, lock));
  }

  /** Ends the hold of a handle, or else the holds that have this session and token. */
  async unlock(name: Key, lock: LockRef, options?: CallOptions): Promise<void> {
    const key = encodeKey(name, 'name');
    const session = wholeNumber(lock?.session, 'session') as SessionId;
    const token = wholeNumber(lock.token, 'token') as FencingToken;
    this.#calls.deadline(options, 'call');
    if (lock instanceof Hold && lock.entry.home.locks === this.#locks && lock.entry.name === key) {
      if (!lock.isReleased) return await lock.unlock(options);
      await lock.unlock(options);
      const text = `this acquisition of lock '${lock.name}' was released already`;
      throw new HoldfastError('not-held', text);
    }
    const opened = this.#calls.sessions.find(session);
    const acting = opened instanceof ClientSession ? opened : { ...NO_SESSION, session };
    const entry = this.#locks.entry(key, acting);
    const hasFunction = entry.state.users.some((one) => isRunning(one) && one.token === token);
    const fence = fenceOf(entry.state);
    const event = { type: 'unlock', caller: {}, token } as const;
    if (entry.feed(event)) return await release(entry, event, options);
    // A function delays the release, so the cluster cannot report that the lock was lost.
    const loss =
      hasFunction && fence?.token === token && fence.loss && errorOf(fence.loss, textOf(key));
    if (isOver(loss)) throw loss;
  }

  async breakLock(name: Key, token: number, reason: string, options?: CallOptions): Promise<void> {
    const command = {
      type: 'breakLock',
      name: encodeKey(name, 'name'),
      token: wholeNumber(token, 'token') as FencingToken,
      reason: utf8ToByteString(string(reason, 'reason')),
    } as const;
    await this.#calls.propose(command, undefined, this.#calls.deadline(options, 'call'), false);
  }

  /** Aborts all holds and waits. */
  abort(): void {
    this.#locks.closing.abort();
    const reason = registryClosed();
    for (const entry of this.#locks.all()) entry.feed({ type: 'over', life: 'closing', reason });
  }

  /**
   * Releases the locks whose sessions this client renews, after `abort`. The end of the registry's
   * own session releases the locks in it.
   */
  async close(): Promise<void> {
    const { environment, settings } = this.#calls;
    this.#isClosed = true;
    for (const home of this.#locks.sessions.values()) {
      const { opened, purpose, entries } = home;
      if (!opened?.isLive || !opened.keepsAlive || opened.isOwn || entries.size === 0) continue;
      // The session's signal aborts before the releases, since a holder may watch only that.
      if (purpose === undefined) home.endsAs = 'closed';
      else void this.#work.add(opened[Symbol.asyncDispose]());
      opened.abandon();
    }
    await this.#work.idleWithin(Math.min(RELEASES_MS, settings.requestTimeoutMs), environment);
    this.#locks.cleanup.closed.abort();
    this.#locks.watches.unstarted.disarm();
  }
}
