/**
 * Parses JSON objects with `key` and `value` into records, without rounding the numbers in values.
 */
import {
  etcdRecords,
  foreignRecord,
  isEncodedText,
  MAY_BE_ENCODED,
  suggestsForeign,
  type JsonObject,
} from './foreign.ts';
import { leavingOut } from './left-out.ts';
import { bad, recordOf, type Parsed } from './record.ts';

/** Matches the strings and numbers in a JSON text. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** A JavaScript number holds up to this many decimal digits without rounding. */
const SAFE_DIGITS = 15;

/** Converts the JSON texts of one import, such as the lines of a file, to records. */
export class JsonRecords {
  /**
   * Whether a Consul or etcd record was seen, in which case other records may have base64 values
   * too.
   */
  #hasForeign = false;

  /** Notes whether a valid JSON text is a Consul or etcd record. Call it ahead of `read`. */
  notice(text: string): void {
    this.#hasForeign ||= foreignRecord(Object(JSON.parse(text))) !== undefined;
  }

  /** Returns the records of a text: an object, an array of them, or a response of etcd. */
  read(text: string): Parsed[] {
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      return [bad('not JSON')];
    }
    const [exact, restore] = withExactNumbers(text, parsed);
    const exacts = [exact].flat();
    return [parsed].flat().flatMap((one, at) => {
      if (!isObject(one)) return [bad('not a JSON object')];
      return etcdRecords(one) ?? [this.#recordOf(one, exacts[at] as JsonObject, restore)];
    });
  }

  /**
   * Converts one object to a record. `exact` is the same object from `withExactNumbers`, in which
   * numbers that `JSON.parse` would round are marked strings. Only the record's value is taken from
   * it.
   */
  #recordOf(object: JsonObject, exact: JsonObject, restore: Restore): Parsed {
    const foreign = foreignRecord(object);
    this.#hasForeign ||= foreign !== undefined;
    if (foreign !== undefined) return foreign;
    const { key, value, keyEncoding, valueEncoding, ttlMs, ...unread } = object;
    const mayBeForeign = this.#hasForeign || suggestsForeign(Object.keys(object), key);
    if (mayBeForeign && valueEncoding === undefined && isEncodedText(value)) {
      return bad(MAY_BE_ENCODED);
    }
    if (typeof value !== 'string' && typeof valueEncoding === 'string') {
      return bad('"valueEncoding" needs a "value" that is a string');
    }
    const isText = typeof value === 'string' || value === undefined;
    const text = isText ? value : restore(JSON.stringify(exact['value']));
    const parsed = recordOf({ key, value: text, keyEncoding, valueEncoding, ttlMs });
    return leavingOut(parsed, Object.entries(unread));
  }
}

function isObject(json: unknown): json is JsonObject {
  return typeof json === 'object' && json !== null && !Array.isArray(json);
}

/** Whether a token is a number that a JavaScript number cannot hold. */
function isRounded(token: string): boolean {
  const number = Number(token);
  if (token.startsWith('"') || String(number) === token) return false;
  const isOutOfRange = number === 0 ? /^-?[0.]*[1-9]/.test(token) : !Number.isFinite(number);
  return isOutOfRange || token.length > SAFE_DIGITS;
}

/**
 * Turns the strings that `withExactNumbers` substituted for long numbers back into those numbers,
 * in a JSON text.
 */
type Restore = (json: string) => string;

const unchanged: Restore = (json) => json;

/**
 * `JSON.parse` rounds numbers beyond 2^53 and long fractions. Such a number becomes a string with a
 * unique marker, and is converted back when its value is written.
 */
function withExactNumbers(text: string, rounded: unknown): [unknown, Restore] {
  if (!text.match(TOKENS)?.some(isRounded)) return [rounded, unchanged];
  const canonical = JSON.stringify(rounded);
  let mark = 'number:';
  while (canonical.includes(mark)) mark = `_${mark}`;
  const exact = text.replaceAll(TOKENS, (token) =>
    isRounded(token) ? `"${mark}${token}"` : token,
  );
  const marked = new RegExp(`"${mark}([^"]*)"`, 'g');
  return [JSON.parse(exact), (json) => json.replaceAll(marked, '$1')];
}
