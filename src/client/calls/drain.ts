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

/** A call of `lock` or `withLock` that does not have its lock yet. */
export interface WaitingCall {
  readonly calledAtMs: number;
}

export interface Drain {
  /** The option `drainTimeout`, and its end. */
  readonly forMs: number;
  readonly untilMs: number;
  /** Queued calls are awaited until this time. */
  readonly queuesMs: number;
  /** When the latest function has had its time. All get that, since one may be its caller. */
  readonly endMs: number;
  /** The later steps of the stop need the time after this. */
  readonly limitMs: number;
  /** After this, only nested functions begin. It is infinite until the close. */
  readonly lastStartMs: number;
}

export function drainFrom(nowMs: number, forMs: number, atMostMs: number): Drain {
  return {
    forMs,
    untilMs: nowMs + forMs,
    queuesMs: nowMs + forMs - Math.min(STOP_STEP_MS.lateFunction, forMs / 2),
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
  return { ...drain, lastStartMs: Math.max(nowMs, drain.queuesMs) };
}

export function withoutStarts(drain: Drain): Drain {
  return { ...drain, lastStartMs: -Infinity };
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
  // A call that had waited longer than `drainTimeout` at the signal is a standby.
  const standbyMs = drain.untilMs - 2 * drain.forMs;
  const hasCall = Array.from(waiting).some(({ calledAtMs }) => calledAtMs > standbyMs);
  return hasCall ? drain.queuesMs : -Infinity;
}

function endOf({ untilMs, forMs, limitMs }: Drain, { begunAtMs }: Begun): number {
  return Math.max(untilMs, Math.min(begunAtMs + forMs, limitMs));
}
