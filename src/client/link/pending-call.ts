import { bugError, HoldfastError, type Outcome } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import type { Request, Response } from '../../protocol/index.ts';
import type { Expiring } from '../time/deadlines.ts';
import type { StopSignal } from '../time/waiting.ts';
import { type Connection, type Exchange } from './connection.ts';
import { abortedBy, copyOf, errorFromWire, withLevel, TRANSIENT_CODES } from './errors.ts';
import { attemptOf, type CallOutcome, type LinkCall } from './link.ts';

/** The methods of a link that a `PendingCall` uses. */
export interface CallHost {
  now(): number;
  setTimer(delayMs: number, callback: () => void): () => void;
  /** Returns the timeout in ms that is sent to the node with one attempt. */
  attemptTimeoutMs(call: PendingCall, connection: Connection, sentAtMs: number): number;
  /**
   * Retries the call. With `pause` it waits first: `pauseMs` if the node sent a retry-after time,
   * otherwise a backoff. The retry uses whichever connection is current by then.
   */
  again(call: PendingCall, pause: boolean, pauseMs?: number): void;
  /** Called when the connection's node has rejected a call. The error may name the leader. */
  rejected(connection: Connection, error: HoldfastError): void;
  /** Called when the connection's node has not responded to the call for `forMs`. */
  onNoResponse(connection: Connection, forMs: number): void;
  /** Called for a call that was due, and whose deadline has moved. */
  postponed(call: PendingCall): void;
  expired(call: PendingCall): void;
  settled(call: PendingCall): void;
}

const HAS_EFFECT: Readonly<Record<LinkCall['request']['type'], boolean>> = {
  propose: true,
  query: false,
  leaderQuery: false,
  status: false,
  member: true,
  transfer: true,
  maintain: true,
  examine: false,
};

/** A call in progress: sent, or waiting to be sent. It ends exactly once. */
export class PendingCall implements Exchange, Expiring {
  readonly call: LinkCall;
  /** When the link got the call. */
  readonly beganAtMs: number;
  slot = -1;
  readonly #host: CallHost;
  readonly #outcome: CallOutcome;
  readonly #ignoreAbort: (() => void) | undefined;
  #connection: Connection | undefined = undefined;
  #id = 0;
  #sentAtMs = 0;
  /** Number of attempts that were rejected or lost. */
  failures = 0;
  /**
   * Number of attempts that may have been applied. It is incremented on send, and decremented only
   * by an error with the outcome `not-applied`, so it is accurate whenever the call ends.
   */
  #possibleAttempts = 0;
  /** The last rejection, which becomes the cause of the call's error. */
  lastRejection: HoldfastError | undefined = undefined;
  /** Cancels the timer of a pause, or of a shortened attempt. */
  #cancelTimer: (() => void) | undefined = undefined;
  #done = false;

  constructor(call: LinkCall, nowMs: number, host: CallHost, outcome: CallOutcome) {
    this.call = call;
    this.beganAtMs = nowMs;
    this.#host = host;
    this.#outcome = outcome;
    const signal = call.isBatch === true ? undefined : call.deadline.signal;
    this.#ignoreAbort = signal && this.#abortBy(signal);
  }

  get deadlineMs(): number {
    return this.call.deadline.deadlineMs;
  }

  /** Whether the call may have been applied, or may be applied later, if it is abandoned now. */
  get inDoubt(): boolean {
    return HAS_EFFECT[this.call.request.type] && this.#possibleAttempts > 0;
  }

  request(connection: Connection, id: number): Request {
    this.#connection = connection;
    this.#id = id;
    this.#possibleAttempts++;
    this.#sentAtMs = this.#host.now();
    const request = this.call.renewed?.() ?? this.call.request;
    return attemptOf(request, id, this.#host.attemptTimeoutMs(this, connection, this.#sentAtMs));
  }

  /** Withdraws the call from this connection. Returns false if it was not pending there. */
  leave(connection: Connection): boolean {
    if (this.#connection !== connection) return false;
    this.#connection = undefined;
    connection.forget(this.#id);
    return true;
  }

  /** Ends the attempt when it would have timed out, had it been sent to a follower. */
  shorten(connection: Connection): void {
    const id = this.#id;
    const timeoutMs = this.#host.attemptTimeoutMs(this, connection, this.#sentAtMs);
    const leftMs = Math.max(0, this.#sentAtMs + timeoutMs - this.#host.now());
    this.#cancelTimer?.();
    this.#cancelTimer = this.#host.setTimer(leftMs, () => {
      if (this.#id !== id || connection.isWorthWaiting || !this.leave(connection)) return;
      const text = `${connection.nodeId} lost its leadership or its leader before it responded`;
      const error = new HoldfastError('no-leader', text, { outcome: 'unknown' });
      this.#host.rejected(connection, error);
      this.#rejected(error);
    });
  }

  pausing(cancel: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = cancel;
  }

  pauseEnded(): void {
    this.#cancelTimer = undefined;
  }

  response(response: Response): void {
    const connection = this.#connection;
    this.#connection = undefined;
    if (response.type === 'ok' || response.type === 'status') {
      this.#end();
      const wasInDoubt = HAS_EFFECT[this.call.request.type] && this.#possibleAttempts > 1;
      this.#outcome.onResponse({ response, sentAtMs: this.#sentAtMs, wasInDoubt });
      return;
    }
    if (response.type !== 'error') {
      this.fail(bugError(`unexpected ${response.type} response`));
      return;
    }
    const error = errorFromWire(response);
    if (error.outcome === 'not-applied') this.#possibleAttempts--;
    if (connection !== undefined) this.#host.rejected(connection, error);
    const { request } = this.call;
    const level = connection?.level ?? 0;
    this.#rejected(request.type === 'propose' ? withLevel(error, request.command, level) : error);
  }

  lost(reason: string): void {
    const wasSent = this.#connection !== undefined;
    this.#connection = undefined;
    const message = wasSent ? `the connection was lost: ${reason}` : reason;
    const outcome = wasSent ? 'unknown' : 'not-applied';
    this.#rejected(new HoldfastError('connection-lost', message, { outcome }));
  }

  expire(): void {
    if (this.call.deadline.hasTimeLeft()) return this.#host.postponed(this);
    const connection = this.#connection;
    if (connection !== undefined) {
      this.#host.onNoResponse(connection, this.#host.now() - this.#sentAtMs);
    }
    this.#host.expired(this);
  }

  /**
   * Ends the call with an error. The outcome is `unknown` if any attempt of a write may have been
   * applied, and `not-applied` otherwise and for reads.
   */
  fail(error: HoldfastError): void {
    if (this.#done) return;
    const outcome: Outcome = this.inDoubt ? 'unknown' : 'not-applied';
    this.#end();
    this.#outcome.failed(copyOf(error, outcome));
  }

  #rejected(error: HoldfastError): void {
    if (this.#done) return;
    this.failures++;
    this.lastRejection = error;
    const waitMs = error.fields?.retryAfterMs;
    if (waitMs !== undefined && this.call.isOrdered === true) return this.fail(error);
    if (waitMs !== undefined && this.#host.now() + waitMs < this.deadlineMs) {
      this.#host.again(this, true, waitMs);
      return;
    }
    const again =
      TRANSIENT_CODES.has(error.code) && (error.outcome === 'not-applied' || this.call.repeatable);
    if (!again) {
      this.fail(error);
      return;
    }
    const moved = error.code === 'connection-lost' || error.leader !== undefined;
    this.#host.again(this, !(moved && this.failures < 3));
  }

  #abortBy(signal: StopSignal): () => void {
    return onAbort(signal, () => this.fail(abortedBy(signal)));
  }

  #end(): void {
    this.#done = true;
    this.#ignoreAbort?.();
    this.#cancelTimer?.();
    this.#connection?.forget(this.#id);
    this.#connection = undefined;
    this.#host.settled(this);
  }
}
