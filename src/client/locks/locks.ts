/** The driver: it keeps the state of each queue entry, feeds it events, and runs the effects. */
import { supports } from '../../base/index.ts';
import type { ByteString, FencingToken, QueueEntryRef } from '../../registry/schema/index.ts';
import { onAbort } from '../../system/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { LockRef } from '../api/keys.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { ClientSession } from '../sessions/client-session.ts';
import type { ForeignDeadline } from '../sessions/foreign-deadline.ts';
import { pause, sharedController } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import { BusyLocks } from './busy-locks.ts';
import { Cleanup } from './cleanup.ts';
import { EMPTY, type Entry, isFenced, isHeld, type Loss, watched } from './entry.ts';
import { isOver, unwatchable } from './lock-errors.ts';
import { LossWatch, LossWatches } from './loss-watch.ts';
import { TransientMap } from '../calls/transient-map.ts';
import { sessionEnd } from './session-end.ts';
import { type Event, step } from './transitions.ts';
import { Turns } from './turns.ts';

/** The most lost locks that stay fenced although their callers never end their holds. */
const MAX_LOST = 65_536;
/** The least number of new entries between two sweeps. */
const SWEEP_STEP = 64;

/** Receives the effects for one call. It is a class for the same reason as `Alarm`. */
export class Caller {
  onDue?: (() => void) | undefined;
  onLoss?: ((loss: Loss) => void) | undefined;
  /** Called at `unlock`, also of a lost hold. */
  onEnd?: (() => void) | undefined;
  /** Called at `unlock`, and already at the loss of the hold. */
  onOver?: (() => void) | undefined;
  /** Set only for a call of `lock`, whose hold `unlock(name)` may end. */
  handle?: LockRef | undefined;
  /** Counts the functions of `withLock` and the holds of `lock` from 1, as they begin. */
  number?: number;
}

/** The queue entries of one client. */
export class Locks {
  readonly calls: RegistryCalls;
  readonly busy: BusyLocks;
  readonly cleanup: Cleanup;
  readonly watches: LossWatches;
  readonly turns: Turns = new Turns(this);
  readonly sessions: Map<number, SessionLocks> = new Map();
  /** The registry's own session, after those former ones that still have fences. */
  readonly own: Set<SessionLocks> = new Set();
  /** Aborts the waits. */
  readonly closing: AbortController = sharedController();
  #untilSweep = SWEEP_STEP;

  constructor(calls: RegistryCalls) {
    this.calls = calls;
    this.busy = new BusyLocks(calls.environment);
    this.cleanup = new Cleanup(calls);
    this.watches = new LossWatches(calls);
  }

  /** Returns the entry, which must get an event at once: it is dropped when it has no users. */
  entry(name: ByteString, acting: ActingSession): EntryDriver {
    const known = this.sessions.get(acting.session)?.entries.get(name);
    if (known !== undefined) return known;
    if (--this.#untilSweep === 0) this.#sweep();
    return new EntryDriver(
      this.sessions.get(acting.session) ?? new SessionLocks(this, acting),
      name,
    );
  }

  all(): EntryDriver[] {
    const all: EntryDriver[] = [];
    for (const { entries } of this.sessions.values()) for (const one of entries) all.push(one);
    return all;
  }

  /**
   * Frees the fences of lost locks that their callers never unlocked: those of sessions in which
   * the cluster rejects every write, and the oldest beyond `MAX_LOST`.
   */
  #sweep(): void {
    const all = this.all();
    const lost: EntryDriver[] = [];
    this.#untilSweep = Math.max(SWEEP_STEP, all.length, this.sessions.size);
    for (const entry of all) {
      const { state, home } = entry;
      if (state.life === 'lost') {
        if (this.own.has(home) || this.calls.sessions.isGivenUp(home.id)) lost.push(entry);
        else entry.feed({ type: 'forget' });
      } else if (state.grant?.phase === 'gone') lost.push(entry);
    }
    for (const entry of lost.slice(0, -MAX_LOST)) entry.feed({ type: 'forget' });
  }
}

/** The queue entries of one session. */
export class SessionLocks {
  readonly locks: Locks;
  readonly id: QueueEntryRef['session'];
  /** Undefined for a session of another client. */
  readonly opened: ClientSession | undefined;
  readonly entries: TransientMap<ByteString, EntryDriver> = new TransientMap();
  /** The lock for which the session was opened, from its grant on. */
  purpose: { readonly name: ByteString; wasLost: boolean } | undefined = undefined;
  /** What the end of the session means for its entries. */
  endsAs: 'lost' | 'closed' = 'lost';

  constructor(locks: Locks, acting: ActingSession) {
    this.locks = locks;
    this.id = acting.session;
    this.opened = acting instanceof ClientSession ? acting : undefined;
    locks.sessions.set(this.id, this);
    if (this.opened?.isOwn === true) locks.own.add(this);
    onAbort(this.opened?.ended, () => {
      for (const entry of Array.from(this.entries)) entry.check();
      this.dropIfUnused();
    });
  }

  dropIfUnused(): void {
    const { sessions, own, calls } = this.locks;
    if (this.entries.size > 0 || calls.sessions.find(this.id) !== undefined) return;
    if (sessions.get(this.id) === this) sessions.delete(this.id);
    own.delete(this);
  }

  /** Ends a session that was opened for a lock, once its last user has gone. */
  endIfUnused(): void {
    if (this.purpose === undefined || this.opened!.isClosing) return;
    const { name } = this.purpose;
    const end = sessionEnd(this.entries, this.purpose);
    if (end === 'keep') return;
    this.purpose = undefined;
    if (end === 'close') return void this.close().catch(() => undefined);
    // The hold of a put does not keep the session's own lock until the expiry.
    const own = this.entries.get(name);
    if (own !== undefined && isHeld(own.state)) own.feed({ type: 'forget' });
    this.locks.calls.sessions.leaveToCluster(this.id);
  }

  /** The session is over for this client even if this fails, so the close is then retried. */
  async close(options?: CallOptions, ifHeld?: QueueEntryRef, then?: () => void): Promise<void> {
    const { cleanup } = this.locks;
    const session = this.opened!;
    try {
      await cleanup.work.add(ifHeld ? session.closeIfHeld(ifHeld) : session.close(options));
      then?.();
    } catch (error) {
      void cleanup.untilExpired(this.id, session.ttlMs, () => session.close()).then(then);
      throw error;
    }
  }
}

export class EntryDriver {
  readonly home: SessionLocks;
  readonly name: ByteString;
  state: Entry = EMPTY;
  /** The latest revision at which the lock was granted. */
  revision = 0;
  /** Set in a session of another client. */
  deadline: ForeignDeadline | undefined = undefined;
  watch: LossWatch | undefined = undefined;
  /** The cluster's level at the last result. A link without a connection knows none. */
  level = 0;

  constructor(home: SessionLocks, name: ByteString) {
    this.home = home;
    this.name = name;
    home.entries.set(name, this);
  }

  place(token: FencingToken): QueueEntryRef {
    return { name: this.name, session: this.home.id, token };
  }

  /** Returns whether the event's caller must now send its request or its release. */
  feed(event: Event): boolean {
    const { entry, effects } = step(this.state, event);
    const { home, name } = this;
    this.state = entry;
    if (entry.users.length === 0 && home.entries.get(name) === this) {
      home.entries.delete(name);
      home.dropIfUnused();
    }
    let isDue = false;
    for (const { type, user } of effects) {
      const caller = user.caller as Caller;
      if (type === 'abort') caller.onLoss?.(user.loss ?? 'released');
      else if (type === 'startTimer') void this.#waitOutLoss(caller);
      else if (user.kind === 'cleanup') void this.#cleanUp(caller, user.token);
      else if ('caller' in event && caller === event.caller) isDue = true;
      else caller.onDue?.();
    }
    const token = watched(this.state);
    if (token !== this.watch?.place.token) this.#watch(token);
    if (home.purpose !== undefined && event.type !== 'over') home.endIfUnused();
    if (home.opened?.isOwn === true) home.locks.turns.passOn(name);
    return isDue;
  }

  /** Reports the loss if the session's deadline has passed, even before its timer fires. */
  check(): void {
    const { opened, endsAs } = this.home;
    this.deadline?.check();
    const reason = opened?.endError;
    if (reason && this.state.life !== endsAs) this.feed({ type: 'over', life: endsAs, reason });
  }

  /** Whether a write can carry this entry's fence to the cluster. */
  get isChecked(): boolean {
    return supports(Math.max(this.level, this.home.locks.calls.link.level ?? 0), 'fences');
  }

  /** After the last holder, removes what a recovery has kept of the entry. */
  giveBack(token: FencingToken): void {
    const holders = this.state.users.filter((one) => isFenced(one) && one.token === token);
    if (holders.every(({ kind }) => kind === 'put')) {
      this.home.locks.cleanup.giveBack(this.place(token));
    }
  }

  async #cleanUp(caller: Caller, token: FencingToken): Promise<void> {
    const { cleanup } = this.home.locks;
    await cleanup.release(this.place(token));
    cleanup.giveBack(this.place(token));
    this.feed({ type: 'gone', caller, token, reason: 'released' });
  }

  /** Keeps a lock whose loss the cluster does not know of, for as long as an expiry would. */
  async #waitOutLoss(caller: Caller): Promise<void> {
    const { opened, locks } = this.home;
    const { environment, settings } = locks.calls;
    const ttlMs = opened?.ttlMs ?? this.deadline?.leftMs ?? settings.sessionTtlMs;
    if (opened !== undefined) opened.lostLocks++;
    await pause(ttlMs + this.state.grant!.delayMs, environment, locks.cleanup.closed.signal);
    if (opened !== undefined) opened.lostLocks--;
    this.feed({ type: 'leave', caller });
  }

  #watch(token: FencingToken | undefined): void {
    this.watch?.end();
    this.watch = undefined;
    if (token === undefined) return;
    const lost = (error: unknown): void => {
      const reason = unwatchable(error, textOf(this.name));
      if (reason.code === 'closed') this.feed({ type: 'over', life: 'closing', reason });
      else if (isOver(reason) && !this.deadline?.hasPassed)
        this.feed({ type: 'gone', token, reason });
      else this.feed({ type: 'distrust', caller: {}, token, reason });
    };
    this.watch = new LossWatch(this.home.locks.watches, this.place(token), this.revision, lost);
    void this.deadline?.follow(this.watch);
  }
}
