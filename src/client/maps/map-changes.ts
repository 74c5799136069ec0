/** Converts records and events of the registry to changes of a map's entries. */
import {
  bytesToByteString,
  byteStringToUtf8,
  HoldfastError,
  MalformedBytesError,
  unreachable,
} from '../../base/index.ts';
import {
  type ByteString,
  mapEntryPrefix,
  mapMarkKey,
  MAX_NAME_BYTES,
} from '../../registry/schema/index.ts';
import type { Decoded } from './map-values.ts';
import type { InvalidMapEntry, MapEntry, MapEvent } from '../api/maps.ts';
import type { WatchEvent } from '../api/watches.ts';
import { encodeKey, textOf } from '../values/records.ts';

/**
 * The state of one entry at one revision. `key` is unique, also for keys that are not valid UTF-8.
 */
export type MapChange<T> = { readonly key: string; readonly revision: number } & (
  | { readonly type: 'put'; readonly entry: MapEntry<T> }
  | { readonly type: 'invalid'; readonly entry: InvalidMapEntry }
  | { readonly type: 'remove'; readonly entry: { readonly key: string; readonly revision: number } }
);

export type Decode<T> = (value: Uint8Array) => Decoded<T>;

const NO_TEXT_ISSUES = [{ path: [], message: 'the key is not UTF-8 text' }];

/** The fields of a key record that describe a map entry. */
interface StoredEntry {
  /** The key in the registry, with the map's prefix. */
  readonly key: ByteString;
  readonly value: Uint8Array;
  readonly modRevision: number;
}

export function recordChange<T>(
  map: ByteString,
  { key: whole, value, modRevision: revision }: StoredEntry,
  decode: Decode<T>,
): MapChange<T> {
  const { id, shown: key, isText } = entryKey(map, whole);
  const decoded = decode(value);
  if (!isText || decoded.type === 'invalid') {
    const issues = decoded.type === 'invalid' ? decoded.issues : NO_TEXT_ISSUES;
    return { type: 'invalid', key: id, revision, entry: { key, revision, issues } };
  }
  return { type: 'put', key: id, revision, entry: { key, value: decoded.value, revision } };
}

/**
 * Converts a watch event on the map's keys to a change of an entry. Returns undefined for the
 * marker key, which only records that the map exists.
 */
export function watchedChange<T>(
  map: ByteString,
  event: WatchEvent,
  decode: Decode<T>,
): MapChange<T> | undefined {
  const { revision, record } = event;
  const whole = bytesToByteString(record.keyBytes);
  if (whole === mapMarkKey(map)) return undefined;
  if (event.type === 'put') {
    return recordChange(map, { key: whole, value: record.value, modRevision: revision }, decode);
  }
  const { id, shown: key } = entryKey(map, whole);
  return { type: 'remove', key: id, revision, entry: { key, revision } };
}

export function eventOf<T>(change: MapChange<T>): MapEvent<T> {
  switch (change.type) {
    case 'put':
      return { type: 'put', ...change.entry };
    case 'invalid':
      return { type: 'invalid', ...change.entry };
    case 'remove':
      return { type: 'remove', ...change.entry };
    default:
      return unreachable(change);
  }
}

/** @throws HoldfastError `invalid-argument` for an invalid name */
export function encodeMapName(name: string): ByteString {
  if (typeof name === 'string' && name !== '' && !name.includes('\0')) {
    const encoded = encodeKey(name, "a map's name");
    if (encoded.length <= MAX_NAME_BYTES) return encoded;
  }
  const rule = `text of 1 to ${MAX_NAME_BYTES} bytes without a zero byte`;
  throw new HoldfastError('invalid-argument', `a map's name must be ${rule}, not ${shown(name)}`);
}

/** @throws HoldfastError `invalid-key` for a key that is not text */
export function encodeMapKey(key: string): ByteString {
  if (typeof key === 'string') return encodeKey(key);
  throw new HoldfastError('invalid-key', `a map key must be a string, not ${shown(key)}`);
}

function shown(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value.slice(0, 80)) : typeof value;
}

/** The key of an entry: a unique id, and the text to show. */
export interface EntryKey {
  /**
   * The key's text. For a key that is not valid UTF-8, a string that differs from every valid key.
   */
  readonly id: string;
  readonly shown: string;
  readonly isText: boolean;
}

/**
 * Prefix for the ids of keys that are not valid UTF-8. It is an unpaired surrogate, so such an id
 * cannot equal a valid key.
 */
const NO_TEXT = '\ud800';

/**
 * Extracts an entry's key from its registry key.
 * @param whole the key in the registry, with the map's prefix
 */
export function entryKey(map: ByteString, whole: ByteString): EntryKey {
  const bytes = whole.slice(mapEntryPrefix(map).length);
  try {
    const text = byteStringToUtf8(bytes);
    return { id: text, shown: text, isText: true };
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    return { id: NO_TEXT + bytes, shown: textOf(bytes), isText: false };
  }
}
