import { HoldfastError, supports, utf8ToByteString } from '../../base/index.ts';
import type { ByteString, FencingToken, QueueEntryRef } from '../../registry/schema/index.ts';
import { ClientSession, isGone } from '../sessions/client-session.ts';
import { ForeignDeadline } from '../sessions/foreign-deadline.ts';
import { asUnknown, registryClosed } from '../link/errors.ts';
import { textOf } from '../values/records.ts';
import { Fences } from './fences.ts';
import { Hold, type HoldHost, isOver } from './hold.ts';
import { breakKept, mayBeKept } from './kept-entry.ts';
import { type Claim, LockClaims } from './lock-claims.ts';
import { queuedToken } from './lock-reads.ts';
import type { LockRequest } from './lock-values.ts';
import {
  afterHold,
  type HeldEntry,
  type QueueEntry,
  type Queued,
  untilHeld,
  untilLost,
} from './lock-waiting.ts';
import { PendingWork } from '../time/pending-work.ts';
import { pause, sharedController, type StopSignal, WaitEnd } from '../time/waiting.ts';
import { commitThrough } from '../transactions/commit.ts';
import { transaction } from '../transactions/transaction.ts';
import type { CallOptions } from '../api/common.ts';
import type { Transaction } from '../api/transactions.ts';
import { type ActingSession, NO_SESSION } from '../calls/acting-session.ts';
import { type CommandResult, resultOf } from '../calls/results.ts';
import { addCaller } from '../calls/caller-trace.ts';
import { isTemporary, retryWithBackoff } from '../calls/retry-with-backoff.ts';
import { type Applied, NO_OP, type Prepared, type RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { Alarm, Deadlines } from '../time/deadlines.ts';

const CLEANUP_TIMEOUT_MS = 5_000;
/** How long after a grant `lock` starts to watch for the lock's loss. Short holds need no watch. */
const UNWATCHED_MS = 50;
/**
 * Hint for a call that waits for a lock of its own client. The usual cause is a nested acquisition
 * of the same lock, which deadlocks.
 */
const REMEDY = 'to take a lock again while you hold it, pass { session: lock.session }';
const TAKEN_HERE = `another call of this client has it, or waits for it: ${REMEDY}`;
/**
 * How long a call waits for a lock before it checks whether its own client holds it (a deadlock).
 */
const SUSPICIOUS_MS = 5_000;
/**
 * Maximum number of long waits to check for a deadlock. Such a bug shows early in a program's run.
 */
const MAX_SUSPECTED = 100;

/**
 * Acquires and releases locks, and watches held locks for loss. When a caller gives up waiting, its
 * entry is removed from the lock's queue.
 */
export class Locks implements HoldHost {
  readonly claims: LockClaims = new LockClaims();
  readonly fences: Fences;
  /** The calls that take or release a lock, in the foreground and in the background. */
  readonly work: PendingWork = new PendingWork();
  /** The leaderships that have not ended. Those of one session share a token, and the value. */
  readonly leaderships: Set<{ readonly token: number }> = new Set();
  readonly #calls: RegistryCalls;
  /** Aborts the waits and the holds. */
  readonly #closing = sharedController();
  /** Aborts the releases in the background. */
  readonly #closed = sharedController();
  /** The deadlines at which to start watching newly acquired locks for loss. */
  readonly #unwatched: Deadlines<Alarm>;
  #suspectedLeft = MAX_SUSPECTED;
  #hasWarnedOfTimeout = false;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
    this.fences = new Fences(calls);
    this.#unwatched = new Deadlines(calls.environment);
  }

  async lock(name: ByteString, acting: ActingSession, request: LockRequest): Promise<Hold> {
    const begunAtMs = this.#calls.environment.now();
    const end = this.#waitEnd(acting, request.options.signal, name);
    try {
      end.throwIfEnded();
      const claim =
        this.claims.enterNow(name, acting.session) ??
        (await this.#enter(name, acting, this.deadlineOf(request), end));
      const queued = await this.#enqueue(name, acting, request, end, claim, begunAtMs);
      if (!queued.held) this.#limitWait(queued, request, begunAtMs, end);
      try {
        const revision = queued.held ? queued.revision : await untilHeld(this.#calls, queued, end);
        end.throwIfEnded();
        const deadline =
          acting instanceof ClientSession
            ? undefined
            : await ForeignDeadline.read(this.#calls, acting.session, this.deadlineOf(request));
        claim.holds();
        const { session, token, mode } = queued;
        return new Hold(this, acting, claim, { name, session, token, mode, revision, deadline });
      } catch (error) {
        if (isGone(error)) acting.gone();
        this.releaseInBackground(queued, claim);
        throw error;
      }
    } catch (error) {
      const isInDoubt = error instanceof HoldfastError && error.outcome === 'unknown';
      // Report the outcome `unknown`: the queue entry may exist and hold the lock until it is
      // removed in the background. `lock-timeout` keeps its own outcome, since that code only
      // promises that the entry is abandoned.
      const reason = end.error ?? error;
      return addCaller(
        isInDoubt && end.error?.code !== 'lock-timeout' ? asUnknown(reason) : reason,
      );
    } finally {
      end.dispose();
    }
  }

  /**
   * Ends the wait when its time is over, or warns of one without a limit. Called once the cluster
   * has reported the lock as taken, since `lock-timeout` promises that it was.
   */
  #limitWait(queued: Queued, request: LockRequest, begunAtMs: number, end: WaitEnd): void {
    const { name, session } = queued;
    const { environment } = this.#calls;
    const { waitMs } = request;
    if (request.mayBlockItself) this.#suspect(queued, end);
    if (waitMs === undefined) return this.#warnAfterTimeout(name, request, end);
    end.after(Math.max(0, begunAtMs + waitMs - environment.now()), environment, () => {
      const text = `lock '${textOf(name)}' was not free within ${waitMs} ms`;
      const isOurs = this.claims.hasOther(name, session);
      return new HoldfastError('lock-timeout', isOurs ? `${text}; ${TAKEN_HERE}` : text);
    });
  }

  /** Warns once if a call waits longer than its `timeout`, which is often mistaken for `wait`. */
  #warnAfterTimeout(name: ByteString, { timeoutMs }: LockRequest, end: WaitEnd): void {
    const { environment } = this.#calls;
    if (timeoutMs === undefined || environment.warn === undefined) return;
    end.whenLasting(timeoutMs, environment, () => {
      if (this.#hasWarnedOfTimeout) return;
      this.#hasWarnedOfTimeout = true;
      const since = `a call still waits for lock '${textOf(name)}' after ${timeoutMs} ms`;
      environment.warn?.(
        `${since}: \`timeout\` limits each request. To limit the wait for the lock, set \`wait\``,
      );
    });
  }

  /** Warns once if a call waits long for a lock that another call of this client holds. */
  #suspect({ name, session }: QueueEntry, end: WaitEnd): void {
    const { environment } = this.#calls;
    if (environment.warn === undefined) return;
    end.whenLasting(SUSPICIOUS_MS, environment, () => {
      if (this.#suspectedLeft === 0) return;
      this.#suspectedLeft--;
      if (!this.claims.hasOther(name, session, true)) return;
      this.#suspectedLeft = 0;
      const since = `a call has waited ${SUSPICIOUS_MS / 1_000} s for lock '${textOf(name)}'`;
      const rule = 'If the waiting call is nested in that call, it waits for ever';
      environment.warn?.(`${since}, which another call of this client has. ${rule}: ${REMEDY}`);
    });
  }

  /**
   * Claims the session's entry in the lock queue, once an earlier release of it has finished. If
   * the caller gives up first, or its `timeout` elapses, the claim is dropped.
   */
  async #enter(
    name: ByteString,
    acting: ActingSession,
    { deadlineMs }: CallDeadline,
    end: WaitEnd,
  ): Promise<Claim> {
    const { environment } = this.#calls;
    const entering = this.claims.enter(name, acting.session);
    const timeoutMs = deadlineMs - environment.now();
    const cancel = environment.setTimer(timeoutMs, () => {
      const text = `the cluster has not confirmed this client's release of lock '${textOf(name)}'`;
      const remedy = 'see `holdfast status`, and try again';
      end.end(new HoldfastError('timeout', `${text} within ${Math.ceil(timeoutMs)} ms: ${remedy}`));
    });
    try {
      return await end.race(entering);
    } catch (error) {
      void entering.then((claim) => claim.leave());
      throw error;
    } finally {
      cancel();
    }
  }

  /** Like `#enter`, for a put with `lock`. */
  async claimAfterRelease(
    name: ByteString,
    acting: ActingSession,
    deadline: CallDeadline,
  ): Promise<Claim> {
    const end = this.#waitEnd(acting, deadline.signal, name);
    try {
      return await this.#enter(name, acting, deadline, end);
    } finally {
      end.dispose();
    }
  }

  /** Returns the deadline for a request that a lock call sends now. */
  deadlineOf({ timeoutMs, options }: LockRequest): CallDeadline {
    const { environment, settings } = this.#calls;
    const deadlineMs = environment.now() + (timeoutMs ?? settings.requestTimeoutMs);
    return { deadlineMs, signal: options.signal };
  }

  /** Releases a lock, given the holder's session and token. The options must be valid. */
  unlock(place: QueueEntryRef, acting: ActingSession, options?: CallOptions): Promise<unknown> {
    const { name, session, token } = place;
    if (this.#calls.sessions.isLeftToCluster(session)) {
      const lost = `lock '${textOf(name)}' was lost with session ${session}`;
      const message = `${lost}: the cluster releases it by itself, after the TTL and its lockDelay`;
      return Promise.reject(new HoldfastError('session-expired', message));
    }
    const command = { type: 'unlock', name, session, token } as const;
    const deadline = this.#calls.deadline(options);
    return this.#calls.proposeAs(command, acting, deadline, false, (attempt) => {
      this.#calls.settle(attempt);
      if (attempt.isOrdered && attempt.sequence > 0) return;
      // It may take effect after a later `lock`, which must therefore wait and get a new token.
      this.claims.releasing(place, this.leaveInBackground(place));
    });
  }

  /** Begins a transaction that no fence rejects, for the cleanup after a lost lock. */
  unfencedTxn(): Transaction<[], []> {
    return transaction(commitThrough(this.#calls));
  }

  /** Forcibly releases a lock for an operator, whichever session holds it. */
  async break(
    name: ByteString,
    token: number,
    reason: string,
    options: CallOptions | undefined,
  ): Promise<void> {
    const command = {
      type: 'breakLock',
      name,
      token: token as FencingToken,
      reason: utf8ToByteString(reason),
    } as const;
    await this.#calls.propose(command, undefined, this.#calls.deadline(options, 'call'), false);
  }

  /** Removes a queue entry in the background, with retries until the cluster has done so. */
  releaseInBackground(place: QueueEntryRef, claim: Claim): void {
    claim.leaveAfter(() => this.leaveInBackground(place));
  }

  /** Like `releaseInBackground`, but does not wait for the entry's other callers. */
  async leaveInBackground(place: QueueEntryRef): Promise<void> {
    if (!this.#closed.signal.aborted) await this.untilRemoved(place, () => this.#leave(place));
    this.giveBack(place);
  }

  giveBack(place: QueueEntryRef): void {
    const remove = (): Promise<void> => breakKept(this.#calls, place, this.#background());
    if (mayBeKept(this.#calls, place)) void this.persistently(place.session, remove);
  }

  /**
   * Follows a loss that the cluster does not know of: the hold is overdue, or cannot be watched.
   * `claim` counts as one more hold for as long as an expiry would have kept the entry.
   */
  async waitOutLoss(entry: HeldEntry, acting: ActingSession, claim: Claim): Promise<void> {
    const { environment, settings } = this.#calls;
    const opened = acting instanceof ClientSession ? acting : undefined;
    const ttlMs = opened?.ttlMs ?? entry.deadline?.leftMs ?? settings.sessionTtlMs;
    if (opened !== undefined) opened.lostLocks++;
    await pause(ttlMs + claim.delayMs, environment, this.#closed.signal);
    if (opened !== undefined) opened.lostLocks--;
    this.releaseInBackground(entry, claim);
  }

  /**
   * Watches a held lock, and calls `lost` if an operator breaks it or its session ends. To stop
   * watching, end the returned `WaitEnd`.
   */
  watchForLoss(
    entry: HeldEntry,
    acting: ActingSession,
    lost: (error: HoldfastError) => void,
  ): WaitEnd {
    const end = this.#waitEnd(acting, undefined, entry.name);
    // Calls `lost` synchronously and not through a promise, so that the lock holder learns of the
    // loss before any other code runs.
    const ended = (): void => {
      if (end.error !== undefined && end.error.code !== 'aborted') lost(end.error);
    };
    end.signal.addEventListener('abort', ended);
    ended();
    void entry.deadline?.follow(end);
    untilLost(this.#calls, entry, entry.revision, end).catch((error: unknown) => {
      if (end.error === undefined) lost(asLoss(error, textOf(entry.name)));
    });
    return end;
  }

  /** Reads why a lock is lost. Returns undefined if it is held, or without a response. */
  async readLoss(entry: QueueEntryRef, deadlineMs: number): Promise<HoldfastError | undefined> {
    const { name, session, token } = entry;
    // A client that closes releases its locks, which is no loss.
    const { signal } = this.#closing;
    const query = { type: 'lockPlace', name, session, token } as const;
    try {
      await this.#calls.query(query, 'linearizable', { deadlineMs, signal });
    } catch (error) {
      if (isOver(error)) return error;
    }
    return undefined;
  }

  /**
   * Calls `watch` once a lock has been held for `UNWATCHED_MS`. Returns a function to cancel that.
   */
  watchLater(watch: () => void): () => void {
    const one = new Alarm(this.#calls.environment.now() + UNWATCHED_MS, watch);
    this.#unwatched.add(one);
    return () => this.#unwatched.delete(one);
  }

  /** Ends all waits, and aborts the signals of all holds. */
  abort(): void {
    this.#closing.abort();
  }

  throwIfClosing(): void {
    if (this.#closing.signal.aborted) throw registryClosed();
  }

  /** Gives up the releases that are still pending. */
  close(): void {
    this.#closed.abort();
    this.#unwatched.disarm();
  }

  #waitEnd(acting: ActingSession, signal: StopSignal | undefined, name: ByteString): WaitEnd {
    const end = new WaitEnd().onAbortOf(this.#closing.signal, registryClosed);
    if (acting instanceof ClientSession) {
      end.onAbortOf(acting.signal, () => sessionLost(acting.signal, textOf(name)));
    }
    if (signal === undefined) return end;
    const text = `waiting for lock '${textOf(name)}' was aborted by its signal`;
    return end.onAbortOf(signal, () => new HoldfastError('aborted', text));
  }

  /** Joins the lock's queue. If the outcome is unknown, the entry is removed in the background. */
  async #enqueue(
    name: ByteString,
    acting: ActingSession,
    request: LockRequest,
    end: WaitEnd,
    claim: Claim,
    begunAtMs: number,
  ): Promise<Queued> {
    const calls = this.#calls;
    const { options, terms, metadata, first, waitMs = Infinity } = request;
    if (terms.delayMs > 0 && acting instanceof ClientSession) acting.hasLockDelay = true;
    const wait = options.try !== true;
    const reportsDelay = supports(calls.link.level ?? 0, 'entryDelays');
    const command = { type: 'lock', name, wait, metadata, terms, reportsDelay } as const;
    let attemptInDoubt: Prepared | undefined;
    const join = (): Promise<Applied> => {
      const deadline = { deadlineMs: this.deadlineOf(request).deadlineMs, signal: end.signal };
      const propose = (): Promise<Applied> =>
        calls.proposeAs(command, acting, deadline, false, (attempt) => {
          attemptInDoubt = attempt;
        });
      if (acting instanceof ClientSession) return propose();
      // In a session of another client, that client may hold the lock already.
      const read = queuedToken(calls, name, acting.session, deadline);
      const found = read.then((token) => claim.found(token));
      return calls.after(found, propose);
    };
    try {
      if (first instanceof HoldfastError) throw first;
      const { result } = first ?? (await afterHold(calls, join, begunAtMs + waitMs, end));
      const { token, revision, held, delayMs = terms.delayMs } = resultOf(result, 'lock');
      claim.queued(token, delayMs);
      if (delayMs > 0 && acting instanceof ClientSession) acting.hasLockDelay = true;
      return { name, session: acting.session, token, mode: terms.mode, revision, held };
    } catch (error) {
      // The cleanup could not distinguish a later entry of that other client from its own.
      const place = { name, session: acting.session };
      if (attemptInDoubt === undefined || claim.hasFound) claim.leave();
      else this.claims.releasing(place, this.work.add(this.#leaveInDoubt(attemptInDoubt, claim)));
      throw error;
    }
  }

  /**
   * Leaves the lock's queue after a `lock` command with an unknown outcome. It learns the token at
   * once, also if other callers share the entry: until then the command's number is reserved.
   */
  async #leaveInDoubt(attempt: Prepared, claim: Claim): Promise<void> {
    // A read of the queue could overtake the first attempt. A second one is applied after it, and
    // returns the same entry, also without a sequence number.
    const result = await this.resultInDoubt(attempt, 'completed');
    const { command, session: acting } = attempt;
    if (result?.type !== 'lock' || command.type !== 'lock') return claim.leave();
    const { token, delayMs = command.terms.delayMs } = result;
    claim.queued(token, delayMs);
    this.releaseInBackground({ name: command.name, session: acting.session, token }, claim);
  }

  /** Learns the result of a write with an unknown outcome; undefined if it has failed. */
  async resultInDoubt(
    attempt: Prepared,
    ifPending: 'completed' | 'cancelled',
  ): Promise<CommandResult | undefined> {
    let result: CommandResult | undefined;
    const resend = async (): Promise<void> => {
      // No ordered write takes effect after a later one.
      if (ifPending === 'cancelled')
        await this.#calls.proposeAs(NO_OP, attempt.session, this.#background());
      ({ result } = await this.#calls.send(attempt, this.#background()));
    };
    // Without a sequence number, a denial of the second attempt says nothing about the first.
    const isUndecided = ({ code, outcome }: HoldfastError): boolean =>
      outcome === 'unknown' || (code === 'denied' && attempt.sequence === 0);
    await this.persistently(attempt.session.session, resend, isUndecided);
    this.#calls.settle(attempt);
    return result;
  }

  /** Retries `remove` after any error, until the queue entry or its session is gone. */
  untilRemoved(entry: QueueEntryRef, remove: () => Promise<void>): Promise<void> {
    // The `unlock` of an entry that is gone may be denied for ever. The query needs no permission.
    const mayRemain = async (): Promise<boolean> =>
      (await this.readLoss(entry, this.#background().deadlineMs)) === undefined;
    return this.persistently(entry.session, remove, mayRemain);
  }

  /**
   * Retries the cleanup `work` in a session after transient errors. While that session may be
   * renewed, it also retries after a failed login, and after the errors that `isNeeded` accepts.
   * Never rejects.
   */
  async persistently(
    session: number,
    work: () => Promise<void>,
    isNeeded?: (error: HoldfastError) => boolean | Promise<boolean>,
  ): Promise<void> {
    const { environment, sessions } = this.#calls;
    const attempt = async (): Promise<void> => {
      try {
        await work();
      } catch (error) {
        if (isTemporary(error)) throw error;
        if (isOver(error) || !(error instanceof HoldfastError)) return;
        if (error.code === 'closed' || sessions.isGivenUp(session)) return;
        if (error.code === 'not-logged-in' || (await isNeeded?.(error))) throw error;
      }
    };
    const retrying = retryWithBackoff(attempt, environment, this.#closed.signal, () => true);
    await this.work.add(retrying).catch(() => undefined);
  }

  /** Leaves the lock's queue. The command is idempotent, since a token is never issued twice. */
  async #leave({ name, session, token }: QueueEntryRef): Promise<void> {
    if (this.#calls.sessions.isLeftToCluster(session)) return;
    const command = { type: 'unlock', name, session, token } as const;
    await this.#calls.proposeAs(command, NO_SESSION, this.#background(), true);
  }

  #background(): CallDeadline {
    const { environment } = this.#calls;
    const deadlineMs = environment.now() + CLEANUP_TIMEOUT_MS;
    return { deadlineMs, signal: this.#closed.signal };
  }
}

/**
 * Converts a failure to watch a lock into the abort reason for its holder, which can no longer know
 * whether it holds the lock.
 */
function asLoss(error: unknown, name: string): HoldfastError {
  if (error instanceof HoldfastError) return error;
  const why = error instanceof Error ? error.message : String(error);
  const remedy = 'Stop the work under it, take it again, and report a bug if this repeats';
  const message = `lock '${name}' may be lost, since it can no longer be watched: ${why}`;
  return new HoldfastError('internal', `${message}. ${remedy}`, {
    outcome: 'unknown',
    cause: error,
  });
}

function sessionLost(signal: AbortSignal, name: string): HoldfastError {
  const why: unknown = signal.reason;
  const text = why instanceof Error ? `: ${why.message}` : '';
  return new HoldfastError('session-expired', `the session of lock '${name}' has ended${text}`);
}
