/**
 * How long a connection may stay in each phase, and the reason that is logged when it times out.
 */
import { unreachable } from '../base/index.ts';
import type { Activity, Phase } from './handler.ts';
import type { ConnectionLimits } from './limits.ts';

const HEADERS_MS = 10_000;
const CLOSING_MS = 2_000;
/**
 * A shorter deadline than `clientStallMs`, for a client with more than `maxOutputBytes` of unread
 * responses.
 */
const OVERFULL_STALL_MS = 5_000;
/**
 * The minimum transfer rate. A slower transfer eventually times out, so that trickling bytes cannot
 * keep a connection open.
 */
const MIN_BYTES_PER_MS = 1;

/** What a deadline depends on, beside the phase and the limits. */
export interface DeadlineFactors {
  /**
   * Whether the port serves browsers. Their TLS handshake gets more time, since they may ask their
   * user to pick a certificate.
   */
  readonly isHttpPort: boolean;
  /** `handshakeTimeoutMs`, or more if a handshake from the same host has timed out lately. */
  readonly handshakeMs: number;
  readonly idleMs: number | undefined;
  readonly unreadBytes: number;
}

export function deadlineMs(phase: Phase, limits: ConnectionLimits, of: DeadlineFactors): number {
  const { clientStallMs } = limits;
  switch (phase) {
    case 'handshake':
      return of.isHttpPort ? Math.min(clientStallMs, HEADERS_MS) : of.handshakeMs;
    case 'hello':
      return of.handshakeMs;
    case 'headers':
      return Math.min(clientStallMs, HEADERS_MS);
    case 'body':
      return clientStallMs;
    case 'response':
      return of.unreadBytes > limits.maxOutputBytes
        ? Math.min(clientStallMs, OVERFULL_STALL_MS)
        : clientStallMs;
    case 'idle':
      return Math.min(limits.clientIdleMs, of.idleMs ?? Infinity);
    case 'closing':
      return CLOSING_MS;
    case 'busy':
      return Infinity;
    default:
      return unreachable(phase);
  }
}

export function timeoutReason(
  phase: Exclude<Phase, 'busy'>,
  limitMs: number,
  unreadBytes: number,
): string {
  const stalled = `and made no progress for ${limitMs} ms (clientStallMs)`;
  switch (phase) {
    case 'handshake':
      return `no complete TLS handshake within ${limitMs} ms`;
    case 'hello':
      return `no complete handshake within ${limitMs} ms`;
    case 'headers':
      return `no complete HTTP headers within ${limitMs} ms`;
    case 'body':
      return `sent only part of a request, ${stalled}`;
    case 'response':
      return `does not read its responses: ${unreadBytes} bytes are queued, ${stalled}`;
    case 'idle':
      return `idle for ${limitMs} ms`;
    case 'closing':
      return `still open ${limitMs} ms after the node had rejected or ended it`;
    default:
      return unreachable(phase);
  }
}

/** Measures how long a connection has kept the node waiting in the same phase and step. */
export class WaitClock {
  #last: Activity | undefined = undefined;
  waitedMs = 0;

  /** Whether the connection is still in the same phase and step as at the last check. */
  continues({ phase, step }: Activity): boolean {
    return phase === this.#last?.phase && step === this.#last.step;
  }

  advance(activity: Activity, elapsedMs: number): void {
    const movedBytes = (activity.progressBytes ?? 0) - (this.#last?.progressBytes ?? 0);
    this.waitedMs = this.continues(activity)
      ? Math.max(0, this.waitedMs + elapsedMs - movedBytes / MIN_BYTES_PER_MS)
      : 0;
    this.#last = activity;
  }
}
