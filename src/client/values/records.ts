/**
 * Converts the API's keys and values to the registry's bytes, and the registry's records to their
 * public type.
 */
import {
  bugError,
  bytesToByteString,
  byteStringToBytes,
  HoldfastError,
  isBytes,
  messageOf,
  prefixEnd,
  utf8ToByteString,
} from '../../base/index.ts';
import {
  FIRST_CLIENT_KEY,
  type ByteString,
  type KeyRecord,
  type KeyView,
  type LockHolder,
} from '../../registry/schema/index.ts';
import { jsonText } from './json-text.ts';
import type { Codec, Key, Value } from '../api/common.ts';
import type { LockRef, RegistryRecord } from '../api/keys.ts';
import { show } from './arguments.ts';
import { readableFields } from './readable-json.ts';

const KEY_RULE = 'a key is a string or Uint8Array of at least one byte';
const SURROGATE_RULE = 'half of a surrogate pair has no UTF-8: give bytes as Uint8Array';
const LONE_SURROGATE = /\p{Surrogate}/u;
/** `ignoreBOM` keeps a leading U+FEFF in a key or value, which the decoder would otherwise drop. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const encoder = new TextEncoder();
const NO_BYTES = new Uint8Array(0);

/**
 * Converts a key to the registry's byte string. `what` names the argument in the error.
 *
 * @throws HoldfastError `invalid-key` for an empty key, for text with an unpaired surrogate, and
 * for a key that is neither text nor bytes.
 */
export function encodeKey(key: Key, what = 'key'): ByteString {
  if (typeof key === 'string' && key !== '') {
    // UTF-8 would replace each unpaired surrogate by the same character, so that different keys
    // become equal.
    if (LONE_SURROGATE.test(key)) {
      const shown = JSON.stringify(key);
      throw new HoldfastError('invalid-key', `${what} is ${shown}: ${SURROGATE_RULE}`);
    }
    return utf8ToByteString(key);
  }
  if (isBytes(key) && key.length > 0) return bytesToByteString(key);
  throw new HoldfastError('invalid-key', `${what} is ${show(key)}: ${KEY_RULE}`);
}

/** Like `encodeKey`, but accepts an empty prefix, which all keys have. */
export function encodePrefix(prefix: Key | undefined): ByteString {
  if (prefix === undefined || prefix === '') return '';
  if (isBytes(prefix) && prefix.length === 0) return '';
  return encodeKey(prefix, 'prefix');
}

/** Copies byte bounds for calls that read lazily, so that the caller may reuse its buffers. */
export function withOwnBounds<Options extends PageBounds>(options: Options): Options {
  let own = options;
  for (const name of ['prefix', 'start', 'after', 'end'] as const) {
    const bound = options[name];
    if (isBytes(bound)) own = { ...own, [name]: new Uint8Array(bound) };
  }
  return own;
}

/** The options that choose the keys of a page; see `ListOptions`. */
interface PageBounds {
  readonly prefix?: Key | undefined;
  readonly start?: Key | undefined;
  readonly after?: Key | undefined;
  readonly end?: Key | undefined;
  readonly descending?: boolean | undefined;
}

interface KeyBounds {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
}

/**
 * Returns the range of keys with a prefix. Without a prefix it contains all keys that are not
 * reserved.
 */
export function prefixRange(prefix: Key | undefined): KeyBounds {
  const start = encodePrefix(prefix);
  return start === ''
    ? { start: FIRST_CLIENT_KEY, end: undefined }
    : { start, end: prefixEnd(start) };
}

/** Returns the range of keys with a prefix that lie from `start` to below `end`, after `after`. */
export function pageRange(options: PageBounds): KeyBounds {
  let { start, end } = prefixRange(options.prefix);
  if (options.start !== undefined) {
    const first = encodeKey(options.start, 'start');
    if (first > start) start = first;
  }
  if (options.end !== undefined) end = lowerEnd(end, encodeKey(options.end, 'end'));
  if (options.after !== undefined) {
    const after = encodeKey(options.after, 'after');
    if (options.descending === true) end = lowerEnd(end, after);
    else if (after >= start) start = `${after}\0`;
  }
  // If the bounds cross, clamp `start` to `end`, which gives an empty range.
  return { start: lowerEnd(end, start), end };
}

/** An undefined end lies above all keys. */
function lowerEnd(end: ByteString | undefined, key: ByteString): ByteString {
  return end !== undefined && end < key ? end : key;
}

/**
 * Encodes a value: bytes unchanged, text as UTF-8, anything else as JSON text. The result is always
 * a copy, since the call may be sent later and the caller may reuse its buffer immediately.
 *
 * @throws HoldfastError `invalid-argument` for a value that UTF-8 or JSON would drop or alter
 */
export function encodeValue(value: Value | object, what = 'value'): Uint8Array {
  if (typeof value === 'string') {
    if (!LONE_SURROGATE.test(value)) return encoder.encode(value);
    throw new HoldfastError('invalid-argument', `${what}: ${SURROGATE_RULE}`);
  }
  if (isBytes(value)) return new Uint8Array(value);
  try {
    return encoder.encode(jsonText(value));
  } catch (cause) {
    const why = messageOf(cause);
    throw new HoldfastError('invalid-argument', `${what} is not JSON: ${why}`, { cause });
  }
}

/** Encodes a `metadata` option; no bytes when it is absent. */
export function encodeMetadata(metadata: Value | undefined): Uint8Array {
  return metadata === undefined ? NO_BYTES : encodeValue(metadata, 'metadata');
}

/** Decodes a byte string as text. Bytes that are not valid UTF-8 become U+FFFD. */
export function textOf(bytes: ByteString): string {
  for (let i = 0; i < bytes.length; i++) {
    if (bytes.charCodeAt(i) >= 0x80) return decoder.decode(byteStringToBytes(bytes));
  }
  return bytes;
}

class ReadRecord implements RegistryRecord {
  readonly key: string;
  readonly #key: ByteString;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly session: number | undefined;
  readonly untilClusterTime: number | undefined;
  readonly ttlMs: number | undefined;
  readonly lock: LockRef | undefined;
  readonly node: string;
  readonly clusterTime: number;

  /** @param value the record's value, as a copy that the user may keep */
  constructor(
    record: KeyRecord,
    value: Uint8Array,
    lock: LockHolder | undefined,
    now: number | undefined,
  ) {
    this.key = textOf(record.key);
    this.#key = record.key;
    this.value = value;
    this.createRevision = record.createRevision;
    this.modRevision = record.modRevision;
    this.version = record.version;
    this.session = record.session === 0 ? undefined : record.session;
    const { expiresAt } = record;
    this.untilClusterTime = expiresAt;
    this.ttlMs =
      expiresAt === undefined || now === undefined ? undefined : Math.max(expiresAt - now, 0);
    this.lock = lock === undefined ? undefined : lockRef(lock);
    this.node = textOf(record.node);
    this.clusterTime = record.time;
  }

  get keyBytes(): Uint8Array {
    return byteStringToBytes(this.#key);
  }

  text(): string {
    return decoder.decode(this.value);
  }

  toString(): string {
    return this.text();
  }

  valueOf(): never {
    const remedy = 'read the value with record.text() or record.json(), or count with increment()';
    throw usedAsValue(this.key, remedy);
  }

  json(): unknown {
    return JSON.parse(this.text());
  }

  toJSON(): unknown {
    return readableFields(this);
  }

  as<T>(codec: Codec<T>): T {
    return codec.decode(this.value);
  }
}

/** Returns a record that differs only in its value. */
export function withValue(record: RegistryRecord, value: Value | object): RegistryRecord {
  const { createRevision, modRevision, version, session = 0, ttlMs = 0 } = record;
  const { untilClusterTime: expiresAt, clusterTime: time } = record;
  const [key, node] = [bytesToByteString(record.keyBytes), utf8ToByteString(record.node)];
  const fields = { key, createRevision, modRevision, version, session, expiresAt, node, time };
  const now = expiresAt && expiresAt - ttlMs;
  return new ReadRecord(fields as KeyRecord, encodeValue(value), record.lock as LockHolder, now);
}

/** Rejects arithmetic and `+`, which in JavaScript would give NaN or text without an error. */
export function usedAsValue(key: string, remedy: string): HoldfastError {
  const fact = `the record of '${key}' was used as its value`;
  return new HoldfastError('invalid-argument', `${fact}: ${remedy}`);
}

export function lockRef(holder: LockHolder): LockRef {
  return { session: holder.session, token: holder.token };
}

/**
 * Converts a registry record to its public type. `now` is the cluster time of the response that
 * contained it, if known.
 */
export function toReadRecord(
  record: KeyRecord,
  lock: LockHolder | undefined,
  now?: number,
): RegistryRecord {
  // Copied, because the decoded value is a view into the whole received message.
  return new ReadRecord(record, new Uint8Array(record.value), lock, now);
}

/**
 * Converts a `KeyView` to a public record. Returns undefined if the key is absent, even if its lock
 * is held.
 */
export function viewToReadRecord(view: KeyView, now?: number): RegistryRecord | undefined {
  return view.record === undefined ? undefined : toReadRecord(view.record, view.lock, now);
}

/**
 * Converts the result of a put to a public record. The remaining TTL counts from the record's own
 * time, since the record was just written.
 */
export function putViewToReadRecord({ record, lock }: KeyView): RegistryRecord {
  if (record === undefined) throw bugError('unexpected response: the put returned no record');
  // Copy the value if it is a view into a received message, which never begins at offset 0. A value
  // at offset 0 is the copy that `put` made of its argument, and needs no second copy.
  const { value } = record;
  const own = value.byteOffset === 0 ? value : new Uint8Array(value);
  return new ReadRecord(record, own, lock, record.time);
}
