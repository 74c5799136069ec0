/**
 * One caller's hold of a lock, from its grant until the caller ends it or its signal aborts. The
 * callers of one session share its entry in the lock's queue, and the last of them releases it.
 */
import { HoldfastError } from '../../base/index.ts';
import type { LockMode } from '../../registry/schema/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { HeldLock, Lock } from '../api/locks.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import { throwAsUnknown } from '../link/errors.ts';
import { ClientSession, isGone } from '../sessions/client-session.ts';
import type { PendingWork } from '../time/pending-work.ts';
import type { WaitEnd } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import type { Fence, Fences } from './fences.ts';
import type { Claim, LockClaims } from './lock-claims.ts';
import type { LockSession } from './lock-sessions.ts';
import { invalidOptions } from './lock-values.ts';
import type { HeldEntry, QueueEntry } from './lock-waiting.ts';
import { LossSignal } from './loss-signal.ts';

/** The methods of `Locks` that a hold uses. */
export interface HoldHost {
  readonly work: PendingWork;
  readonly fences: Fences;
  readonly claims: LockClaims;
  unlock(entry: QueueEntry, acting: ActingSession, options?: CallOptions): Promise<unknown>;
  persistently(session: number, work: () => Promise<void>): Promise<void>;
  waitOutLoss(entry: HeldEntry, acting: ActingSession, claim: Claim): Promise<void>;
  releaseInBackground(entry: QueueEntry, claim: Claim): void;
  /** Removes the entry in the background, if a recovery has kept it. */
  giveBack(entry: QueueEntry): void;
  watchForLoss(
    entry: HeldEntry,
    acting: ActingSession,
    lost: (error: HoldfastError) => void,
  ): WaitEnd;
  watchLater(watch: () => void): () => void;
}

export class Hold implements Lock {
  readonly name: string;
  readonly session: number;
  readonly token: number;
  readonly mode: LockMode;
  // Programs clone and serialize a handle, so all other fields are private.
  readonly #entry: HeldEntry;
  readonly #fence: Fence;
  readonly #claim: Claim;
  #lossAtRelease: HoldfastError | undefined = undefined;
  readonly #host: HoldHost;
  readonly #acting: ActingSession;
  /** Whether this hold counts in its fence, which it does until its caller first ends it. */
  #isFenced = true;
  /** The lock session that this hold keeps open, until the hold has ended. */
  #lockSession: LockSession | undefined = undefined;
  /**
   * Watches the lock for loss. Created when `signal` is first read, or once the lock has been held
   * for a while.
   */
  #loss: LossSignal | undefined = undefined;
  #cancelWatch: (() => void) | undefined = undefined;
  /**
   * Whether an earlier `unlock` failed with an unknown outcome, and so may have released the lock.
   */
  #mayBeReleased = false;
  #released: Promise<void> | undefined = undefined;

  constructor(host: HoldHost, acting: ActingSession, claim: Claim, entry: HeldEntry) {
    this.name = textOf(entry.name);
    this.session = entry.session;
    this.token = entry.token;
    this.mode = entry.mode;
    this.#entry = entry;
    this.#host = host;
    this.#acting = acting;
    this.#claim = claim;
    this.#fence = host.fences.granted(entry, acting);
    this.#fence.addHandle(this);
    this.#fence.wasPut ||= claim.wasPut;
    claim.onForcedRelease = (error) => {
      this.#fence.removal = error;
      this.#watch().lose(error);
    };
  }

  get entry(): HeldEntry {
    return this.#entry;
  }

  get fence(): Fence {
    return this.#fence;
  }

  get claim(): Claim {
    return this.#claim;
  }

  /** Set if the release has proved that the lock was gone before. */
  get lossAtRelease(): HoldfastError | undefined {
    return this.#lossAtRelease;
  }

  get signal(): AbortSignal {
    return this.#watch().signal;
  }

  /** Whether the end of this hold closes its session, and so deletes its ephemeral keys. */
  get closesSession(): boolean {
    return this.#lockSession?.closesWithUser === true;
  }

  /** Whether this client renews the hold's session, and so releases the lock when it closes. */
  get isRenewed(): boolean {
    return this.#acting instanceof ClientSession && this.#acting.keepsAlive;
  }

  /**
   * Whether the hold was lost by its deadline in a session of another client. That session may stay
   * open, so the lock still needs a release.
   */
  get isOverdue(): boolean {
    return this.#entry.deadline?.hasPassed === true;
  }

  /** Whether `unlock` has been called, and has not failed. */
  get isEnded(): boolean {
    return this.#released !== undefined;
  }

  /** Records that the hold ends by its loss, which must not release other locks of its session. */
  endsByLoss(): void {
    this.#lockSession?.lose();
  }

  belongsTo(host: HoldHost): boolean {
    return this.#host === host;
  }

  /** Keeps the hold's session open until the hold has ended. */
  keepOpen(lockSession: LockSession): void {
    if (this.#lockSession !== undefined) return;
    this.#lockSession = lockSession;
    lockSession.enter();
  }

  /** Records that the caller no longer acts as the holder. */
  endFence(): void {
    if (this.#isFenced) this.#host.fences.leave(this.#fence, this);
    this.#isFenced = false;
  }

  /** Keeps the lock's key fenced, also after `unlock`, until the returned function is called. */
  keepFenced(): () => void {
    const end = (): void => this.#host.fences.leave(this.#fence, end);
    this.#fence.addHandle(end);
    return end;
  }

  /** Starts watching the lock for loss after a while. Short holds need no watch. */
  watched(): this {
    this.#cancelWatch = this.#host.watchLater(() => this.#watch());
    return this;
  }

  /** Stops watching the lock, which its holder is about to release. */
  endWatch(): void {
    this.#cancelWatch?.();
    this.#loss?.stop();
  }

  #watch(): LossSignal {
    this.#cancelWatch?.();
    const acting = this.#acting;
    this.#loss ??= new LossSignal(
      (lost) =>
        this.#host.watchForLoss(this.#entry, acting, (error) => {
          if (isOver(error) && !this.isOverdue) {
            this.#fence.removal = error;
            this.#claim.gone();
          } else if (error.code !== 'closed' && (this.#isFenced || this.isOverdue)) {
            this.#fence.removal = error;
            void this.#host.waitOutLoss(this.#entry, acting, this.#claim.ofLoss());
          }
          // The caller of a handle may never unlock it. A function's hold ends with its return.
          if (this.#claim.kind !== 'function') this.#claim.stopCounting();
          lost(error);
        }),
      () => this.#checkDeadline(),
      this.isEnded,
    );
    return this.#loss;
  }

  /** Reports the loss if the session's deadline has passed, even before its timer fires. */
  #checkDeadline(): void {
    if (this.#acting instanceof ClientSession) void this.#acting.signal.aborted;
    else this.#entry.deadline?.check();
  }

  /**
   * Ends the hold, and releases the lock if it was the last. Can be called again after a failure.
   */
  unlock(options?: CallOptions): Promise<void> {
    const invalid = invalidOptions(options);
    if (invalid !== undefined) return invalid;
    this.endFence();
    if (this.#released === undefined) {
      this.endWatch();
      this.#released = this.#end(options);
      // This settles before the caller goes on, whose next `lock` would otherwise wait for it.
      this.#host.claims.releasing(this.#entry, this.#released);
    }
    return this.#released;
  }

  async #end(options: CallOptions | undefined): Promise<void> {
    this.#host.work.begin();
    try {
      const releasing = this.#release(options);
      await releasing;
      if (releasing !== undefined) this.#claim.gone();
      this.#leaveSession();
    } catch (error) {
      this.#released = undefined;
      this.#claim.stopCounting();
      const mayBeReleased = this.#mayBeReleased;
      this.#mayBeReleased ||= error instanceof HoldfastError && error.outcome === 'unknown';
      if (isOver(error)) {
        this.#claim.gone();
        this.#leaveSession();
        if (mayBeReleased) return;
        // The end of the session proves nothing: it may have followed the end of the hold.
        const isProof = error.code === 'not-held' && error.outcome === 'not-applied';
        if (isProof) this.#lossAtRelease = error;
      }
      if (this.#cancelWatch !== undefined && this.#loss === undefined) this.watched();
      this.#loss?.watch();
      throw error;
    } finally {
      this.#giveBack();
      this.#host.work.end();
    }
  }

  #giveBack(): void {
    const isLast = this.#fence.functions === 0 && this.#fence.handles.length === 0;
    if (isLast && !this.#claim.isBorrowed) this.#host.giveBack(this.#entry);
  }

  /** Returns the request that removes the queue entry, unless the entry stays for other callers. */
  #release(options: CallOptions | undefined): Promise<unknown> | undefined {
    if (this.closesSession) return this.#closeSession(options);
    if (this.#claim.isBorrowed) {
      this.#claim.leave();
    } else if (this.#claim.isShared() || this.#fence.functions > 0) {
      // The removal waits for the other callers, and is dropped if one of them releases the lock.
      // After a loss no claim is left, and the last function that returns releases it.
      this.#host.releaseInBackground(this.#entry, this.#claim);
    } else {
      this.#claim.stopCounting();
      return this.#host.unlock(this.#entry, this.#acting, options);
    }
    return undefined;
  }

  /** The session is over for this client even if that fails, so the close is then retried. */
  async #closeSession(options: CallOptions | undefined): Promise<void> {
    const { session } = this.#lockSession!;
    try {
      await session.close(options);
    } catch (error) {
      if (!session.signal.aborted) throw error;
      void this.#host.persistently(session.id, () => session.close()).then(() => this.#giveBack());
      throwAsUnknown(error);
    }
  }

  #leaveSession(): void {
    const lockSession = this.#lockSession;
    this.#lockSession = undefined;
    if (lockSession !== undefined) void this.#host.work.add(lockSession.leave());
  }

  /**
   * Ends the hold. If the cluster cannot be reached, or the session is already lost, the lock is
   * released in the background.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const isLost = this.#acting instanceof ClientSession && !this.#acting.isLive;
    const releasing = this.unlock().catch(() => {
      this.endWatch();
      this.#host.releaseInBackground(this.#entry, this.#claim);
      this.#leaveSession();
    });
    if (!isLost) await releasing;
  }

  /**
   * Runs `body` while the lock is held. If the lock is lost meanwhile, the body's signal aborts.
   * When the body has ended, the call rejects with the loss, because another session may have held
   * the lock at the same time.
   */
  async run<T>(body: (held: HeldLock) => Promise<T>): Promise<T> {
    this.#claim.kind = 'function';
    const { name, session, token, signal } = this;
    signal.throwIfAborted();
    let failure: unknown;
    let result: { readonly value: T } | undefined;
    this.#fence.functions++;
    try {
      result = { value: await body({ name, session, token, signal }) };
    } catch (error) {
      failure = error;
    }
    this.#host.fences.functionEnded(this.#fence);
    // If the body blocked the event loop, the session's deadline may have passed unnoticed.
    this.#checkDeadline();
    this.endWatch();
    if (signal.aborted) throw lostError(signal.reason as HoldfastError, failure);
    if (result === undefined) throw failure;
    return result.value;
  }
}

/** Whether an error means that the session's queue entry is gone, and so needs no release. */
export function isOver(error: unknown): error is HoldfastError {
  return isGone(error) || (error instanceof HoldfastError && error.code === 'not-held');
}

export function lostError(loss: HoldfastError, failure: unknown): HoldfastError {
  const remedy = 'Another holder may have run meanwhile: check what was done before you retry';
  const message = `the lock was lost while its callback ran: ${loss.message}. ${remedy}`;
  return new HoldfastError(loss.code, message, { cause: failure ?? loss, outcome: 'unknown' });
}
