/** Sends the requests that take a lock, and feeds their results to the queue entry. */
import { HoldfastError, supports } from '../../base/index.ts';
import type { ByteString, FencingToken, RegistryCommand } from '../../registry/schema/index.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import { addCaller } from '../calls/caller-trace.ts';
import type { Applied, Prepared, RegistryCalls } from '../calls/registry-calls.ts';
import { type CommandResult, resultOf } from '../calls/results.ts';
import { beginLockWait } from '../calls/work-metrics.ts';
import type { PutCommand } from '../keys/key-writes.ts';
import { asUnknown, registryClosed } from '../link/errors.ts';
import { isGone } from '../sessions/client-session.ts';
import { ForeignDeadline } from '../sessions/foreign-deadline.ts';
import { deadlineIn, type CallDeadline } from '../time/call-deadline.ts';
import { type StopSignal, WaitEnd } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import type { Kind } from './entry.ts';
import { Hold } from './hold.ts';
import { errorOf, sessionLost } from './lock-errors.ts';
import { queuedToken } from './lock-reads.ts';
import type { LockRequest } from './lock-values.ts';
import { pauseIfHeldBack, untilHeld } from './lock-waiting.ts';
import { Caller, type EntryDriver } from './locks.ts';

type LockCommand = Extract<RegistryCommand, { type: 'lock' }>;

export function lockCommand(name: ByteString, request: LockRequest, level = 0): LockCommand {
  const { options, metadata, terms } = request;
  const reportsDelay = supports(level, 'entryDelays');
  return { type: 'lock', name, wait: options.try !== true, metadata, terms, reportsDelay };
}

/** Returns the deadline for a request that a lock call sends now. */
export function deadlineOf(
  calls: RegistryCalls,
  request: LockRequest,
  end?: StopSignal,
): CallDeadline {
  const { deadline, timeoutMs, options } = request;
  return deadline?.part(1, end) ?? deadlineIn(calls, timeoutMs, options.signal, end);
}

/** One call, until it holds the lock or has left the queue. */
export class Attempt {
  readonly #entry: EntryDriver;
  readonly #acting: ActingSession;
  readonly #calls: RegistryCalls;
  readonly #caller = new Caller();
  readonly #end = new WaitEnd();
  #inDoubt: Prepared | undefined = undefined;
  /** The token that another client has taken in this session. */
  #found: FencingToken | undefined = undefined;

  constructor(entry: EntryDriver, acting: ActingSession, signal: StopSignal | undefined) {
    const { locks, opened } = entry.home;
    this.#entry = entry;
    this.#acting = acting;
    this.#calls = locks.calls;
    const text = (): string => `waiting for lock '${textOf(entry.name)}' was aborted by its signal`;
    this.#end
      .onAbortOf(locks.closing.signal, registryClosed)
      .onAbortOf(opened?.ended, () => sessionLost(opened!.endError, textOf(entry.name)))
      .onAbortOf(signal, () => new HoldfastError('aborted', text()));
  }

  /** @param onQueued called if the lock is taken; returns a hint for `lock-timeout` */
  async lock(kind: Kind, request: LockRequest, onQueued: (end: WaitEnd) => string): Promise<Hold> {
    const [entry, calls, caller, end] = [this.#entry, this.#calls, this.#caller, this.#end];
    const { terms, first, waitMs = Infinity, waitedMs = 0 } = request;
    const { opened, id } = entry.home;
    const untilMs = request.deadline?.deadlineMs ?? calls.environment.now() + waitMs - waitedMs;
    caller.onLoss = (loss) => end.end(errorOf(loss, textOf(entry.name)));
    let endWait: (() => void) | undefined;
    try {
      end.throwIfEnded();
      if (!this.#call(kind)) await this.#released(deadlineOf(calls, request));
      end.throwIfEnded();
      if (terms.delayMs > 0 && opened !== undefined) opened.hasLockDelay = true;
      if (first instanceof HoldfastError) throw first;
      let applied = first;
      while (applied === undefined) {
        try {
          applied = await this.#join(request);
        } catch (error) {
          await pauseIfHeldBack(calls, error, untilMs, end);
        }
      }
      const { token, held } = resultOf(applied.result, 'lock');
      this.#feedResult(applied.result, terms.delayMs);
      if (!held) {
        // Only now, since `lock-timeout` promises that the cluster has reported the lock as taken.
        const hint = onQueued(end);
        const text = `lock '${textOf(entry.name)}' was not free within ${waitMs} ms`;
        const leftMs = request.waitMs && Math.max(0, untilMs - calls.environment.now());
        end.after(leftMs, calls.environment, () => new HoldfastError('lock-timeout', text + hint));
        if (!request.isSilent) endWait = beginLockWait(calls.environment);
        const granted = untilHeld(calls, entry.place(token), end);
        entry.revision = await entry.home.locks.busy.during(entry.name, granted);
      }
      if (opened === undefined && end.error === undefined) {
        const deadline = await ForeignDeadline.read(calls, id, deadlineOf(calls, request));
        if (entry.watch === undefined) entry.deadline = deadline;
      }
      end.throwIfEnded();
      if (!held || opened === undefined) entry.feed({ type: 'promoted', caller });
      end.throwIfEnded();
      return new Hold(entry, caller, kind, token, terms);
    } catch (error) {
      if (isGone(error) && end.error === undefined) this.#acting.gone();
      void this.#giveUp();
      // The entry may hold the lock until it is removed. `lock-timeout` only promises that removal.
      const isInDoubt = error instanceof HoldfastError && error.outcome === 'unknown';
      const reason = end.error ?? error;
      return addCaller(
        isInDoubt && end.error?.code !== 'lock-timeout' ? asUnknown(reason) : reason,
      );
    } finally {
      endWait?.();
      end.dispose();
    }
  }

  /** @param isTurn whether its caller names no session, and so would not unlock after a failure */
  async put(command: PutCommand, deadline: CallDeadline, isTurn: boolean): Promise<Applied> {
    const calls = this.#calls;
    try {
      if (!this.#call('put')) await this.#released(deadline);
      const applied = await calls.proposeAs(command, this.#acting, deadline, false, (attempt) => {
        if (attempt.isOrdered && attempt.sequence > 0) this.#inDoubt = attempt;
        else calls.settle(attempt);
      });
      this.#feedResult(resultOf(applied.result, 'key'));
      return applied;
    } catch (error) {
      const leave = (): void => void this.#entry.feed({ type: 'leave', caller: this.#caller });
      void this.#giveUp().then(isTurn ? leave : undefined);
      throw error;
    } finally {
      this.#end.dispose();
    }
  }

  /** Returns whether the request can be sent at once. */
  #call(kind: Kind): boolean {
    const { name, home } = this.#entry;
    // The cluster may still grant such a session a lock, but that hold would have no deadline.
    if (this.#calls.sessions.isGivenUp(home.id)) {
      const text = `session ${home.id} has ended, and cannot take lock '${textOf(name)}'`;
      throw new HoldfastError('session-expired', `${text}: take it in a new session`);
    }
    return this.#entry.feed({ type: 'call', caller: this.#caller, kind });
  }

  /** Waits for an earlier release of the entry. */
  #released(deadline: CallDeadline): Promise<void> {
    const late = new WaitEnd();
    deadline.limit(late, () => {
      const release = `this client's release of lock '${textOf(this.#entry.name)}'`;
      const within = `within ${Math.ceil(deadline.timeoutMs)} ms`;
      const text = `the cluster has not confirmed ${release} ${within}`;
      return new HoldfastError('timeout', `${text}: see \`holdfast status\`, and try again`);
    });
    const due = new Promise<void>((resolve) => (this.#caller.onDue = resolve));
    return late.race(this.#end.race(due)).finally(() => late.dispose());
  }

  #join(request: LockRequest): Promise<Applied> {
    const calls = this.#calls;
    const { name, home } = this.#entry;
    const command = lockCommand(name, request, calls.link.level);
    const deadline = deadlineOf(calls, request, this.#end.signal);
    const propose = (): Promise<Applied> =>
      calls.proposeAs(command, this.#acting, deadline, false, (one) => (this.#inDoubt = one));
    if (home.opened !== undefined) return propose();
    return calls.after(queuedToken(calls, name, home.id, deadline), (token) => {
      const { grant } = this.#entry.state;
      if (grant?.token !== token || grant?.isBorrowed) this.#found = token;
      return propose();
    });
  }

  #feedResult(result: CommandResult | undefined, askedDelayMs = 0): void {
    const [entry, caller] = [this.#entry, this.#caller];
    const { opened } = entry.home;
    entry.level = this.#calls.link.level ?? entry.level;
    if (result?.type === 'lock') {
      const { token, revision, delayMs = askedDelayMs } = result;
      if (delayMs > 0 && opened !== undefined) opened.hasLockDelay = true;
      entry.revision = revision;
      // In a session of another client, a hold begins only once its deadline is known.
      const held = result.held && opened !== undefined;
      entry.feed({
        type: 'result',
        caller,
        token,
        held,
        delayMs,
        isBorrowed: token === this.#found,
      });
    } else if (result?.type === 'key' && result.view.lock !== undefined) {
      const { token } = result.view.lock;
      entry.feed({ type: 'result', caller, token, held: true, delayMs: 0, isBorrowed: !opened });
    } else {
      entry.feed({ type: 'leave', caller });
    }
  }

  async #giveUp(): Promise<void> {
    const attempt = this.#inDoubt;
    // A second attempt could not distinguish a later entry of the other client from its own.
    if (attempt === undefined || this.#found !== undefined) return this.#feedResult(undefined);
    const { cleanup } = this.#entry.home.locks;
    this.#entry.feed({ type: 'doubt', caller: this.#caller });
    cleanup.work.begin();
    const { command } = attempt;
    this.#feedResult(
      await cleanup.resultOf(attempt),
      command.type === 'lock' ? command.terms.delayMs : 0,
    );
    cleanup.work.end();
  }
}
