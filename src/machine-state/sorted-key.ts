/** The keys of a `SortedMap`, and their order: numbers, then text, then tuples of both. */
import { compactString } from './strings.ts';
import type { StateKey } from './table.ts';

/** A number, text, or a tuple of both. */
export type SortedKey = StateKey | readonly StateKey[];

/** A sentinel that sorts after every number and string, for the upper bound of a tuple prefix. */
const ABOVE_ALL: unique symbol = Symbol('above all');
type Part = StateKey | typeof ABOVE_ALL;
/** A position in the key order: at a key, or between keys. */
export type Bound = StateKey | readonly Part[];

/** The approximate size of a number in JSON, in bytes. */
const NUMBER_BYTES = 8;
const QUOTE_BYTES = 3;
const LAST_UNIT = 0xffff;

/** Negative if `a` comes before `b`, and 0 if they are the same key. */
export function compareKeys(a: Bound, b: Bound): number {
  if (typeof a !== 'object') return typeof b === 'object' ? -1 : compareParts(a, b);
  if (typeof b !== 'object') return 1;
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    const order = compareParts(a[i]!, b[i]!);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** Text is compared by UTF-16 code units, as `<` does, which is independent of the locale. */
function compareParts(a: Part, b: Part): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  if (typeof a === 'string' && typeof b === 'string') return a < b ? -1 : a === b ? 0 : 1;
  return rankOf(a) - rankOf(b);
}

function rankOf(part: Part): number {
  if (typeof part === 'number') return 0;
  return typeof part === 'string' ? 1 : 2;
}

/** @throws TypeError for anything but a key */
export function checkKey(key: unknown): asserts key is SortedKey {
  if (!Array.isArray(key)) {
    checkPart(key);
    return;
  }
  // By index, because `for of` would rely on an iterator that the user may have replaced.
  for (let i = 0; i < key.length; i++) checkPart(key[i]);
}

function checkPart(part: unknown): void {
  if (typeof part === 'string' || Number.isFinite(part)) return;
  const given = typeof part === 'number' || part === null ? part : typeof part;
  const text = 'a key of a SortedMap is text, a finite number or a list of both';
  throw new TypeError(`${text}, not ${given}`);
}

/** Returns a copy that the user's program cannot change. -0, which JSON lacks, becomes 0. */
export function ownKey(key: SortedKey): SortedKey {
  if (typeof key !== 'object') return ownPart(key);
  const own = copyOf(key);
  for (let i = 0; i < own.length; i++) own[i] = ownPart(own[i]!);
  return own;
}

function ownPart(part: StateKey): StateKey {
  if (typeof part === 'string') return compactString(part);
  return part === 0 ? 0 : part;
}

/** Returns a stored key to give to the user's program. Tuples are copied. */
export function givenKey(key: SortedKey): SortedKey {
  return typeof key === 'object' ? copyOf(key) : key;
}

function copyOf(key: readonly StateKey[]): StateKey[] {
  // Most tuples are pairs or index jobs. A literal copies ten times as fast as `Array.from`.
  if (key.length === 2) return [key[0]!, key[1]!];
  return key.length === 4 ? [key[0]!, key[1]!, key[2]!, key[3]!] : Array.from(key);
}

/** The approximate size of a key in JSON. */
export function keySize(key: SortedKey): number {
  if (typeof key === 'number') return NUMBER_BYTES;
  if (typeof key === 'string') return key.length + QUOTE_BYTES;
  let size = QUOTE_BYTES;
  for (let i = 0; i < key.length; i++) size += keySize(key[i]!);
  return size;
}

/** Returns the first position after all keys with this prefix. */
export function endOfPrefix(prefix: string | readonly StateKey[]): Bound {
  if (typeof prefix === 'object') return [...prefix, ABOVE_ALL];
  for (let at = prefix.length - 1; at >= 0; at--) {
    const unit = prefix.charCodeAt(at);
    if (unit < LAST_UNIT) return prefix.slice(0, at) + String.fromCharCode(unit + 1);
  }
  // The prefix is empty or all U+FFFF, so no string ends its range. Use `[]`, the lowest tuple.
  return [];
}
