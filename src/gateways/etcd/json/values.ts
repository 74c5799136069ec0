const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;
const BLANKS: ReadonlySet<number> = new Set(Buffer.from(' \t\r\n,'));

/** Splits a streamed request body into JSON objects, one per message, as its parts arrive. */
export class ObjectSplitter {
  /** How many bytes of the latest part were consumed, as yielded objects or as white space. */
  usedBytes = 0;
  /** The offset at which the scan resumes, counted from the first unconsumed byte. */
  #scannedBytes = 0;
  #depth = 0;
  #isInString = false;

  /**
   * Yields the complete objects in a part, which begins with the unconsumed bytes of the previous
   * one. Text that is not an object is yielded unchanged, so that the decoder reports the error.
   */
  *objectsIn(bytes: Buffer, isLast: boolean): Iterable<Buffer> {
    let begin = 0;
    let at = this.#scannedBytes;
    for (; at < bytes.length; at++) {
      const byte = bytes[at]!;
      if (this.#isInString) {
        if (byte === BACKSLASH) at++;
        else if (byte === QUOTE) this.#isInString = false;
      } else if (byte === OPEN) {
        this.#depth++;
      } else if (this.#depth === 0) {
        if (!BLANKS.has(byte)) yield bytes.subarray(at);
        begin = at + 1;
      } else if (byte === QUOTE) {
        this.#isInString = true;
      } else if (byte === CLOSE && --this.#depth === 0) {
        yield bytes.subarray(begin, at + 1);
        begin = at + 1;
      }
    }
    this.usedBytes = begin;
    this.#scannedBytes = at - begin;
    if (isLast && begin < bytes.length) yield bytes.subarray(begin);
  }
}
