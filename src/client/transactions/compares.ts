import { HoldfastError, isBytes } from '../../base/index.ts';
import {
  queueKey,
  type CompareOperator,
  type KeyRange,
  type SessionId,
  type TxnCompare,
} from '../../registry/schema/index.ts';
import { sessionIdOf, wholeNumber } from '../values/arguments.ts';
import { encodeKey, encodeValue, prefixRange } from '../values/records.ts';
import type { Key, Value } from '../api/common.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { LockRef } from '../api/keys.ts';
import type { Comparable, Comparison, Keys } from '../api/transactions.ts';

/** A `Lock`, or any object with a lock's name, session and token. */
type LockHandle = LockRef & { readonly name: Key };

const KEYS_RULE = 'give a key, { prefix }, or { from, to }';

function keyRange(keys: Keys): KeyRange {
  if (typeof keys === 'string' || isBytes(keys)) {
    const start = encodeKey(keys);
    return { start, end: `${start}\0` };
  }
  if (typeof keys !== 'object' || keys === null) {
    throw new HoldfastError('invalid-key', `${String(keys)} names no keys: ${KEYS_RULE}`);
  }
  if ('prefix' in keys) {
    if (keys.prefix !== undefined) return prefixRange(keys.prefix);
    throw new HoldfastError('invalid-key', `prefix is undefined: ${KEYS_RULE}`);
  }
  const end = keys.to === undefined ? undefined : encodeKey(keys.to, 'to');
  return { start: encodeKey(keys.from, 'from'), end };
}

function comparable<Operand>(
  make: (operator: CompareOperator, operand: Operand) => TxnCompare,
): Comparable<Operand> {
  const by =
    (operator: CompareOperator) =>
    (operand: Operand): Comparison => ({
      encoded: make(operator, operand),
    });
  return {
    equals: by('equal'),
    notEquals: by('notEqual'),
    lessThan: by('less'),
    greaterThan: by('greater'),
  };
}

function ofNumber(
  target: 'version' | 'createRevision' | 'modRevision',
  keys: Keys,
): Comparable<number> {
  const range = keyRange(keys);
  return comparable((operator, operand) => {
    return { ...range, target, operator, operand: wholeNumber(operand, target) };
  });
}

/**
 * Builds the conditions of a transaction. For an absent key all numbers are 0, and every comparison
 * of its value fails, even `notEquals`. Invalid input throws `invalid-key` or `invalid-argument`
 * immediately.
 *
 * @example
 * compare.version('config/rate').equals(3)
 * compare.value({ prefix: 'flags/' }).notEquals('off')
 */
export const compare = {
  /** Compares the number of writes since the key was created, which is 1 for a new key. */
  version: (keys: Keys): Comparable<number> => ofNumber('version', keys),
  createRevision: (keys: Keys): Comparable<number> => ofNumber('createRevision', keys),
  modRevision: (keys: Keys): Comparable<number> => ofNumber('modRevision', keys),
  /**
   * Compares the value, byte by byte. `lessThan` and `greaterThan` with a number compare numbers,
   * which requires cluster level 8. As in `increment`, a value that is no whole number then rejects
   * the transaction with `invalid-argument`.
   */
  value: (keys: Keys): Comparable<Value | object> => {
    const range = keyRange(keys);
    return comparable((operator, operand) => {
      const isOrder = operator === 'less' || operator === 'greater';
      if (isOrder && typeof operand === 'number' && Number.isFinite(operand)) {
        return { ...range, target: 'number', operator, operand };
      }
      return { ...range, target: 'value', operator, operand: encodeValue(operand) };
    });
  },
  /** Compares the session that owns the key; 0 for none. */
  session: (keys: Keys): Comparable<SessionRef> => {
    const range = keyRange(keys);
    return comparable((operator, operand) => {
      return { ...range, target: 'session', operator, operand: sessionIdOf(operand) };
    });
  },
  /**
   * Tests that a lock is still held by this session with this fencing token. Takes a `Lock`; if the
   * lock's name is not text, give `name` as bytes.
   */
  held: (lock: LockHandle): Comparison => {
    if ('tokens' in Object(lock) && lock.token === undefined) {
      const remedy = 'for each lock of a list, pass { name, session, token: tokens[i] }';
      throw new HoldfastError('invalid-argument', `compare.held takes one lock: ${remedy}`);
    }
    const name = encodeKey(lock?.name, 'lock');
    const entryKey = queueKey(name, wholeNumber(lock.session, 'session') as SessionId);
    const equal = { operator: 'equal', operand: wholeNumber(lock.token, 'token') } as const;
    return {
      encoded: { start: entryKey, end: `${entryKey}\0`, target: 'createRevision', ...equal },
    };
  },
  exists: (keys: Keys): Comparison => ofNumber('version', keys).greaterThan(0),
  absent: (keys: Keys): Comparison => ofNumber('version', keys).equals(0),
};
