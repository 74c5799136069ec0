import { bytesToByteString } from '../../../base/index.ts';
import { FIRST_CLIENT_KEY, type KeyRange } from '../../../registry/schema/index.ts';
import { etcdError } from '../api/index.ts';

/** The `range_end` of a range without an upper bound. */
const NO_UPPER_BOUND = '\0';

/**
 * Returns the range of a request: the single `key` if `end` is empty, and otherwise [key, end). The
 * registry's reserved keys are excluded, so a range may become empty.
 */
export function keyRange(key: Uint8Array, end: Uint8Array): KeyRange {
  const first = bytesToByteString(key);
  const start = first < FIRST_CLIENT_KEY ? FIRST_CLIENT_KEY : first;
  const last = end.length === 0 ? `${first}\0` : bytesToByteString(end);
  if (last === NO_UPPER_BOUND) return { start, end: undefined };
  return { start, end: last < start ? start : last };
}

export function requireKey(key: Uint8Array): void {
  if (key.length === 0) throw etcdError('emptyKey');
}
