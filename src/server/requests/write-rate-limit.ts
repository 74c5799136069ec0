const SECOND_MS = 1000;

/**
 * A user's writes at this node in a second. Unused ones can be caught up with for a second. A large
 * request is accepted whole, and those after it wait longer.
 */
export class WriteRate {
  #perSecond: number;
  /** Writes that may come at once; below 0 after a large request. */
  #tokens: number;
  #at: number;
  /** Until then the room is promised to writes that were refused. */
  #promisedAt = 0;

  constructor(perSecond: number, now: number) {
    this.#perSecond = perSecond;
    this.#tokens = perSecond;
    this.#at = now;
  }

  /** To be called before each use: an admin may have changed the limit. */
  at(perSecond: number, now: number): this {
    const gained = (Math.max(0, now - this.#at) * perSecond) / SECOND_MS;
    this.#perSecond = perSecond;
    this.#tokens = Math.min(perSecond, this.#tokens + gained);
    this.#at = now;
    return this;
  }

  /** Writes of the last second, about. */
  get used(): number {
    return Math.ceil(this.#perSecond - this.#tokens);
  }

  /**
   * Takes so many writes, or returns after how many ms they may come again. Those that are refused
   * at the same time get different times, so that they do not all come back at once.
   */
  take(writes: number): number {
    if (this.#tokens >= 1) {
      this.#tokens -= writes;
      return 0;
    }
    const eachMs = SECOND_MS / this.#perSecond;
    const earliest = this.#at + (1 - this.#tokens) * eachMs;
    const promised = Math.max(this.#promisedAt, earliest);
    this.#promisedAt = promised + writes * eachMs;
    return Math.max(1, Math.ceil(promised - this.#at));
  }
}
