/** When a call ends; see docs/internals/decisions/overload.md#the-time-of-a-call. */
import type { HoldfastError } from '../../base/index.ts';
import type { ClientEnvironment } from './environment.ts';
import type { StopSignal, WaitEnd } from './waiting.ts';

/** A call that met a deploy took up to 35 iterations of its busy process. */
const CALL_ITERATIONS = 48;
/** A patient call may wait for this many times its default timeout. */
const PATIENCE = 4;
/** Deadlines that differ by less than this count as one. */
const SAME_DEADLINE_MS = 10;

/**
 * Where a call's time comes from. Only a `default` one ever moves. A `given` one is the caller's
 * `timeout`. An `internal` one is the client's own limit, which says nothing about its callers.
 */
type Kind = 'default' | 'given' | 'internal';

/** When a call with the default timeout first had each signal. */
const SIGNALS_SINCE_MS = new WeakMap<StopSignal, number>();

class Deadline {
  readonly kind: Kind;
  /** Ends the call earlier. */
  readonly signal: StopSignal | undefined;
  /** When the call times out, in ms of the client's monotonic clock. */
  deadlineMs: number;
  /** The whole time of the call. */
  timeoutMs: number;
  /** The part of that time that a busy process has added. */
  addedMs = 0;
  /** Since when the caller's signal is known. Set only if that signal may stand for a `timeout`. */
  signalSinceMs: number | undefined = undefined;
  readonly #maxTimeoutMs: number;
  readonly #environment: ClientEnvironment;

  constructor(
    environment: ClientEnvironment,
    kind: Kind,
    timeoutMs: number,
    maxTimeoutMs: number,
    signal: StopSignal | undefined,
  ) {
    this.kind = kind;
    this.signal = signal;
    this.deadlineMs = environment.now() + timeoutMs;
    this.timeoutMs = timeoutMs;
    this.#maxTimeoutMs = maxTimeoutMs;
    this.#environment = environment;
  }

  /** Returns the remaining time, but at least 1 ms. */
  leftMs(): number {
    return Math.max(1, this.deadlineMs - this.#environment.now());
  }

  /** In a busy process, lets a default timeout grow to cover the iterations of a call. */
  extend(): void {
    if (this.kind !== 'default') return;
    const busyMs = Math.ceil(CALL_ITERATIONS * (this.#environment.iterationMs?.() ?? 0));
    const addedMs = Math.min(busyMs, this.#maxTimeoutMs) - this.timeoutMs;
    if (addedMs <= 0) return;
    this.deadlineMs += addedMs;
    this.timeoutMs += addedMs;
    this.addedMs += addedMs;
  }

  /** A default timeout grows first, since the load may have begun after the call. */
  hasTimeLeft(): boolean {
    this.extend();
    return this.#environment.now() < this.deadlineMs;
  }

  /** Returns until when a patient call may wait for its turn. */
  endOfPatience(): number {
    if (this.kind !== 'default') return this.deadlineMs;
    return this.deadlineMs + (PATIENCE - 1) * this.timeoutMs;
  }

  /** Begins a default timeout again, after a wait in the client. Returns whether it did. */
  restart(): boolean {
    if (this.kind !== 'default') return false;
    this.deadlineMs = this.#environment.now() + this.timeoutMs;
    return true;
  }

  /** Returns the deadline of a request that begins now, with a share of the remaining time. */
  part(share = 1, signal: StopSignal | undefined = this.signal): CallDeadline {
    const leftMs = this.leftMs();
    const maxMs = this.#maxTimeoutMs - this.timeoutMs + leftMs;
    const part = new Deadline(this.#environment, this.kind, share * leftMs, share * maxMs, signal);
    part.signalSinceMs = this.signalSinceMs;
    return part;
  }

  /** Returns the deadline of an attempt that ends after `limitMs`, or else with the call. */
  atMost(limitMs: number): CallDeadline {
    return fixedDeadline(this.#environment, Math.min(limitMs, this.leftMs()), this.signal);
  }

  /**
   * Ends a wait when the call times out.
   * @param last returns the latest deadline of all calls that share the wait
   */
  limit(end: WaitEnd, error: () => HoldfastError, last?: () => CallDeadline): void {
    end.whenLasting(this.deadlineMs - this.#environment.now(), this.#environment, () => {
      const deadline = last?.() ?? this;
      if (deadline.hasTimeLeft()) deadline.limit(end, error, last);
      else end.end(error());
    });
  }
}

/** The time and the signal of one call, which all its layers share. Only its methods change it. */
export type CallDeadline = Readonly<Deadline>;

/** Whether two calls may share the later of their deadlines, which grows for both or for none. */
export function endsAlike(one: CallDeadline, other: CallDeadline): boolean {
  const growsAlike = (one.kind === 'default') === (other.kind === 'default');
  return growsAlike && Math.abs(one.deadlineMs - other.deadlineMs) < SAME_DEADLINE_MS;
}

interface Client {
  readonly environment: ClientEnvironment;
  readonly settings: { readonly requestTimeoutMs: number; readonly maxRequestTimeoutMs: number };
}

/**
 * Returns the deadline of a call that begins now, with its caller's timeout or the default.
 * @param end a signal of the client's own, which also aborts with the caller's
 */
export function deadlineIn(
  { environment, settings }: Client,
  givenMs: number | undefined,
  signal: StopSignal | undefined,
  end: StopSignal | undefined = signal,
): CallDeadline {
  if (givenMs !== undefined) return new Deadline(environment, 'given', givenMs, givenMs, end);
  const { requestTimeoutMs: timeoutMs, maxRequestTimeoutMs: maxMs } = settings;
  const deadline = new Deadline(environment, 'default', timeoutMs, maxMs, end);
  if (signal !== undefined) {
    deadline.signalSinceMs = SIGNALS_SINCE_MS.get(signal);
    if (deadline.signalSinceMs === undefined)
      SIGNALS_SINCE_MS.set(signal, (deadline.signalSinceMs = deadline.deadlineMs - timeoutMs));
  }
  if (environment.iterationMs?.()) deadline.extend();
  return deadline;
}

/** Returns the deadline of an internal call that begins now. */
export function fixedDeadline(
  environment: ClientEnvironment,
  timeoutMs: number,
  signal?: StopSignal,
): CallDeadline {
  return new Deadline(environment, 'internal', timeoutMs, timeoutMs, signal);
}
