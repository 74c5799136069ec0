/** Finds the end of a string in the bytes of JSON, for scans that run before a parser does. */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/**
 * How many bytes of a JSON string a loop scans before a faster, native search for its end is tried.
 */
const SHORT_STRING = 32;

/** The offset of the quote that closes the string at `start`, or the length if there is none. */
export function endOfJsonString(bytes: Uint8Array, start: number): number {
  const searchAt = start + 1 + SHORT_STRING;
  for (let at = start + 1; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === QUOTE) return at;
    if (byte === BACKSLASH) at += 1;
    else if (at === searchAt) {
      const quote = bytes.indexOf(QUOTE, at);
      if (quote === -1) break;
      if (bytes[quote - 1] !== BACKSLASH) return quote;
    }
  }
  return bytes.length;
}
