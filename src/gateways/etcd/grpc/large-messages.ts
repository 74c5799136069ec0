/**
 * The most bytes of large messages that one connection may receive at a time. A single message is
 * admitted even if it is larger.
 */
const MAX_BYTES = 16 * 1024 * 1024;

interface Admission {
  readonly bytes: number;
  readonly begin: () => void;
}

/**
 * Admission control for the large messages of one connection: they are queued if they would take
 * too much memory together. Every admitted message can arrive whole, so there is no deadlock.
 */
export class LargeMessages {
  readonly #waiting = new Set<Admission>();
  readonly #receiving = new Set<Admission>();
  #bytes = 0;

  /**
   * Calls `begin` on admission. Call the returned function once the message is complete or aborted.
   */
  ask(bytes: number, begin: () => void): () => void {
    const admission: Admission = { bytes, begin };
    this.#waiting.add(admission);
    this.#next();
    return () => {
      this.#waiting.delete(admission);
      if (this.#receiving.delete(admission)) this.#bytes -= bytes;
      this.#next();
    };
  }

  #next(): void {
    for (const admission of this.#waiting) {
      if (this.#receiving.size > 0 && this.#bytes + admission.bytes > MAX_BYTES) return;
      this.#waiting.delete(admission);
      this.#receiving.add(admission);
      this.#bytes += admission.bytes;
      admission.begin();
    }
  }
}
