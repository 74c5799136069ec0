import { byteStringToBytes, oneLine } from '../../base/index.ts';
import type { ByteString } from '../../registry/index.ts';

/** Characters of a key, name or reason in a line of the log. */
const MAX_CHARS = 200;
const decoder = new TextDecoder();

/** Shows a key, name or reason in a line of the log, in quotes. It may be any bytes. */
export function shownBytes(bytes: ByteString): string {
  return `'${oneLine(decoder.decode(byteStringToBytes(bytes)), MAX_CHARS)}'`;
}
