/**
 * Assigns sequence numbers to one session's writes, so that the registry can deduplicate retries.
 * `acknowledged` advances as responses arrive, and the registry deletes its stored results up to
 * that number. At most `window` numbers beyond it are in use, because the registry stores only a
 * limited number of results.
 */
export class Sequencer {
  readonly #window: number;
  #last = 0;
  #acknowledged = 0;
  readonly #settledBeyond = new Set<number>();
  #waiting: (() => void)[] = [];

  constructor(window: number) {
    this.#window = window;
  }

  /** The highest sequence number up to which all writes have a result or were abandoned. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Returns the next sequence number, or undefined while `window` numbers are unacknowledged. */
  next(): number | undefined {
    if (this.#last - this.#acknowledged >= this.#window) return undefined;
    return ++this.#last;
  }

  /** Resolves when `acknowledged` has advanced, so that `next` may have a free sequence number. */
  untilCapacity(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Marks a write as finished: its result will not be requested again. */
  settle(sequence: number): void {
    if (sequence !== this.#acknowledged + 1) {
      if (sequence > this.#acknowledged) this.#settledBeyond.add(sequence);
      return;
    }
    this.#acknowledged = sequence;
    if (this.#settledBeyond.size > 0) {
      while (this.#settledBeyond.delete(this.#acknowledged + 1)) this.#acknowledged++;
    }
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resume of waiting) resume();
  }
}
