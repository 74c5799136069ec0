/** Keeps the writes of one client in order; see docs/internals/decisions/write-order.md. */
import { HoldfastError } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import { CallWindow, REQUEST_WINDOW } from './call-window.ts';
import { copyOf } from '../link/errors.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { Deadlines, type Expiring } from '../time/deadlines.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { abortError } from '../time/waiting.ts';
import type { ActingSession } from './acting-session.ts';
import { Rejections, type Outage } from './rejections.ts';
import { fillsMemory, rejectionForMemory } from './waiting-memory.ts';

/** Identifies a numbered write. */
export interface Numbered {
  readonly session: ActingSession;
  readonly sequence: number;
}

/** The methods of a write that the queue uses. */
export interface QueuedWrite {
  readonly deadline: CallDeadline;
  /** See `isEssential`. */
  readonly isEssential: boolean;
  /** The state machine that the write is a command of. */
  readonly machine: string | undefined;
  /** The write's number, if it has one and the registry checks its order. */
  readonly ordered: Numbered | undefined;
  /** The length of the attempt that `prepare` has encoded. */
  readonly bytes: number;
  /** Whether the registry rejects `abandoned` once it has executed this write. */
  supersedes(abandoned: Numbered): boolean;
  /** Encodes the next attempt. Returns false if the write has failed, or no number is free. */
  prepare(after: Numbered | undefined): boolean;
  send(): void;
  /** Ends a write that is not in flight. */
  giveUp(error: unknown): void;
}

/** With more time, a write can wait behind the longest queue that a leader keeps. */
const LITTLE_MS = 1_500;
const NONE: readonly Numbered[] = [];
const SEE_OUTCOME = ": it was not applied, unless this error's `outcome` is 'unknown'";

/** A position in the queue. One without a write is reserved for a later call. */
export class Place {
  readonly write: QueuedWrite | undefined;
  /** About how long the keys and values of its write are. */
  readonly valueBytes: number;
  previous: Place = this;
  next: Place = this;
  /** A `held` write cannot be sent yet. A `ready` one waits only for its turn. */
  state: 'held' | 'ready' | 'sent' | 'left' = 'held';
  /** The round in which the write was last sent. */
  round = -1;
  /** The length of that attempt. */
  bytes = 0;
  wasHeld = false;
  /** When the write was sent, if it had to wait. */
  sentAtMs: number | undefined = undefined;
  /**
   * Earlier writes that ended with an unknown outcome, and must not take effect after this one: the
   * last of each session, oldest first.
   */
  abandoned: readonly Numbered[] = NONE;
  /** Set while a `ready` write waits for its turn. */
  wait: Wait | undefined = undefined;

  constructor(write?: QueuedWrite, valueBytes = 0) {
    this.write = write;
    this.valueBytes = valueBytes;
  }
}

/** The wait of a `ready` write. It is one object and no closures, since a flood has many. */
class Wait implements Expiring {
  readonly deadlineMs: number;
  slot = -1;
  /** Since when the write has waited for the window; undefined if it waits for something else. */
  sinceMs: number | undefined = undefined;
  /** How many writes of the queue had succeeded when the wait began. */
  readonly successes: number;
  ignoreAbort: (() => void) | undefined = undefined;
  readonly #place: Place;
  readonly #onDue: (place: Place) => void;

  constructor(place: Place, successes: number, onDue: (place: Place) => void) {
    this.deadlineMs = place.write!.deadline.deadlineMs;
    this.successes = successes;
    this.#place = place;
    this.#onDue = onDue;
  }

  expire(): void {
    this.#onDue(this.#place);
  }
}

/** Sends a no-op under the number of an abandoned write, which then can no longer take effect. */
type SendTombstone = (abandoned: Numbered) => Promise<void>;

/**
 * The unfinished writes of a client, in the order of their calls. They are sent without waiting for
 * results, and each names the one before it. When one of them comes back, a new round begins: from
 * the front of the queue, each write either finishes or comes back and is sent again.
 */
export class WriteQueue {
  readonly #environment: ClientEnvironment;
  readonly #sendTombstone: SendTombstone;
  readonly #deadlines: Deadlines<Wait>;
  readonly #window: CallWindow;
  readonly #rejections: Rejections;
  #length = 0;
  #valueBytes = 0;
  #successes = 0;
  /** Closes the ring of places: `next` is the first one, and `previous` the last. */
  readonly #end = new Place();
  /** New writes are inserted before this place. */
  #entrance = this.#end;
  /** The first place that was not sent in this round. */
  #cursor = this.#end;
  #round = 0;
  /** The last ordered write before the cursor. */
  #predecessor: Place | undefined = undefined;
  /** The number of places before the cursor. */
  #inFlight = 0;
  #bytesInFlight = 0;
  /** Limits `#inFlight` once a write has come back twice, and grows with each finished write. */
  #maxInFlight = Infinity;
  #isAdvancing = false;
  /** The abandoned writes whose tombstones have a result. */
  readonly #decided = new WeakSet<Numbered>();
  #isCancelling = false;

  constructor(environment: ClientEnvironment, sendTombstone: SendTombstone, outage: Outage) {
    this.#environment = environment;
    this.#sendTombstone = sendTombstone;
    this.#deadlines = new Deadlines(environment);
    this.#window = new CallWindow(environment, REQUEST_WINDOW);
    this.#rejections = new Rejections(environment, () => outage.rejection('timeout', 'write'));
  }

  /** Whether a new write would wait behind a backlog that has lasted, failed calls, or is huge. */
  get isOverloaded(): boolean {
    if (this.#entrance !== this.#end) return false;
    return (this.#length >= this.#window.size && this.#window.isSelective) || this.#fillsMemory;
  }

  get #fillsMemory(): boolean {
    return fillsMemory(this.#length, this.#valueBytes);
  }

  /** The time that a new write needs during an overload; 0 while the rate is unknown. */
  get backlogMs(): number {
    return this.#window.neededMs(this.#length);
  }

  /** The part of `backlogMs` before that write is sent. */
  get waitMs(): number {
    return this.#window.neededMs(Math.max(0, this.#length - this.#window.size) - 1);
  }

  /** See `CallWindow.shorten`. */
  shorten(): void {
    this.#window.shorten();
  }

  /** Rejects a new write if it could not finish in its time. */
  rejection(deadline: CallDeadline): Promise<never> | undefined {
    if (this.#fillsMemory) return rejectionForMemory(this.#environment);
    if (this.#length < this.#window.size) return undefined;
    return this.#window.mayWait(this.#length, deadline) ? undefined : this.#rejections.later();
  }

  /** Whether a write delays later ones, other than commands of its own state machine. */
  delaysOthers(place: Place): boolean {
    const { machine } = place.write!;
    for (let later = place.next; later !== this.#end; later = later.next) {
      if (machine === undefined || later.write?.machine !== machine) return true;
    }
    return false;
  }

  /** Whether an unfinished write has a number whose order the registry checks. */
  get hasOrdered(): boolean {
    return this.#lastOrdered(this.#end.previous) !== undefined;
  }

  get isEmpty(): boolean {
    return this.#end.next === this.#end;
  }

  /** Records a write that may still take effect, but must not after any later write. */
  abandon(write: Numbered): void {
    this.#entrance.abandoned = [...this.#entrance.abandoned, write];
  }

  /** Appends a place. It blocks those behind it until `release` or `leave` is called. */
  enter(place: Place): void {
    const next = this.#entrance;
    if (this.#length++ === 0) this.#window.resume();
    this.#valueBytes += place.valueBytes;
    place.next = next;
    place.previous = next.previous;
    next.previous.next = place;
    next.previous = place;
    place.abandoned = next.abandoned;
    next.abandoned = NONE;
    if (this.#cursor === next) this.#cursor = place;
  }

  /**
   * Calls `use` once `needed` has resolved. The writes that it makes before it returns are ordered
   * as if they were made now.
   */
  async reserve<T, R>(needed: Promise<T>, use: (value: T) => Promise<R>, bytes = 0): Promise<R> {
    const reserved = new Place(undefined, bytes);
    this.enter(reserved);
    let result: Promise<R>;
    try {
      const value = await needed;
      this.#entrance = reserved;
      result = use(value);
    } finally {
      this.#entrance = this.#end;
      this.leave(reserved, false);
    }
    return await result;
  }

  /** Sends a held write as soon as it is its turn. */
  release(place: Place): void {
    place.state = 'ready';
    this.advance();
    if (place.state === 'ready' && place.wait === undefined) this.#limitWait(place);
  }

  /** Takes back a write that the cluster did not execute, to send it again after `release`. */
  hold(place: Place): void {
    if (place.state !== 'sent') return;
    place.state = 'held';
    if (place.wasHeld) this.#maxInFlight = 1;
    place.wasHeld = true;
    if (place.round === this.#round) this.#newRound();
  }

  /**
   * Removes a finished write.
   * @param hasSucceeded proves that no earlier write can take effect any more
   * @param inDoubt the write's own number, if it may still take effect
   */
  leave(place: Place, hasSucceeded: boolean, inDoubt?: Numbered): void {
    const { previous, next } = place;
    this.#stopWaiting(place);
    this.#length--;
    this.#valueBytes -= place.valueBytes;
    const wasSent = place.state === 'sent';
    if (wasSent) this.#window.ended(this.#length, place.write!.deadline, place.sentAtMs);
    else this.#window.dropped(this.#length, place.write?.deadline);
    if (hasSucceeded) this.#successes++;
    place.state = 'left';
    previous.next = next;
    next.previous = previous;
    place.previous = place.next = place;
    if (place.round === this.#round) this.#addInFlight(-1, -place.bytes);
    if (this.#cursor === place) this.#cursor = next;
    if (this.#predecessor === place) {
      this.#predecessor = hasSucceeded ? undefined : this.#lastOrdered(previous);
    }
    if (!hasSucceeded && (inDoubt !== undefined || place.abandoned.length > 0)) {
      const all = [...place.abandoned, ...(inDoubt === undefined ? NONE : [inDoubt])];
      const open = all.filter((one) => !this.#decided.has(one));
      next.abandoned = lastOfEachSession([...open, ...next.abandoned]);
      if (next.round === this.#round) this.#newRound();
    }
    // A flood drops thousands of writes without a response, which show no capacity.
    if (this.isEmpty) this.#maxInFlight = Infinity;
    else if (wasSent && inDoubt === undefined) this.#maxInFlight++;
    this.advance();
  }

  /** Forgets the abandoned writes, because their sessions no longer exist. */
  forgetAbandoned(): void {
    let place = this.#end;
    do {
      place.abandoned = NONE;
      place = place.next;
    } while (place !== this.#end);
  }

  /** Sends the writes whose turn it is. */
  advance(): void {
    if (this.#isAdvancing || this.#cursor.state !== 'ready') return;
    this.#isAdvancing = true;
    try {
      while (this.#cursor.state === 'ready' && this.#inFlight < this.#maxInFlight) {
        if (this.#inFlight >= this.#window.size) return;
        const place = this.#cursor;
        this.#trySend(place, place.write!);
        if (this.#cursor === place && place.round !== this.#round) return;
      }
    } finally {
      this.#isAdvancing = false;
    }
  }

  #trySend(place: Place, write: QueuedWrite): void {
    const hasWaited = place.wait !== undefined || place.wasHeld;
    if (place.wait?.sinceMs !== undefined && write.isEssential) write.deadline.restart();
    if (hasWaited && this.#isLate(place, write.deadline)) return this.#timeOut(place);
    if (place.abandoned.length > 0 && this.#undecided(place).length > 0) {
      // A tombstone would make the registry reject the earlier writes of its session.
      if (place.previous === this.#end && !this.#isCancelling) void this.#cancel(place);
      return;
    }
    if (!write.prepare(this.#predecessor?.write!.ordered)) return;
    this.#stopWaiting(place);
    if (hasWaited) place.sentAtMs = this.#environment.now();
    place.state = 'sent';
    place.round = this.#round;
    place.bytes = write.bytes;
    this.#addInFlight(1, place.bytes);
    this.#cursor = place.next;
    write.send();
    // The link may have rejected the write at once.
    if (write.ordered !== undefined && place.round === this.#round) this.#predecessor = place;
  }

  #isLate({ wait, write }: Place, deadline: CallDeadline): boolean {
    // While writes keep coming back, as from an overloaded leader, all of them wait for their turn.
    const isSlowed = this.#maxInFlight < Infinity;
    const sinceMs =
      wait?.sinceMs ?? (isSlowed ? deadline.deadlineMs - deadline.timeoutMs : undefined);
    if (sinceMs === undefined || write!.isEssential) return !deadline.hasTimeLeft();
    if (isSlowed && this.#isOutdated(deadline)) return true;
    return !this.#window.mayStart(this.#inFlight, sinceMs, this.#window.endOf(deadline));
  }

  /**
   * Whether a write has little time left, and the newest has twice as much. An overloaded leader
   * rejects the former, so a client that always sent its oldest would starve.
   */
  #isOutdated(deadline: CallDeadline): boolean {
    const newest = this.#end.previous.write?.deadline;
    const leftMs = deadline.leftMs();
    if (leftMs >= LITTLE_MS || newest?.timeoutMs !== deadline.timeoutMs) return false;
    return newest.leftMs() > 2 * leftMs;
  }

  #timeOut(place: Place): void {
    const isSlowed = this.#maxInFlight < Infinity && !place.wasHeld;
    const isShed = isSlowed || place.wait?.sinceMs !== undefined;
    place.write!.giveUp(isShed ? this.#rejections.error() : notSentInTime(place));
  }

  /** Returns the abandoned writes that could still take effect after the write of a ready place. */
  #undecided({ abandoned, write }: Place): readonly Numbered[] {
    return abandoned.filter((one) => !this.#decided.has(one) && !write!.supersedes(one));
  }

  /**
   * Sends the tombstones for the first place, all at once. They outlast its write, which may have
   * too little time left for a round trip.
   */
  async #cancel(place: Place): Promise<void> {
    this.#isCancelling = true;
    let failure: unknown;
    const cancel = async (one: Numbered): Promise<void> => {
      try {
        await this.#sendTombstone(one);
        this.#decided.add(one);
      } catch (error) {
        failure = error instanceof HoldfastError ? copyOf(error, 'not-applied') : error;
      }
    };
    await Promise.all(this.#undecided(place).map(cancel));
    this.#isCancelling = false;
    const isTimeout = failure instanceof HoldfastError && failure.code === 'timeout';
    if (failure !== undefined && !isTimeout && place.state === 'ready')
      place.write!.giveUp(failure);
    this.advance();
  }

  /** Returns the last place up to `from` whose write is ordered. */
  #lastOrdered(from: Place): Place | undefined {
    for (let place = from; place !== this.#end; place = place.previous) {
      if (place.write?.ordered !== undefined) return place;
    }
    return undefined;
  }

  #newRound(): void {
    this.#round++;
    this.#cursor = this.#end.next;
    this.#predecessor = undefined;
    this.#addInFlight(-this.#inFlight, -this.#bytesInFlight);
  }

  #addInFlight(writes: number, bytes: number): void {
    this.#inFlight += writes;
    this.#bytesInFlight += bytes;
    this.#window.carries(this.#inFlight, this.#bytesInFlight);
  }

  /** Ends a write at its deadline or by its signal, unless it is sent first. */
  #limitWait(place: Place): void {
    const write = place.write!;
    const { signal } = write.deadline;
    if (signal?.aborted === true) return abort(write);
    const wait = (place.wait = new Wait(place, this.#successes, this.#onDue));
    const isBehindWindow = this.#length > this.#window.size && !place.wasHeld;
    if (isBehindWindow) wait.sinceMs = this.#environment.now();
    this.#deadlines.add(wait);
    if (signal !== undefined) wait.ignoreAbort = onAbort(signal, () => abort(write));
  }

  readonly #onDue = (place: Place): void => {
    const write = place.write!;
    const { sinceMs, successes } = place.wait!;
    // A release keeps its place for as long as the writes before it are being served.
    const stays = write.isEssential && this.#successes > successes;
    const goesOn =
      sinceMs === undefined ? write.deadline.hasTimeLeft() : stays && write.deadline.restart();
    if (!goesOn) return this.#timeOut(place);
    this.#stopWaiting(place);
    this.#limitWait(place);
  };

  #stopWaiting(place: Place): void {
    const { wait } = place;
    if (wait === undefined) return;
    place.wait = undefined;
    wait.ignoreAbort?.();
    this.#deadlines.delete(wait);
    if (this.#deadlines.size === 0) this.#deadlines.disarm();
  }
}

function abort(write: QueuedWrite): void {
  write.giveUp(abortError(write.deadline.signal!, 'the write', SEE_OUTCOME));
}

function lastOfEachSession(writes: readonly Numbered[]): readonly Numbered[] {
  const last = new Map<ActingSession, Numbered>();
  for (const write of writes) {
    const other = last.get(write.session);
    last.delete(write.session);
    last.set(write.session, other !== undefined && other.sequence > write.sequence ? other : write);
  }
  return [...last.values()];
}

/** A write that came back to the queue may have been applied by an earlier attempt. */
function notSentInTime({ wasHeld }: Place): HoldfastError {
  const why = 'it waited for earlier writes of this client or of its session, or for a new watch';
  const text = wasHeld
    ? `the write timed out while ${why}${SEE_OUTCOME}`
    : `the write timed out before it was sent: ${why}. It is safe to retry`;
  return new HoldfastError('timeout', `${text}. Send fewer writes at once, or raise \`timeout\``);
}
