/**
 * Decides which functions may begin during a shutdown, and how long the client's close waits.
 * docs/internals/decisions/shutdown.md has the reasons.
 */
import { STOP_STEP_MS } from '../../base/index.ts';

/** A function that runs. */
export interface Begun {
  readonly begunAtMs: number;
  /** Whether each call of `withLock` in it is known to be nested. */
  readonly tracksCalls: boolean;
}

/** A call of `withLock` whose function has not begun. */
export interface WaitingCall {
  readonly calledAtMs: number;
}

export interface Drain {
  /** Calls that have waited since before this time are standbys, and are not awaited. */
  readonly standbyMs: number;
  /** The end of `drainTimeout`. */
  readonly untilMs: number;
  /** The least time that a function gets from its beginning. */
  readonly leastMs: number;
  /** When the latest function has had its time. All get that, since one may be its caller. */
  readonly endMs: number;
  /** The later steps of the stop need the time after this. */
  readonly limitMs: number;
  /** After this, only nested functions begin. It is infinite until the close. */
  readonly lastStartMs: number;
}

export function drainFrom(nowMs: number, forMs: number, atMostMs: number): Drain {
  return {
    standbyMs: nowMs - forMs,
    untilMs: nowMs + forMs,
    leastMs: Math.min(STOP_STEP_MS.lateFunction, forMs / 2),
    endMs: nowMs + forMs,
    limitMs: nowMs + atMostMs,
    lastStartMs: Infinity,
  };
}

export function withFunction(drain: Drain, begun: Begun): Drain {
  return { ...drain, endMs: endOf(drain, begun) };
}

/** The close follows requests, jobs and effects, which may take locks for as long as they run. */
export function closingAt(drain: Drain, nowMs: number): Drain {
  return { ...drain, lastStartMs: Math.max(nowMs, drain.untilMs - drain.leastMs) };
}

/** Whether the function of a call that is not known to be nested may begin. */
export function admits(
  drain: Drain,
  { calledAtMs }: WaitingCall,
  running: Iterable<Begun>,
  nowMs: number,
): boolean {
  if (nowMs <= drain.lastStartMs) return true;
  const mayBeCaller = (one: Begun): boolean =>
    !one.tracksCalls && one.begunAtMs <= Math.min(calledAtMs, drain.lastStartMs);
  return Array.from(running).some((one) => mayBeCaller(one) && nowMs < endOf(drain, one));
}

/** Returns until when the close waits for these calls. */
export function awaitedUntilMs(drain: Drain, waiting: Iterable<WaitingCall>): number {
  const hasCall = Array.from(waiting).some(({ calledAtMs }) => calledAtMs > drain.standbyMs);
  return hasCall ? drain.untilMs - drain.leastMs : -Infinity;
}

function endOf({ untilMs, leastMs, limitMs }: Drain, { begunAtMs }: Begun): number {
  return Math.max(untilMs, Math.min(begunAtMs + leastMs, limitMs));
}
