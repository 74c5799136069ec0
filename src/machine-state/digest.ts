/**
 * A 32-bit digest of the current command's changes, used to compare replicas. It is a sum. At level
 * 4 each call adds to it. From level 5 on an entry that enters the state adds its hash, and one
 * that leaves subtracts it. Digests are stored in the log: a new algorithm needs a new level.
 */

/**
 * The most characters of a text that its hash covers. A longer text is sampled at even distances.
 */
const SAMPLED_CHARS = 64;
/**
 * The minimum distance between the characters sampled for a long text's hash. It applies up to 256
 * characters, and is small enough to hit every id or timestamp in the text.
 */
const MIN_STEP = 4;
const PRIME = 0x01000193;

const float = new DataView(new ArrayBuffer(8));
let digest = 0;
/** Whether the current command's digest covers its net change. */
export let isNet = false;
let events = 0;

/** The kinds of changes. */
export const Change = {
  set: 1,
  delete: 2,
  clear: 3,
  property: 4,
  result: 5,
  effect: 6,
  event: 7,
  timer: 8,
  cancel: 9,
  key: 10,
} as const;

export function resetDigest(ofNetChange: boolean): void {
  digest = 0;
  isNet = ofNetChange;
  events = 0;
}

export function currentDigest(): number {
  return digest;
}

/**
 * Adds one change to the digest. `subject` is the hash of what changed, such as a key, and `value`
 * the hash of its new value. A net digest has `countEntry` instead for changes of the state.
 */
export function addChange(kind: number, subject = 0, value = 0): void {
  if (isNet && (kind <= Change.property || kind === Change.effect)) return;
  let hash = mix(mix(kind, subject), value);
  if (isNet && (kind === Change.event || kind === Change.key)) hash = stir(stir(hash, 0), ++events);
  add(hash, 1);
}

/** Counts an entry that enters or leaves a map or property. `name` is the hash of its name. */
export function countEntry(name: number, key: unknown, value: unknown, sign: 1 | -1): void {
  if (isNet) add(mixValue(mixValue(name, key), value), sign);
}

function add(hash: number, sign: 1 | -1): void {
  digest = (digest + Math.imul(hash ^ (hash >>> 15), sign * 0x2c1b3c6d)) | 0;
}

/** Mixes a JSON value into a hash. Values with the same JSON text have the same result. */
export function mixValue(hash: number, value: unknown): number {
  if (typeof value === 'string') return stir(stir(hash, 1), hashOfText(value));
  if (typeof value === 'number') return stir(stir(hash, 2), hashOfNumber(value));
  if (typeof value !== 'object' || value === null) return stir(hash, hashOfText(String(value)));
  let mixed = stir(hash, 7);
  if (Array.isArray(value)) return stir(value.reduce<number>(mixValue, mixed), 8);
  for (const name in value) {
    const part = (value as Record<string, unknown>)[name];
    if (part !== undefined) mixed = mixValue(stir(mixed, hashOfText(name)), part);
  }
  return stir(mixed, 9);
}

/** Like `mix`, but small changes of consecutive parts do not cancel each other. */
function stir(hash: number, part: number): number {
  const product = Math.imul(hash ^ part, 0x85ebca6b);
  return ((product ^ (product >>> 13)) + PRIME) | 0;
}

export function mix(hash: number, part: number): number {
  return Math.imul((hash << 5) | (hash >>> 27), PRIME) ^ part;
}

export function hashOfNumber(number: number): number {
  if ((number | 0) === number) return number | 0;
  float.setFloat64(0, number);
  return mix(float.getInt32(0), float.getInt32(4));
}

function stepFor(length: number): number {
  return length <= SAMPLED_CHARS ? 1 : Math.max(MIN_STEP, Math.ceil(length / SAMPLED_CHARS));
}

export function hashOfText(text: string): number {
  const step = stepFor(text.length);
  let hash = text.length;
  for (let at = text.length - 1; at >= 0; at -= step) {
    hash = Math.imul(hash ^ text.charCodeAt(at), PRIME);
  }
  return hash;
}

export function hashOfBytes(bytes: Uint8Array): number {
  const step = stepFor(bytes.length);
  let hash = bytes.length;
  for (let at = bytes.length - 1; at >= 0; at -= step) hash = Math.imul(hash ^ bytes[at]!, PRIME);
  return hash;
}

/** The hash of the key of a `StateMap` or a `SortedMap`. */
export function hashOfKey(key: string | number | readonly (string | number)[]): number {
  if (typeof key === 'string') return hashOfText(key);
  if (typeof key === 'number') return hashOfNumber(key);
  return key.reduce<number>((hash, part) => mix(hash, hashOfKey(part)), key.length);
}
