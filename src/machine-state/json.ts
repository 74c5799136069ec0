/** Validates and freezes JSON values, so that all replicas store identical values. */
import { messageOf, MIB } from '../base/index.ts';
import { hashOfNumber, hashOfText, isNet, mix } from './digest.ts';
import { compactString } from './strings.ts';

/**
 * The size limit of a value, checked on every replica. JavaScript cannot build a string of 512 MiB,
 * and JSON can expand one character to six. Only the replica that responds to a command encodes its
 * result, so without this limit that replica alone would fail.
 */
const MAX_MIB = 64;
/**
 * Only strings in the first this many bytes of a value go through `compactString`, which may copy
 * them.
 */
const COMPACTED_BYTES = 8 * MIB;
/**
 * The maximum nesting depth of a value. Without a limit, a cyclic value would overflow the stack.
 */
export const MAX_DEPTH = 100;
/** The size in JSON of a number, a boolean or null, roughly. */
const SCALAR_BYTES = 5;
/** The size in JSON of a string's quotes and comma. */
const QUOTE_BYTES = 3;
/**
 * Setting this index makes V8 store an object's integer keys in a hash table: see `hashIndexes`.
 */
const FAR_INDEX = 2 ** 30;

/**
 * The hashes of `true`, `false`, and null or a container: arbitrary numbers that are rare as
 * values.
 */
const [TRUE_HASH, FALSE_HASH, OTHER_HASH] = [0x1b873593, 0x2545f491, 0x27d4eb2f];

let size = 0;
let hash = 0;

/** The approximate JSON size of the value last passed to `sealed` or `checkJson`. */
export function lastSize(): number {
  return size;
}

/** The hash of the value last passed to `sealed` or `checkJson`, for digests of level 4. */
export function lastHash(): number {
  return hash;
}

/**
 * Returns a frozen copy that equals a JSON round trip of the value, so that all replicas see the
 * same, including those restored from a snapshot. It has no `undefined`, -0, getters or hidden
 * properties, and shares no object with other values. The original is frozen too where the round
 * trip does not alter it, so that a change to it throws instead of being silently lost.
 *
 * @throws TypeError that names the part that JSON cannot express
 */
export function sealed(value: unknown): unknown {
  return sized(value, 'copy');
}

/** Freezes a value that `JSON.parse` returned, without the cost of a copy. */
export function sealedJson(value: unknown): unknown {
  return sized(value, 'freeze');
}

/**
 * Checks that JSON can express the value. Properties that are `undefined` are ignored.
 *
 * @throws TypeError that names the part that JSON cannot express
 */
export function checkJson(value: unknown): void {
  sized(value, 'check');
}

type Purpose = 'copy' | 'freeze' | 'check';

function sized(value: unknown, purpose: Purpose): unknown {
  size = 0;
  hash = 1;
  const kept = visit(value, '', 0, purpose);
  if (size > MAX_MIB * MIB) throw rejection('', `longer than ${MAX_MIB} MiB`);
  return kept;
}

/** Returns an error that names the state value which `sealed` rejected. */
export function notJsonError(what: string, cause: unknown): TypeError {
  return new TypeError(`${what} cannot be kept as JSON: ${messageOf(cause)}`, { cause });
}

/** Whether the last visited value would survive a JSON round trip unchanged. */
let isUnaltered = true;

function visit(value: unknown, name: string | number, depth: number, purpose: Purpose): unknown {
  isUnaltered = true;
  if (typeof value === 'string') {
    size += value.length + QUOTE_BYTES;
    if (purpose !== 'freeze' && !isNet) hash = mix(hash, hashOfText(value));
    return purpose === 'copy' && size <= COMPACTED_BYTES ? compactString(value) : value;
  }
  size += SCALAR_BYTES;
  if (typeof value === 'number') {
    if (!Number.isFinite(value)) throw rejection(name, `${value}, which is no JSON number`);
    hash = mix(hash, hashOfNumber(value));
    if (value !== 0) return value;
    isUnaltered = Object.is(value, 0);
    return 0;
  }
  hash = mix(hash, value === true ? TRUE_HASH : value === false ? FALSE_HASH : OTHER_HASH);
  if (typeof value === 'boolean' || value === null) return value;
  if (typeof value !== 'object') {
    throw rejection(name, value === undefined ? 'undefined' : `a ${typeof value}`);
  }
  if (depth === MAX_DEPTH) {
    throw rejection(name, `nested deeper than ${MAX_DEPTH} levels, or contains itself`);
  }
  return Array.isArray(value)
    ? visitArray(value, depth + 1, purpose)
    : visitObject(value, name, depth + 1, purpose);
}

function visitArray(array: readonly unknown[], depth: number, purpose: Purpose): unknown {
  const copy: unknown[] = [];
  let isSame = true;
  for (let i = 0; i < array.length; i++) {
    const kept = visit(array[i], i, depth, purpose);
    if (purpose === 'copy') copy.push(kept);
    isSame &&= isUnaltered;
  }
  // `slice` drops the spare capacity that `push` has left in the copy, which saves heap.
  return finished(array, copy.length > 0 ? copy.slice() : copy, isSame, purpose);
}

function visitObject(
  object: object,
  name: string | number,
  depth: number,
  purpose: Purpose,
): unknown {
  const prototype: unknown = Object.getPrototypeOf(object);
  const isOrdinary = prototype === Object.prototype;
  if (!isOrdinary && !isPlain(prototype)) {
    const kind = Object.prototype.toString.call(object).slice(8, -1);
    const called = kind === 'Object' ? (object.constructor?.name ?? kind) : kind;
    throw rejection(name, `no plain object but ${called}`);
  }
  const fields = object as Readonly<Record<string, unknown>>;
  const copy: Record<string, unknown> = {};
  let isSame = isOrdinary;
  let isFirst = true;
  for (const key in fields) {
    if (!isOrdinary && !Object.hasOwn(fields, key)) continue;
    const item = fields[key];
    if (item === undefined) {
      isSame = false;
      continue;
    }
    size += key.length + QUOTE_BYTES;
    hash = mix(hash, key.length);
    const kept = visit(item, key, depth, purpose);
    isSame &&= isUnaltered;
    if (purpose !== 'copy') continue;
    // Only the first key needs this test, since integer keys are enumerated before all other names.
    if (isFirst && mayBeIndex(key)) hashIndexes(copy);
    isFirst = false;
    if (key === '__proto__') define(copy, key, kept);
    else copy[key] = kept;
  }
  return finished(object, copy, isSame, purpose);
}

/** Whether V8 may treat a property name as an array index. */
export function mayBeIndex(name: string): boolean {
  if (name.length > 10 || name === '') return false;
  const first = name.charCodeAt(0);
  return first >= 0x30 && first <= 0x39;
}

/** Forces a hash table for integer keys. Otherwise `{ 1000: true }` gets an array of 12 kB. */
function hashIndexes(object: Record<number, unknown>): void {
  object[FAR_INDEX] = 0;
  delete object[FAR_INDEX];
}

/** Defines an own property named `__proto__`. A plain assignment would change the prototype. */
function define(object: object, key: string, value: unknown): void {
  Object.defineProperty(object, key, {
    value,
    enumerable: true,
    configurable: true,
    writable: true,
  });
}

/**
 * Returns the result for a visited object or array, and freezes it as `purpose` requires.
 *
 * When copying, the original is frozen only if it survives a JSON round trip unchanged (`isSame`),
 * as in release 0.2.0. Keep this rule: otherwise a command that later changes such an original
 * would throw on some replicas and succeed on others.
 */
function finished(original: object, copy: object, isSame: boolean, purpose: Purpose): unknown {
  isUnaltered = isSame;
  if (purpose === 'check') return original;
  if (purpose === 'freeze') return Object.freeze(original);
  if (isSame) Object.freeze(original);
  return Object.freeze(copy);
}

/**
 * Whether objects with this prototype are plain objects, including those from another `vm` context.
 */
export function isPlain(prototype: unknown): boolean {
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function rejection(name: string | number, what: string): TypeError {
  const part = typeof name === 'number' ? `[${name}]` : name === '' ? 'it' : `'${name}'`;
  return new TypeError(`${part} is ${what}`);
}
