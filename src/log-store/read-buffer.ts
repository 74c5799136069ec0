/**
 * A buffer that is reused for each read. Allocating a new one would take longer than filling it.
 */
export class ReadBuffer {
  #bytes: Buffer = Buffer.alloc(0);

  /** Returns a buffer of this length, valid until the next call. Its content is undefined. */
  take(length: number): Buffer {
    if (length > this.#bytes.length) this.#bytes = Buffer.allocUnsafeSlow(length);
    return this.#bytes.subarray(0, length);
  }
}
