/**
 * Rejects keys, names and range bounds in queries that exceed `maxKeyBytes`, unless such a key
 * exists because the limit was lowered. Also defines the size limit of a response page.
 */
import { limitFields, MIB, supports } from '../../base/index.ts';
import { parseQueueKey } from '../schema/lock-queue-keys.ts';
import { registryError } from '../limit-checks.ts';
import { isReserved, MAX_NAME_BYTES } from '../schema/reserved-keys.ts';
import type { RegistryState } from '../state.ts';
import type { KeyRange, RegistryError } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

/** A response page ends before the item that would exceed this size, but has at least one item. */
export const MAX_PAGE_BYTES: number = MIB;

/** The most bytes that a reserved key adds to the client's key: a kind, a name and numbers. */
const AROUND_KEY_BYTES = MAX_NAME_BYTES + 25;

type KeyExists = (key: ByteString) => boolean;

/** For queries and watches. Returns an error if a bound of the range is too long for a key. */
export function checkBounds(state: RegistryState, range: KeyRange): RegistryError | undefined {
  if (isShort(state, range)) return undefined;
  return checkLongRange(state, range, (key) => state.store.find(key) !== undefined);
}

/**
 * Like `checkBounds`, for transactions. All replicas must agree on the result, so this ignores
 * deleted keys: one replica may keep their history for longer than another.
 */
export function checkTxnBounds(state: RegistryState, range: KeyRange): RegistryError | undefined {
  if (!supports(state.level, 'txnBoundsCheck') || isShort(state, range)) return undefined;
  return checkLongRange(state, range, (key) => state.store.find(key)?.live !== undefined);
}

export function checkLockBounds(state: RegistryState, range: KeyRange): RegistryError | undefined {
  if (isShort(state, range)) return undefined;
  return checkLongRange(state, range, (name) => state.store.locks.queue(name) !== undefined);
}

export function checkLockName(state: RegistryState, name: ByteString): RegistryError | undefined {
  const { maxKeyBytes } = state.limits;
  if (name.length <= maxKeyBytes || state.store.locks.queue(name) !== undefined) return undefined;
  return tooLong('lock name', name, maxKeyBytes);
}

/** Returns an error if a key that a get did not find is longer than `maxKeyBytes`. */
export function checkSoughtKey(
  { limits: { maxKeyBytes } }: RegistryState,
  key: ByteString,
): RegistryError | undefined {
  return key.length <= maxKeyBytes ? undefined : tooLong('key', key, maxKeyBytes);
}

function isShort({ limits: { maxKeyBytes } }: RegistryState, { start, end }: KeyRange): boolean {
  return start.length <= maxKeyBytes && (end === undefined || end.length <= maxKeyBytes);
}

function checkLongRange(
  { limits: { maxKeyBytes } }: RegistryState,
  { start, end }: KeyRange,
  exists: KeyExists,
): RegistryError | undefined {
  const bounds = end === undefined ? [start] : [start, end];
  const beyond = bounds.find((bound) => isBeyond(bound, maxKeyBytes, exists));
  return beyond === undefined ? undefined : tooLong('key or bound', beyond, maxKeyBytes);
}

function isBeyond(bound: ByteString, maxKeyBytes: number, exists: KeyExists): boolean {
  // A bound that excludes or includes a single key is the key with a zero byte after it.
  const key = bound.endsWith('\0') ? bound.slice(0, -1) : bound;
  const own = isReserved(key) ? key.length - AROUND_KEY_BYTES : lengthWithoutQueueSuffix(key);
  return own > maxKeyBytes && !exists(key);
}

/**
 * Transactions and watches name a lock queue entry by `queueKey`, which is longer than the lock's
 * name.
 */
function lengthWithoutQueueSuffix(key: ByteString): number {
  return parseQueueKey(key)?.name.length ?? key.length;
}

function tooLong(what: string, text: ByteString, maxKeyBytes: number): RegistryError {
  const rule = `the limit is ${maxKeyBytes} (maxKeyBytes)`;
  return registryError(
    'too-large',
    `${what} of ${text.length} bytes: ${rule}`,
    limitFields('maxKeyBytes', maxKeyBytes),
  );
}
