/** Evaluates the compares of a transaction. */
import { unreachable } from '../../base/index.ts';
import { registryError, show } from '../limit-checks.ts';
import { type ScanBudget, scanInSteps } from '../queries/scan.ts';
import { NO_SESSION, type ByteString, type Revision } from '../schema/basics.ts';
import { compareLeases } from '../schema/lease-id.ts';
import { parseQueueKey } from '../schema/lock-queue-keys.ts';
import type { CompareOperator, RegistryError, TxnCompare } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';
import type { Steps } from '../steps.ts';
import {
  byteStringOf,
  bytesOf,
  compareStored,
  type KeyVersion,
  type StoredValue,
} from '../store/key-version.ts';
import { MAX_NUMBER_BYTES, wholeNumberIn } from '../store/whole-numbers.ts';

/** Whether a compare holds, or why it cannot be evaluated. */
export type Verdict = boolean | RegistryError;

export function noWholeNumber(
  key: ByteString,
  value: StoredValue,
  purpose: 'increment' | 'compare with a number',
  maxBytes: number = MAX_NUMBER_BYTES,
): RegistryError {
  const text = byteStringOf(value.length > maxBytes ? bytesOf(value).subarray(0, maxBytes) : value);
  const fact = `key ${show(key)} holds ${show(text)}`;
  return registryError(
    'invalid-argument',
    `${fact}, which is no whole number below 2^53 to ${purpose}`,
  );
}

/** Whether a compare holds in the present state; `TxnCompare` describes absent keys and ranges. */
export function holdsForKey(state: RegistryState, compare: TxnCompare): Verdict {
  const verdict = holdsFor(state, state.store.find(compare.start)?.live, compare);
  if (verdict !== false) return verdict;
  const queueEntry = comparedQueueEntry(state, compare);
  return queueEntry !== undefined && holdsFor(state, queueEntry, compare);
}

/** Like `holdsForKey`, for a range. The result must not be used if the budget is spent. */
export function* holdsForRange(
  state: RegistryState,
  compare: TxnCompare,
  budget: ScanBudget,
): Steps<Verdict> {
  let empty = true;
  let all: Verdict = true;
  yield* scanInSteps(state, compare, 0 as Revision, budget, (record) => {
    empty = false;
    if (compare.target === 'value') {
      budget.spendOnValue(Math.min(record.valueLength, compare.operand.length));
    } else if (compare.target === 'number') {
      budget.spendOnValue(Math.min(record.valueLength, MAX_NUMBER_BYTES));
    }
    all = holdsFor(state, record, compare);
    return all === true && !budget.spent;
  });
  return empty ? holdsFor(state, undefined, compare) : all;
}

/**
 * Clients check that a session is still in a lock's queue by comparing the `createRevision` of its
 * queue entry with its token. They name the entry by `queueKey` at every level, wherever it is
 * stored.
 */
function comparedQueueEntry(state: RegistryState, compare: TxnCompare): KeyVersion | undefined {
  const { start, target, operator, operand } = compare;
  if (target !== 'createRevision' || operator !== 'equal' || operand === 0) return undefined;
  const queueEntry = parseQueueKey(start);
  if (queueEntry === undefined) return undefined;
  return state.store.find(state.store.locks.keyOf(queueEntry.name, queueEntry.session))?.live;
}

/** Evaluates a compare against one record, which is undefined for an absent key. */
function holdsFor(
  { store }: RegistryState,
  record: KeyVersion | undefined,
  compare: TxnCompare,
): Verdict {
  if (compare.target === 'lease') {
    const lease = store.sessions.leaseOf(record?.session ?? NO_SESSION);
    return satisfies(compareLeases(lease, compare.operand), compare.operator);
  }
  if (compare.target !== 'value' && compare.target !== 'number') {
    const found: number = record === undefined ? 0 : record[compare.target];
    return satisfies(found - compare.operand, compare.operator);
  }
  if (record === undefined) return false;
  if (compare.target === 'value') {
    return satisfies(compareStored(record.stored, compare.operand), compare.operator);
  }
  const number = wholeNumberIn(record.stored);
  if (number === undefined)
    return noWholeNumber(record.key, record.stored, 'compare with a number');
  return satisfies(number - compare.operand, compare.operator);
}

/**
 * `difference` is below 0, 0 or above 0 when the found value is less than, equal to or greater than
 * the operand.
 */
function satisfies(difference: number, operator: CompareOperator): boolean {
  switch (operator) {
    case 'equal':
      return difference === 0;
    case 'notEqual':
      return difference !== 0;
    case 'less':
      return difference < 0;
    case 'greater':
      return difference > 0;
    default:
      return unreachable(operator);
  }
}
