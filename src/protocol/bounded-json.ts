/** Parses JSON from clients with limits on depth and size, which `JSON.parse` lacks. */
import { endOfJsonString, MalformedBytesError, messageOf } from '../base/index.ts';

export interface JsonBounds {
  /** The deepest nesting of arrays and objects. */
  readonly maxDepth: number;
  /** Maximum number of array elements and object members, summed over all depths. */
  readonly maxValues: number;
  /** Returns whole numbers of 16 digits or more as strings, since a double would round them. */
  readonly keepsLongNumbers?: boolean;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const MINUS = 0x2d;
const ZERO = 0x30;
const NINE = 0x39;
const LONG_NUMBER = /^-?[1-9]\d{15,}$/;
const MIN_LONG_NUMBER_BYTES = 16;
const MAX_NUMBER_BYTES = 100;
/**
 * Maximum number of members of one object. No valid request has as many, and large objects are slow
 * to build and traverse.
 */
const MAX_MEMBERS = 256;
const IN_NUMBER: ReadonlySet<number> = new Set(Buffer.from('0123456789+-.eE'));

/**
 * Parses JSON, after checking the bounds in one pass that builds no values.
 * @throws MalformedBytesError
 */
export function parseBoundedJson(bytes: Uint8Array, bounds: JsonBounds): unknown {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const quotes = scan(buffer, bounds);
  const text = [0, ...quotes].map((from, i) => buffer.toString('utf8', from, quotes[i])).join('"');
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new MalformedBytesError(`the body is not valid JSON: ${messageOf(error)}`);
  }
}

/**
 * Throws if the JSON exceeds the bounds. Returns the start and end offsets of long numbers, which
 * must be quoted so that `JSON.parse` does not round them.
 */
function scan(bytes: Buffer, { maxDepth, maxValues, keepsLongNumbers }: JsonBounds): number[] {
  const quotes: number[] = [];
  /** One count per open array or object: the object's members so far, and 0 for an array. */
  const members: number[] = [];
  let values = 0;
  let scalars = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) {
      at = endOfJsonString(bytes, at);
    } else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
      if (members.push(0) > maxDepth) throw limitError(`nested over ${maxDepth} deep`);
      values += 1;
    } else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) {
      members.pop();
    } else if (byte === COLON) {
      const count = (members.pop() ?? 0) + 1;
      if (count > MAX_MEMBERS) throw limitError(`with an object of over ${MAX_MEMBERS} members`);
      members.push(count);
    } else if (byte === COMMA) {
      values += 1;
    } else if (byte === MINUS || (byte >= ZERO && byte <= NINE)) {
      const end = endOfNumber(bytes, at);
      if (keepsLongNumbers === true && isLongNumber(bytes, at, end)) quotes.push(at, end);
      at = end - 1;
      // Values are counted by commas. Count numbers too, to bound invalid JSON that has many
      // numbers without commas.
      values = Math.max(values, ++scalars);
    }
    if (values > maxValues) throw limitError(`with over ${maxValues} values`);
  }
  return quotes;
}

function limitError(bound: string): MalformedBytesError {
  return new MalformedBytesError(`JSON ${bound}`);
}

function endOfNumber(bytes: Buffer, start: number): number {
  let end = start + 1;
  while (end < bytes.length && IN_NUMBER.has(bytes[end]!)) {
    if (++end - start <= MAX_NUMBER_BYTES) continue;
    throw limitError(`with a number of over ${MAX_NUMBER_BYTES} digits`);
  }
  return end;
}

function isLongNumber(bytes: Buffer, start: number, end: number): boolean {
  if (end - start < MIN_LONG_NUMBER_BYTES) return false;
  return LONG_NUMBER.test(bytes.toString('latin1', start, end));
}
