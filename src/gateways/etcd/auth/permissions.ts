/** Converts between the permissions of etcd's roles and the registry's grants on keys. */
import { bytesToByteString, byteStringToBytes } from '../../../base/index.ts';
import type { Grant, KeyRange, Verb } from '../../../registry/schema/index.ts';
import type { Draft } from '../api/index.ts';

/**
 * The operations that each of etcd's permission types allows, indexed by type: read, write, both.
 */
const VERBS: readonly (readonly Verb[])[] = [['read'], ['write'], ['read', 'write']];
/**
 * The key of one zero byte. As the start of an etcd range it means the first key, and as the end it
 * means no upper bound.
 */
const ZERO = '\0';

/** Returns the verbs that an etcd permission type allows; undefined for an unknown type. */
export function verbsOf(type: number): readonly Verb[] | undefined {
  return VERBS[type];
}

export function rangeOf(key: Uint8Array, end: Uint8Array): KeyRange {
  const start = bytesToByteString(key);
  if (end.length === 0) return { start, end: `${start}\0` };
  const last = bytesToByteString(end);
  return { start: start === ZERO ? '' : start, end: last === ZERO ? undefined : last };
}

export function isSameRange(one: KeyRange, other: KeyRange): boolean {
  return one.start === other.start && one.end === other.end;
}

/**
 * Converts a grant to an etcd permission. Returns undefined if etcd cannot express the grant: etcd
 * has only read and write on keys.
 */
export function permissionOf({ kind, verbs, start, end }: Grant): Draft<'Permission'> | undefined {
  const both = verbs.filter((verb) => verb !== 'lock');
  const permType = VERBS.findIndex((known) => known.join() === both.join());
  if (kind !== 'keys' || permType < 0) return undefined;
  const isOne = end === `${start}\0`;
  const last = isOne ? '' : (end ?? ZERO);
  const first = start === '' && !isOne ? ZERO : start;
  return { permType, key: byteStringToBytes(first), range_end: byteStringToBytes(last) };
}
