/** Pauses while a store reads its whole log, so that the process does other work in between. */

/** Test frameworks replace the global timers. */
const { setImmediate } = globalThis;
/** Read within some ms. */
const BETWEEN_RESTS_BYTES = 8 * 1024 * 1024;

export class ScanPauses {
  #readBytes = 0;

  /** To be awaited after so many bytes were read, if it returns a promise. */
  after(bytes: number): Promise<void> | undefined {
    this.#readBytes += bytes;
    if (this.#readBytes < BETWEEN_RESTS_BYTES) return undefined;
    this.#readBytes = 0;
    return new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}
