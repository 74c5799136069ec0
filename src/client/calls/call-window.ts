/** The rule that admits a client's calls; see docs/internals/decisions/overload.md. */
import { MIB } from '../../base/index.ts';
import { AbortAges } from './abort-ages.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { ClientEnvironment } from '../time/environment.ts';

/** The bounds of the number of calls in flight. A window begins with the upper one. */
export interface WindowSizes {
  readonly min: number;
  readonly max: number;
  /** Set if the program's functions decide the rate. It counts only once a call has been late. */
  readonly isErratic?: boolean;
}

export const REQUEST_WINDOW: WindowSizes = { min: 32, max: 4_096 };
/** With 1,024 locks in flight, their tickets would get too old, and each would take two trips. */
export const SESSION_WINDOW: WindowSizes = { min: 32, max: 512 };

/**
 * Half of the default of `maxWindowBytes`. A put's cached result has its value, and the registry
 * rejects writes beyond that limit only after it has logged them.
 */
const MAX_BYTES = 8 * MIB;

/**
 * A window holds the calls that are served in this share of their timeout, plus the time of a
 * response without a queue. A smaller window would not shorten that time, but lower the rate.
 */
const QUEUE_SHARE = 0.15;
/** The share while a worker waits for responses: with 0.02, a flood of jobs fills its queue. */
const SHORT_QUEUE_SHARE = 0.005;
const MAX_IN_FLIGHT_SHARE = 0.65;
/** A longer timeout gets no larger window, since that would delay the calls of others. */
const USUAL_TIMEOUT_MS = 5_000;
/** With less time, a flood can fail before its rate is known. With more, that is an outage. */
const SHORT_TIMEOUT_MS = 2_500;
/** How many iterations of a busy process's event loop a response takes. */
const FLIGHT_ITERATIONS = 6;
/** A rate is measured over at least this time, and this many calls. */
const PERIOD_MS = 500;
const PERIOD_CALLS = 16;
/** An expected time is multiplied by this, since the rate varies. */
const MARGIN = 1.25;
/** A call that has waited needs this share of its wait as a reserve, for a pause of the node. */
const RESERVE_SHARE = 0.1;
const MAX_RESERVE_MS = 500;
/** The share of its time that a new call may wait once the window sheds calls. */
const SHEDDING_SHARE = 0.1;
/** The most calls that wait then. The garbage of 50,000 took a seventh of the rate of puts. */
const SHEDDING_CALLS = 2_048;
/** The weight of one response in the average time in flight, as in TCP. */
const FLIGHT_GAIN = 1 / 8;

interface Rate {
  readonly perMs: number;
  /** Whether calls had to wait. Otherwise the rate shows the demand, and not the capacity. */
  readonly isCapacity: boolean;
}

interface Period {
  readonly sinceMs: number;
  /** Responses come in waves, so a period lasts at least until those in flight have come. */
  readonly calls: number;
  served: number;
  peak: number;
  hasTimeouts: boolean;
  queueShare: number;
}

function newPeriod(sinceMs: number, calls: number): Period {
  return { sinceMs, calls, served: 0, peak: 0, hasTimeouts: false, queueShare: QUEUE_SHARE };
}

/** The limit of an internal call must not size the window of the program's calls. */
function timeoutOf({ kind, timeoutMs }: CallDeadline): number {
  return kind === 'internal' ? USUAL_TIMEOUT_MS : timeoutMs;
}

const UNKNOWN: Rate = { perMs: Infinity, isCapacity: false };

export class CallWindow {
  /** The size that suits the rate. */
  #size: number;
  /** The size that suits the lengths of the calls in flight. */
  #sizeByBytes = Infinity;
  readonly #environment: ClientEnvironment;
  #sizes: WindowSizes;
  /** Undefined while few calls are in progress. */
  #period: Period | undefined = undefined;
  /** How long a response took when few calls were in flight. */
  #unqueuedMs = 0;
  /** How long the latest responses took. Unlike the rate, this shows the queue of other clients. */
  #flightMs = 0;
  readonly #aborts = new AbortAges();
  #lastRate = UNKNOWN;
  /** The better of the last two rates, since one pause predicts nothing. */
  #capacityPerMs = Infinity;
  /** Calls with a timeout below this are shed, since one of them could not be served. */
  #shedsBelowMs = 0;
  /** The number of new calls that were shed. */
  #shed = 0;
  /** When a call last failed in an overload; undefined if none has. */
  #failedAtMs: number | undefined = undefined;

  constructor(environment: ClientEnvironment, sizes: WindowSizes) {
    this.#environment = environment;
    this.#sizes = sizes;
    this.#size = sizes.max;
  }

  get size(): number {
    return Math.min(this.#size, this.#sizeByBytes);
  }

  /** Whether calls have had to wait for a second or more, or for too long. */
  get isSaturated(): boolean {
    return this.#capacityPerMs < Infinity;
  }

  /** Whether `mayWait` may reject a call. */
  get isSelective(): boolean {
    return this.isSaturated || this.#shedsBelowMs > 0;
  }

  /** Whether calls fail in numbers: sent ones time out, or a whole window of new ones was shed. */
  get isFailing(): boolean {
    return this.#period?.hasTimeouts === true || this.#shed > this.#sizes.max;
  }

  /** Gives the window a fixed size. */
  resize(size: number): void {
    if (size === this.#size) return;
    this.#sizes = { ...this.#sizes, min: size, max: size };
    this.#size = size;
  }

  /** Records what is in flight. The window is full once that has `MAX_BYTES`. */
  carries(calls: number, bytes: number): void {
    this.#sizeByBytes = bytes === 0 ? Infinity : Math.ceil((calls * MAX_BYTES) / bytes);
  }

  /** Call it when a call enters an empty window. */
  resume(): void {
    if (this.#failedAtMs !== undefined) this.#rest();
  }

  /** Records the end of a call that says nothing about the rate. */
  dropped(load: number, deadline?: CallDeadline): void {
    if (load === 0) this.#rest();
    else if (deadline && this.#period) this.#aborts.note(deadline, this.#environment.now());
  }

  /** In an overload, makes the next window small, so that the node responds sooner. */
  shorten(): void {
    if (this.#period && this.isSaturated) this.#period.queueShare = SHORT_QUEUE_SHARE;
  }

  /** Returns when a call must have ended, by its timeout or, as far as is known, by its signal. */
  endOf(deadline: CallDeadline): number {
    // The signals of other callers say nothing about that of a batch.
    const earlyMs = this.#aborts.isInBatch(deadline) ? 0 : this.#aborts.earlyMs(deadline);
    return deadline.deadlineMs - earlyMs;
  }

  /** Records the end of a sent call. `load` counts the calls that remain, in flight or waiting. */
  ended(load: number, deadline: CallDeadline, sentAtMs: number | undefined): void {
    const { min } = this.#sizes;
    if (this.#period === undefined && load < min) return;
    if (load === 0) return this.#rest();
    const nowMs = this.#environment.now();
    const { deadlineMs, kind } = deadline;
    // An internal call is timed only if it has waited for its turn.
    const beganAtMs = sentAtMs ?? (kind === 'internal' ? NaN : deadlineMs - deadline.timeoutMs);
    const isLate = this.#aborts.note(deadline, nowMs, true) || nowMs >= deadlineMs;
    const isTimed = !isLate && beganAtMs <= nowMs;
    const tookMs = isTimed ? nowMs - beganAtMs : 0;
    if (this.#period === undefined) this.#unqueuedMs = this.#flightMs = tookMs;
    if (isTimed) this.#flightMs += FLIGHT_GAIN * (tookMs - this.#flightMs);
    const period = (this.#period ??= newPeriod(nowMs, load));
    period.peak = Math.max(period.peak, load);
    if (isLate) return this.#noteLate(period, load, deadline, nowMs);
    const calls = Math.max(PERIOD_CALLS, Math.min(period.calls, this.size));
    if (++period.served < calls || nowMs - period.sinceMs < PERIOD_MS) return;
    if (period.peak < min) return this.#reset();
    const perMs = period.served / (nowMs - period.sinceMs);
    if (this.#isNodeSlow(period, tookMs)) this.#unqueuedMs = tookMs;
    const rate = { perMs, isCapacity: period.peak >= this.size };
    this.#adjustTo(rate, timeoutOf(deadline) - this.#aborts.earlyMs(deadline), deadline.addedMs);
    this.#period = newPeriod(nowMs, load);
  }

  /**
   * Whether a new call may queue behind `load` others. The time that a busy process adds is for
   * the response. A flood makes its own process busy, and must not get a longer queue that way.
   */
  mayWait(load: number, deadline: CallDeadline): boolean {
    const { addedMs } = deadline;
    const nowMs = this.#environment.now();
    const timeoutMs = Math.min(this.endOf(deadline), deadline.deadlineMs - addedMs) - nowMs;
    const waitMs = (load - this.size) / this.#capacityPerMs;
    const isOverload = this.isSaturated || timeoutMs < SHORT_TIMEOUT_MS;
    const isLong = waitMs > SHEDDING_SHARE * timeoutMs || load - this.size > SHEDDING_CALLS;
    if (timeoutMs < this.#shedsBelowMs && isOverload && isLong) {
      this.#shed++;
      this.#failedAtMs = nowMs;
      return false;
    }
    if (this.#sizes.isErratic === true) return true;
    return this.#fits(Math.max(waitMs, this.neededMs(load) - addedMs), timeoutMs, timeoutMs);
  }

  /** Whether a call that has waited can still finish, behind those in flight. */
  mayStart(inFlight: number, sinceMs: number, deadlineMs: number): boolean {
    const nowMs = this.#environment.now();
    // Once calls fail in numbers anyway, it is better to serve those that have half of their time.
    const reserveMs = this.isFailing
      ? Math.min(nowMs - sinceMs, USUAL_TIMEOUT_MS / 2)
      : Math.min(RESERVE_SHARE * (nowMs - sinceMs), MAX_RESERVE_MS);
    const timeoutMs = deadlineMs - sinceMs;
    const maxMs =
      this.#sizes.isErratic === true
        ? Math.min(RESERVE_SHARE * timeoutMs, MAX_RESERVE_MS)
        : Infinity;
    // Before an overload is certain, slow responses may come from a single pause.
    const maxFlightMs = this.isSaturated ? Infinity : MAX_RESERVE_MS - reserveMs;
    const flightMs = Math.min(MARGIN * this.#flightMs, maxFlightMs);
    const neededMs = Math.min(Math.max(this.neededMs(inFlight), flightMs), maxMs);
    return this.#fits(neededMs + reserveMs, deadlineMs - nowMs, timeoutMs);
  }

  /** The time that a call needs behind so many others; 0 while the capacity is unknown. */
  neededMs(ahead: number): number {
    return (MARGIN * (ahead + 1)) / this.#capacityPerMs;
  }

  #noteLate(period: Period, load: number, deadline: CallDeadline, nowMs: number): void {
    const { min, max } = this.#sizes;
    // No call takes its place, since the node may still have to apply it.
    this.#size = Math.max(min, Math.min(this.size - 1, load));
    period.hasTimeouts = true;
    const timeoutMs = timeoutOf(deadline);
    const earlyMs = this.#aborts.earlyMs(deadline);
    const wasCancelled = earlyMs === 0 && nowMs < deadline.deadlineMs;
    if (wasCancelled) return;
    const isShortFlood = period.peak + 1 >= max && timeoutMs - earlyMs < SHORT_TIMEOUT_MS;
    if (isShortFlood) this.#shedBelow(timeoutMs - earlyMs);
    if (isShortFlood || this.isSaturated) this.#failedAtMs = nowMs;
  }

  /** Whether the time of a response cannot come from this client's own calls. */
  #isNodeSlow({ calls, hasTimeouts }: Period, tookMs: number): boolean {
    if (hasTimeouts) return false;
    const hasSlowed = tookMs > this.#unqueuedMs + QUEUE_SHARE * USUAL_TIMEOUT_MS;
    return this.#size === this.#sizes.min || (hasSlowed && calls < this.size / 2);
  }

  #fits(neededMs: number, leftMs: number, timeoutMs: number): boolean {
    if (neededMs < leftMs) return true;
    // The overload is now certain. In a process that it fills, a second rate may take seconds.
    if (!this.isSaturated && this.#lastRate.isCapacity) this.#capacityPerMs = this.#lastRate.perMs;
    this.#shedBelow(timeoutMs);
    return false;
  }

  #shedBelow(timeoutMs: number): void {
    this.#shedsBelowMs = Math.max(this.#shedsBelowMs, MARGIN * timeoutMs);
  }

  #adjustTo(rate: Rate, timeoutMs: number, addedMs = 0): void {
    const { min, max } = this.#sizes;
    const perMs = Math.max(rate.perMs, this.#lastRate.perMs);
    const limitMs = Math.min(timeoutMs, USUAL_TIMEOUT_MS);
    const busyMs = FLIGHT_ITERATIONS * (this.#environment.iterationMs?.() ?? 0);
    const queueShare = this.#period?.queueShare ?? QUEUE_SHARE;
    const wantedMs = Math.max(this.#unqueuedMs, busyMs) + queueShare * limitMs;
    const grownMs = Math.min(timeoutMs, limitMs + addedMs);
    const inFlightMs = Math.min(wantedMs, MAX_IN_FLIGHT_SHARE * grownMs);
    this.#size = Math.max(min, Math.min(max, Math.floor(rate.perMs * inFlightMs)));
    this.#capacityPerMs = rate.isCapacity && this.#lastRate.isCapacity ? perMs : Infinity;
    if (!rate.isCapacity) this.#shedsBelowMs = this.#shed = 0;
    this.#lastRate = rate;
  }

  /**
   * An empty window forgets its load, unless calls have just failed. A long iteration can end a
   * whole queue at once, and the flood would then have to be learned again.
   */
  #rest(): void {
    if (this.#failedAtMs !== undefined) {
      const keptMs = PERIOD_MS + (this.#environment.iterationMs?.() ?? 0);
      if (this.#environment.now() - this.#failedAtMs < keptMs) return;
    }
    this.#reset();
  }

  #reset(): void {
    this.#adjustTo(UNKNOWN, Infinity);
    this.#period = this.#failedAtMs = undefined;
    this.#aborts.reset();
  }
}
