import { endOfJsonString } from '../../base/index.ts';

const QUOTE = 0x22;
const OPEN = 0x7b;
const CLOSE = 0x7d;
const BLANKS: ReadonlySet<number> = new Set(Buffer.from(' \t\r\n,'));

/**
 * Separates the objects in the body of a stream, one message each. What is no object comes as it
 * is, so that its reader says what is wrong with it.
 */
export function* objectsIn(body: Buffer): Iterable<Buffer> {
  let begin = 0;
  let depth = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at]!;
    if (byte === QUOTE) at = endOfJsonString(body, at);
    else if (byte === OPEN) depth++;
    else if (byte === CLOSE && --depth === 0) {
      yield body.subarray(begin, at + 1);
      begin = at + 1;
    } else if (depth === 0 && begin === at && BLANKS.has(byte)) begin++;
  }
  if (begin < body.length) yield body.subarray(begin);
}
