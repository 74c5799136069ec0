/** The handle of one caller's hold, and the release that a caller awaits. */
import { HoldfastError, supports } from '../../base/index.ts';
import type { FencingToken, LockMode, LockTerms } from '../../registry/schema/index.ts';
import { abortDetached, checkOnRead } from '../../system/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { Lock } from '../api/locks.ts';
import { type ActingSession, NO_SESSION } from '../calls/acting-session.ts';
import { asUnknown } from '../link/errors.ts';
import { pause } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import type { Kind, Loss } from './entry.ts';
import { errorOf, isOver, sessionLost } from './lock-errors.ts';
import { invalidOptions } from './lock-values.ts';
import type { Caller, EntryDriver } from './locks.ts';
import { keepsOpen, sessionEnd } from './session-end.ts';
import { type Event, step } from './transitions.ts';

export class Hold implements Lock {
  readonly name: string;
  readonly session: number;
  readonly token: FencingToken;
  readonly mode: LockMode;
  // Programs clone and serialize a handle, so all other fields are private.
  readonly #entry: EntryDriver;
  readonly #caller: Caller;
  readonly #kind: Kind;
  readonly #terms: LockTerms;
  #controller: AbortController | undefined = undefined;
  #loss: Loss | undefined = undefined;
  /** Whether an `unlock` has failed. The release has then gone on in the background. */
  #hasFailed = false;
  #released: Promise<void> | undefined = undefined;

  constructor(
    entry: EntryDriver,
    caller: Caller,
    kind: Kind,
    token: FencingToken,
    terms: LockTerms,
  ) {
    this.name = textOf(entry.name);
    this.session = entry.home.id;
    this.token = token;
    this.mode = terms.mode;
    this.#terms = terms;
    this.#entry = entry;
    this.#caller = caller;
    this.#kind = kind;
    caller.onLoss = (loss) => {
      this.#lose(loss);
      if (kind === 'acquire') void this.#outliveLoss();
    };
  }

  get entry(): EntryDriver {
    return this.#entry;
  }

  get terms(): LockTerms {
    return this.#terms;
  }

  get caller(): Caller {
    return this.#caller;
  }

  /** Created when it is first read, which also starts the watch. */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      checkOnRead(this.#controller.signal, () => this.#entry.check());
      if (this.#loss === undefined) this.#entry.watch?.expire();
      else this.#lose(this.#loss);
    }
    return this.#controller.signal;
  }

  /** The reason of `signal`. While the lock lasts, reading it creates no signal and no watch. */
  get lossError(): HoldfastError | undefined {
    if (this.#loss === undefined) this.#entry.check();
    return this.#loss === undefined ? undefined : this.signal.reason;
  }

  /** Whether the lock was granted later than it was requested. */
  get hasWaited(): boolean {
    return this.#entry.revision > this.token;
  }

  /** Whether `unlock` has been called. */
  get isEnded(): boolean {
    return this.#released !== undefined || this.#hasFailed;
  }

  /** Whether `unlock` has been called, and has not failed. */
  get isReleased(): boolean {
    return this.#released !== undefined;
  }

  /** Whether the end of this hold closes its session, and so deletes its ephemeral keys. */
  get closesSession(): boolean {
    const { entries, purpose } = this.#entry.home;
    if (!purpose || !keepsOpen(this.#kind, purpose.name === this.#entry.name)) return false;
    return sessionEnd(entries, purpose, this.#caller) === 'close';
  }

  /** Whether the end of this hold sends a command that fails if the lock has not lasted. */
  get isProvedByRelease(): boolean {
    const { state, level } = this.#entry;
    if (this.closesSession) return supports(level, 'conditionalClose');
    return step(state, this.#endEvent()).effects.some(({ type }) => type === 'release');
  }

  #endEvent(): Event {
    return { type: 'end', caller: this.#caller, kind: this.#kind, token: this.token };
  }

  /** Feeds the entry an event about this hold. */
  report(type: 'leave' | 'notified'): void {
    this.#entry.feed({ type, caller: this.#caller, token: this.token });
  }

  /** Aborts the signal of a hold that is about to end. */
  abort(reason: HoldfastError): void {
    this.#lose(reason);
  }

  /** Ends the hold, and releases the lock if it was the last. A repeat is harmless. */
  unlock(options?: CallOptions): Promise<void> {
    return invalidOptions(options) ?? (this.#released ??= this.#end(options));
  }

  /** Like `unlock`, but returns the error. */
  async dispose(): Promise<unknown> {
    const isLost = this.#entry.home.opened?.isLive === false;
    const releasing = this.unlock().catch((error: unknown) => error);
    return isLost ? undefined : await releasing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.dispose();
  }

  async #end(options: CallOptions | undefined): Promise<void> {
    const { home, name } = this.#entry;
    const acting = home.opened ?? { ...NO_SESSION, session: home.id };
    this.#caller.onEnd?.();
    this.#caller.onOver?.();
    try {
      if (this.closesSession) return await this.#closeSession(options);
      // After a loss, later calls may share the token in another record.
      const entry = home.locks.entry(name, acting);
      const isLast = entry.feed(this.#endEvent());
      if (isLast) await release(entry, this, options, acting);
    } catch (error) {
      this.#released = undefined;
      if (isOver(error) && this.#hasFailed) return;
      this.#hasFailed ||= !isOver(error);
      if (isOver(error) && this.#kind !== 'function') this.#lose(error);
      throw error;
    }
  }

  async #closeSession(options: CallOptions | undefined): Promise<void> {
    const entry = this.#entry;
    const { caller, token } = this;
    const proves = this.#kind === 'function' && this.#loss === undefined && this.isProvedByRelease;
    const ifHeld = proves ? entry.place(token) : undefined;
    caller.onLoss = undefined;
    const closing = entry.home.close(options, ifHeld, () => entry.giveBack(token));
    this.report('leave');
    try {
      await closing;
    } catch (error) {
      if (isOver(error)) throw error;
      this.#lose(entry.home.opened!.endError!);
      throw asUnknown(error);
    }
  }

  /** A holder need not unlock what it has lost. Its session then ends a TTL later. */
  async #outliveLoss(): Promise<void> {
    const { opened, locks } = this.#entry.home;
    if (locks.closing.signal.aborted) return;
    await pause(opened!.ttlMs, locks.calls.environment, opened!.ended);
    if (opened!.isLive) this.report('notified');
  }

  #lose(loss: Loss): void {
    this.#loss ??= loss;
    this.#caller.onOver?.();
    if (this.#controller === undefined) return;
    const isOfSession = loss === this.#entry.home.opened?.endError;
    abortDetached(this.#controller, (isOfSession ? sessionLost : errorOf)(loss, this.name));
  }
}

/** Sends a due release, by default in the registry's own session, and feeds its result. */
export async function release(
  entry: EntryDriver,
  { caller, token }: Pick<Hold, 'caller' | 'token'>,
  options: CallOptions | undefined,
  acting?: ActingSession,
): Promise<void> {
  const { name, home } = entry;
  const { calls, cleanup } = home.locks;
  const command = { type: 'unlock', name, session: home.id, token } as const;
  const deadline = calls.deadline(options);
  // A release that could take effect after a later request is repeated in any session.
  let mayArrive = false;
  const send = (session: ActingSession): Promise<unknown> =>
    calls.proposeAs(command, session, deadline, false, (attempt) => {
      calls.settle(attempt);
      mayArrive = !attempt.isOrdered || attempt.sequence === 0;
    });
  cleanup.work.begin();
  try {
    if (calls.sessions.isLeftToCluster(home.id)) {
      const lost = `lock '${textOf(name)}' was lost with session ${home.id}`;
      const message = `${lost}: the cluster releases it by itself, after the TTL and its lockDelay`;
      throw new HoldfastError('session-expired', message);
    }
    await (acting ? send(acting) : calls.inSession(undefined, deadline, false, send));
    entry.feed({ type: 'gone', caller, token, reason: 'released' });
  } catch (reason) {
    // The end of the registry's own session says nothing about a lock in another one.
    const isGone = isOver(reason) && (acting !== undefined || reason.code === 'not-held');
    if (isGone) entry.feed({ type: 'gone', caller, token, reason });
    else entry.feed({ type: 'failed', caller, token, isOurs: mayArrive || !!home.opened });
    throw reason;
  } finally {
    if (acting !== undefined) entry.giveBack(token);
    cleanup.work.end();
  }
}
