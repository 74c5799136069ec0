/** Large messages of one connection that may be on their way at once, in bytes. */
const MAX_BYTES = 16 * 1024 * 1024;

interface Turn {
  readonly bytes: number;
  readonly begin: () => void;
}

/**
 * Lets the large messages of one connection come one after another, as far as they would take too
 * much memory together. Every message that has its turn can arrive whole, so none waits for ever.
 */
export class LargeMessages {
  readonly #waiting = new Set<Turn>();
  readonly #coming = new Set<Turn>();
  #bytes = 0;

  /** Calls `begin` when the message may come. Call what is returned when it has, or will not. */
  ask(bytes: number, begin: () => void): () => void {
    const turn: Turn = { bytes, begin };
    this.#waiting.add(turn);
    this.#next();
    return () => {
      this.#waiting.delete(turn);
      if (this.#coming.delete(turn)) this.#bytes -= bytes;
      this.#next();
    };
  }

  #next(): void {
    for (const turn of this.#waiting) {
      if (this.#coming.size > 0 && this.#bytes + turn.bytes > MAX_BYTES) return;
      this.#waiting.delete(turn);
      this.#coming.add(turn);
      this.#bytes += turn.bytes;
      turn.begin();
    }
  }
}
