/**
 * A resource that a lock guards: a counter outside the registry, which the lock holder reads and
 * writes. With a fence it rejects tokens older than the newest it has seen; without one it accepts
 * every client.
 */
export class GuardedCounter {
  readonly #hasFence: boolean;
  #newest = 0;
  #value = 0;

  constructor(hasFence: boolean) {
    this.#hasFence = hasFence;
  }

  /** Returns the counter's value; undefined if the fencing token is too old. */
  read(token: number): number | undefined {
    return this.#admits(token) ? this.#value : undefined;
  }

  /** Sets the counter; returns false if the fencing token is too old. */
  write(token: number, value: number): boolean {
    if (!this.#admits(token)) return false;
    this.#value = value;
    return true;
  }

  #admits(token: number): boolean {
    if (this.#hasFence && token < this.#newest) return false;
    this.#newest = Math.max(this.#newest, token);
    return true;
  }
}
