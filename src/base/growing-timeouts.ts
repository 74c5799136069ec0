import type { Backoff } from './backoff.ts';

/** How long a timeout stays raised after its last slow step. */
const RAISED_MS = 60_000;
const MAX_KEYS = 4_096;
const MIN_LONGEST_MS = 8_000;

/** The timeout of a handshake between nodes, before it grows. */
export function handshakeTimeoutOf(electionTimeoutMs: number): number {
  return Math.max(2_000, 2 * electionTimeoutMs);
}

/**
 * A timeout for each key, such as an address. It grows to twice the time of a slow or timed-out
 * step, so that a starved or distant process gets through at a later attempt.
 */
export class GrowingTimeouts {
  readonly #range: Backoff;
  readonly #clock: { now(): number };
  readonly #raised = new Map<string, { readonly ms: number; readonly untilMs: number }>();

  constructor(firstMs: number, clock: { now(): number }) {
    this.#range = { firstMs, maxMs: Math.max(MIN_LONGEST_MS, 4 * firstMs) };
    this.#clock = clock;
  }

  ms(key: string): number {
    const raised = this.#raised.get(key);
    return raised && this.#clock.now() < raised.untilMs ? raised.ms : this.#range.firstMs;
  }

  /** Records how long a step took until it succeeded or timed out. */
  took(key: string, tookMs: number): void {
    const { firstMs, maxMs } = this.#range;
    if (2 * tookMs <= firstMs) return;
    const ms = Math.min(maxMs, Math.max(this.ms(key), Math.round(2 * tookMs)));
    if (this.#raised.size >= MAX_KEYS) this.#raised.clear();
    this.#raised.set(key, { ms, untilMs: this.#clock.now() + RAISED_MS });
  }
}
