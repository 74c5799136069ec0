import { FIRST_CLIENT_KEY, isReserved, KIND_LENGTH, nameIn } from '../schema/reserved-keys.ts';
import type { KeyRange } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

const SLASH = '/';
/** The byte after `/`. */
const AFTER_SLASH = '0';
/** The byte after the zero byte that ends a name in a reserved key. */
const AFTER_NAME = '\x01';

/**
 * Returns a key's prefix in the hash tree: the part before its first slash, or '' without a slash.
 * For a reserved key it is the kind.
 */
export function prefixOf(key: ByteString): ByteString {
  if (isReserved(key)) return key.slice(0, KIND_LENGTH);
  const slash = key.indexOf(SLASH);
  return slash < 0 ? '' : key.slice(0, slash);
}

/**
 * Returns a key's sub-prefix in the hash tree: the part between its first two slashes, or ''. For a
 * reserved key it is the name of its table, map or machine.
 */
export function subPrefixOf(key: ByteString): ByteString {
  if (isReserved(key)) return key.includes('\0', KIND_LENGTH) ? nameIn(key) : '';
  const first = key.indexOf(SLASH);
  if (first < 0) return '';
  const second = key.indexOf(SLASH, first + 1);
  return second < 0 ? '' : key.slice(first + 1, second);
}

/**
 * The range that contains the keys of a sub-prefix. If `subPrefix` is '', the range contains other
 * keys too, because keys without a second slash sort among the keys of all sub-prefixes.
 */
export function rangeOf(prefix: ByteString, subPrefix: ByteString): KeyRange {
  if (isReserved(prefix)) {
    const start = subPrefix === '' ? prefix : `${prefix}${subPrefix}\0`;
    return { start, end: subPrefix === '' ? after(prefix) : `${prefix}${subPrefix}${AFTER_NAME}` };
  }
  if (subPrefix !== '') {
    const start = prefix + SLASH + subPrefix;
    return { start: start + SLASH, end: start + AFTER_SLASH };
  }
  if (prefix === '') return { start: FIRST_CLIENT_KEY, end: undefined };
  return { start: prefix + SLASH, end: prefix + AFTER_SLASH };
}

/**
 * Returns where the scan of a sub-prefix continues after it meets `key`, which belongs to another
 * sub-prefix. This skips all keys that share the prefix or sub-prefix of `key`, if they are
 * adjacent.
 */
export function keyAfterGroup(key: ByteString, prefix: ByteString): ByteString | undefined {
  const own = prefixOf(key);
  if (own !== prefix) return rangeOf(own, '').end;
  const subPrefix = subPrefixOf(key);
  return subPrefix === '' ? undefined : rangeOf(own, subPrefix).end;
}

function after(prefix: ByteString): ByteString {
  const last = prefix.length - 1;
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}
