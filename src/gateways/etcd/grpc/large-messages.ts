/** Large messages of one connection that may be on their way at once, in bytes. */
const MAX_BYTES = 16 * 1024 * 1024;

interface Admission {
  readonly bytes: number;
  readonly begin: () => void;
}

/**
 * Lets the large messages of one connection come one after another, as far as they would take too
 * much memory together. Every message that has its turn can arrive whole, so none waits for ever.
 */
export class LargeMessages {
  readonly #waiting = new Set<Admission>();
  readonly #coming = new Set<Admission>();
  #bytes = 0;

  /** Calls `begin` when the message may come. Call what is returned when it has, or will not. */
  ask(bytes: number, begin: () => void): () => void {
    const admission: Admission = { bytes, begin };
    this.#waiting.add(admission);
    this.#next();
    return () => {
      this.#waiting.delete(admission);
      if (this.#coming.delete(admission)) this.#bytes -= bytes;
      this.#next();
    };
  }

  #next(): void {
    for (const admission of this.#waiting) {
      if (this.#coming.size > 0 && this.#bytes + admission.bytes > MAX_BYTES) return;
      this.#waiting.delete(admission);
      this.#coming.add(admission);
      this.#bytes += admission.bytes;
      admission.begin();
    }
  }
}
