import { utf8ToByteString } from '../../../base/index.ts';

/** `:status: 200` in the static table. */
const STATUS_OK = 0x80 + 8;
const LITERAL = 0;
const SEVEN_BITS = 0x7f;

/**
 * Encodes headers without the dynamic table. So the same headers give the same bytes each time and
 * on every connection, and can be cached.
 *
 * @param fields by lowercase names; `:status` first
 */
export function encodeHeaders(fields: Readonly<Record<string, string>>): Uint8Array {
  const bytes: number[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (name === ':status' && value === '200') {
      bytes.push(STATUS_OK);
      continue;
    }
    bytes.push(LITERAL);
    addString(name, bytes);
    addString(value, bytes);
  }
  return Uint8Array.from(bytes);
}

function addString(text: string, bytes: number[]): void {
  const byteString = utf8ToByteString(text);
  let rest = byteString.length - SEVEN_BITS;
  bytes.push(Math.min(byteString.length, SEVEN_BITS));
  if (rest >= 0) {
    for (; rest > SEVEN_BITS; rest >>>= 7) bytes.push((rest & SEVEN_BITS) | 0x80);
    bytes.push(rest);
  }
  for (let i = 0; i < byteString.length; i++) bytes.push(byteString.charCodeAt(i));
}
