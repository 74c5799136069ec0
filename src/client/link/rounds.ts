/**
 * A connector's passes over all endpoints, and the backoff between them. These are no phases of
 * `Dial`, since both outlast a connection that opens meanwhile. Otherwise the client would
 * reconnect without backoff to a node that accepts and then closes.
 */
import { jitteredBackoffMs, type Backoff } from '../../base/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';

const RETRY_BACKOFF: Backoff = { firstMs: 25, maxMs: 1_000 };

export class Rounds {
  readonly #environment: ClientEnvironment;
  readonly #backoff: Backoff;
  /** The endpoints not yet tried in the current round; undefined between rounds. */
  #left: string[] | undefined = undefined;
  #failures = 0;
  #cancelBackoff: (() => void) | undefined = undefined;

  constructor(environment: ClientEnvironment, backoff: Backoff = RETRY_BACKOFF) {
    this.#environment = environment;
    this.#backoff = backoff;
  }

  /** The number of rounds that have failed since `reset`. */
  get failures(): number {
    return this.#failures;
  }

  get isBackingOff(): boolean {
    return this.#cancelBackoff !== undefined;
  }

  /** Returns the next address, or undefined at the end of a round. The next call begins another. */
  nextAddress(newRound: () => string[]): string | undefined {
    this.#left ??= newRound();
    const address = this.#left.shift();
    if (address === undefined) this.#left = undefined;
    return address;
  }

  /** Makes this address the next one, if a round is under way. */
  prefer(address: string): void {
    this.#left?.unshift(address);
  }

  /** Counts a failed round, and calls `resume` when the next one may begin. */
  backOff(resume: () => void): void {
    const delayMs = jitteredBackoffMs(this.#backoff, this.#failures++, this.#environment.random());
    this.#cancelBackoff = this.#environment.setTimer(delayMs, () => {
      this.#cancelBackoff = undefined;
      resume();
    });
  }

  /** Forgets the failures, and goes on with this round, or else with a new one. */
  reset(round: string[] | undefined): void {
    this.#left = round;
    this.#failures = 0;
  }

  close(): void {
    this.#cancelBackoff?.();
  }
}
