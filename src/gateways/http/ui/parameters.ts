/** Reads the parameters of the page's requests, and writes keys as the page expects them. */
import { unlessThrows } from '../../../base/index.ts';
import type { Text } from '../page/data.ts';
import { HttpError } from '../reply.ts';

const MAX_PAGE = 500;
const DEFAULT_PAGE = 100;
/** A strict UTF-8 decoder that keeps a byte order mark at the start of a key. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Reads a query parameter as a non-negative integer; undefined if it is absent. */
export function numberIn(query: URLSearchParams, name: string): number | undefined {
  const given = query.get(name);
  if (given === null || given === '') return undefined;
  const value = Number(given);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new HttpError(400, `${name} must be a whole number, not '${given.slice(0, 40)}'`);
}

export function limitIn(query: URLSearchParams): number {
  return Math.max(1, Math.min(numberIn(query, 'limit') ?? DEFAULT_PAGE, MAX_PAGE));
}

/** Reads a key from the parameter `name` as text, or from `nameHex` in hexadecimal. */
export function keyIn(query: URLSearchParams, name: string): Uint8Array | undefined {
  const hex = query.get(`${name}Hex`);
  if (hex !== null) return bytesOf({ hex }, name);
  const text = query.get(name);
  return text === null || text === '' ? undefined : bytesOf(text, name);
}

/** @throws HttpError for a value that is neither text nor bytes in hexadecimal */
export function bytesOf(text: unknown, name: string): Uint8Array {
  if (typeof text === 'string') return new TextEncoder().encode(text);
  const hex = typeof text === 'object' && text !== null && 'hex' in text ? text.hex : undefined;
  if (typeof hex === 'string' && /^([0-9a-f]{2})*$/i.test(hex)) return Buffer.from(hex, 'hex');
  throw new HttpError(400, `${name} must be a string, or { "hex": "..." }`);
}

export function textOf(bytes: Uint8Array): Text {
  return plainText(bytes) ?? { hex: Buffer.from(bytes).toString('hex') };
}

/** Decodes UTF-8; undefined if the bytes are invalid. */
export function plainText(bytes: Uint8Array): string | undefined {
  return unlessThrows(() => decoder.decode(bytes));
}

/** Encodes a key, which may be binary, as the cursor `after` of the next page. */
export function markOf(key: Uint8Array): string {
  return Buffer.from(key).toString('base64url');
}

export function keyAt(mark: string | null): Uint8Array | undefined {
  return mark === null || mark === '' ? undefined : Buffer.from(mark, 'base64url');
}
