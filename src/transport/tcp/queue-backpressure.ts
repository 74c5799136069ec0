/**
 * Decides whether a queue accepts another message. A full queue accepts nothing until half of it
 * was sent. So a slow peer loses one contiguous run of messages, which is reported once, instead of
 * losing single messages all the time.
 */
export class QueueLimit {
  readonly #maxBytes: number;
  readonly #overflowed: () => void;
  #overflowing = false;

  constructor(maxBytes: number, overflowed: () => void) {
    this.#maxBytes = maxBytes;
    this.#overflowed = overflowed;
  }

  /**
   * Whether another message may be queued. Its size is ignored, so the queue may overshoot by one
   * message.
   */
  admits(queuedBytes: number): boolean {
    if (queuedBytes < (this.#overflowing ? this.#maxBytes / 2 : this.#maxBytes)) {
      this.#overflowing = false;
      return true;
    }
    if (!this.#overflowing) {
      this.#overflowing = true;
      this.#overflowed();
    }
    return false;
  }

  reset(): void {
    this.#overflowing = false;
  }
}
