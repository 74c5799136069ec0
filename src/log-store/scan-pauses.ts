/** Yields to the event loop at intervals while a store reads its whole log. */

/** Captured at load time, since test frameworks replace the global timers with fakes. */
const { setImmediate } = globalThis;
/** The bytes read between two pauses. Reading them takes a few ms. */
const PAUSE_INTERVAL_BYTES = 8 * 1024 * 1024;

export class ScanPauses {
  #readBytes = 0;

  /** Counts bytes that were read. Returns a promise to await when it is time to yield. */
  after(bytes: number): Promise<void> | undefined {
    this.#readBytes += bytes;
    if (this.#readBytes < PAUSE_INTERVAL_BYTES) return undefined;
    this.#readBytes = 0;
    return new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}
