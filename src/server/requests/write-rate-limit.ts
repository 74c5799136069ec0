const SECOND_MS = 1000;

/**
 * A token bucket for one user's writes at this node. It holds one second's worth of tokens. A large
 * request is accepted whole, and later requests wait longer.
 */
export class WriteRate {
  #perSecond: number;
  /** The number of writes allowed right now; negative after a large request. */
  #tokens: number;
  #at: number;
  /**
   * The earliest retry time that has not been given to a rejected write yet. It spreads retries
   * out.
   */
  #reservedUntil = 0;

  constructor(perSecond: number, now: number) {
    this.#perSecond = perSecond;
    this.#tokens = perSecond;
    this.#at = now;
  }

  /**
   * Refills the bucket. To be called before each use, since an admin may have changed the limit.
   */
  at(perSecond: number, now: number): this {
    const gained = (Math.max(0, now - this.#at) * perSecond) / SECOND_MS;
    this.#perSecond = perSecond;
    this.#tokens = Math.min(perSecond, this.#tokens + gained);
    this.#at = now;
    return this;
  }

  /** The approximate number of writes in the last second. */
  get used(): number {
    return Math.ceil(this.#perSecond - this.#tokens);
  }

  /**
   * Takes tokens for the writes and returns 0, or returns the retry delay in ms. Writes that are
   * rejected at the same time get different delays, so that their retries are spread out.
   */
  take(writes: number): number {
    if (this.#tokens >= 1) {
      this.#tokens -= writes;
      return 0;
    }
    const eachMs = SECOND_MS / this.#perSecond;
    const earliest = this.#at + (1 - this.#tokens) * eachMs;
    const promised = Math.max(this.#reservedUntil, earliest);
    this.#reservedUntil = promised + writes * eachMs;
    return Math.max(1, Math.ceil(promised - this.#at));
  }
}
