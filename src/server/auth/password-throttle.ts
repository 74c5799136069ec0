/** Throttles password guessing. */

/** Throttling starts at this many failed proofs from one address within a second. */
const MAX_FAILURES = 5;
const WITHIN_MS = 1_000;
/** The delay of each response to a throttled address. */
const DELAY_MS = 1_000;

export class PasswordThrottle {
  /**
   * The times of each address's last failed proofs. The address that failed most recently is last.
   */
  readonly #times = new Map<string, readonly number[]>();

  /** Returns the delay of a login response to this IP address, in ms; 0 unless it is throttled. */
  delayMs(address: string, now: number): number {
    const [first, ...others] = this.#times.get(address) ?? [];
    const isFull = first !== undefined && others.length === MAX_FAILURES - 1;
    return isFull && now - first < WITHIN_MS ? DELAY_MS : 0;
  }

  add(address: string, now: number): void {
    const times = [...(this.#times.get(address) ?? []), now].slice(-MAX_FAILURES);
    this.#times.delete(address);
    this.#times.set(address, times);
    for (const [other, past] of this.#times) {
      if (now - past.at(-1)! < WITHIN_MS) break;
      this.#times.delete(other);
    }
  }
}
