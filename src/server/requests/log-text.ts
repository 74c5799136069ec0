import { byteStringToBytes, oneLine } from '../../base/index.ts';
import type { ByteString } from '../../registry/index.ts';

/** The maximum length of a key, name or reason in a log line. */
const MAX_CHARS = 200;
const decoder = new TextDecoder();

/** Quotes a key, name or reason for a log line. It may contain any bytes. */
export function shownBytes(bytes: ByteString): string {
  return `'${oneLine(decoder.decode(byteStringToBytes(bytes)), MAX_CHARS)}'`;
}
