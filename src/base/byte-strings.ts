/**
 * A *byte string* is a JavaScript string in which every char code is one byte (0-255). It can be a
 * key of a map, and `<` compares it by bytes.
 */
import { MalformedBytesError } from './malformed-bytes.ts';
import { nodeBuffer } from './node-buffer.ts';

const { Buffer, isUtf8 } = nodeBuffer;
const native = Buffer.prototype;
/** The fewest bytes that `writeBytes` writes natively. Below that, a JavaScript loop is faster. */
const MIN_NATIVE = 16;

/** Converts the bytes from `start` up to, but excluding, `end` to a byte string. */
export function bytesToByteString(
  bytes: Uint8Array,
  start = 0,
  end: number = bytes.length,
): string {
  return native.latin1Slice.call(bytes, start, end);
}

/** Writes one byte for each char from `at` on. `bytes` must have space for all of them. */
export function writeBytes(text: string, bytes: Uint8Array, at: number): void {
  if (text.length >= MIN_NATIVE) {
    native.latin1Write.call(bytes, text, at, text.length);
    return;
  }
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
}

/** Converts a byte string to bytes; the inverse of `bytesToByteString`. */
export function byteStringToBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  writeBytes(text, bytes, 0);
  return bytes;
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) >= 0x80) return false;
  return true;
}

/** UTF-8 encodes any string into a byte string; a lone surrogate becomes U+FFFD. */
export function utf8ToByteString(text: string): string {
  return isAscii(text) ? text : bytesToByteString(Buffer.from(text, 'utf8'));
}

/** Decodes UTF-8 held in a byte string; throws `MalformedBytesError` when it is not UTF-8. */
export function byteStringToUtf8(text: string): string {
  if (isAscii(text)) return text;
  const bytes = Buffer.from(text, 'latin1');
  if (!isUtf8(bytes)) throw new MalformedBytesError('text is not UTF-8');
  return native.utf8Slice.call(bytes);
}

/** The first byte string after all that begin with `prefix`; undefined when there is none. */
export function prefixEnd(prefix: string): string | undefined {
  let length = prefix.length;
  while (length > 0 && prefix.charCodeAt(length - 1) === 0xff) length--;
  if (length === 0) return undefined;
  return prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
}
