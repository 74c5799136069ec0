import type { CompareOperator, KeyRange, TxnCompare } from '../../../registry/schema/index.ts';
import { leaseIdOf, type Message } from '../api/index.ts';
import { requireKey, keyRange } from './key-ranges.ts';

const OPERATORS: readonly CompareOperator[] = ['equal', 'greater', 'less', 'notEqual'];
const TARGETS = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;

/** A compare that is false for every key, present or not. */
const NEVER = { target: 'version', operator: 'less', operand: 0 } as const;
const ALWAYS = { target: 'version', operator: 'less', operand: Number.MAX_SAFE_INTEGER } as const;

/**
 * Translates an etcd compare to the registry's.
 * @throws StatusError if the key is empty
 */
export function compareOf(compare: Message<'Compare'>): TxnCompare {
  requireKey(compare.key);
  const range = comparedRange(compare);
  // Future clients may send other operators and targets. As in etcd, such a compare is true.
  const operator = OPERATORS[compare.result];
  const target = TARGETS[compare.target];
  if (operator === undefined || target === undefined) return { ...range, ...ALWAYS };
  if (target === 'value') return { ...range, target, operator, operand: compare.value };
  if (target === 'lease') {
    return { ...range, target, operator, operand: leaseIdOf(compare.lease) };
  }
  const operand = {
    version: compare.version,
    createRevision: compare.create_revision,
    modRevision: compare.mod_revision,
  }[target];
  if (operand >= 0) return { ...range, target, operator, operand };
  // Every version and revision is greater than a negative operand, so the result is constant.
  // Clients send one when they check whether they still own a lock that they have released.
  const holds = operator === 'greater' || operator === 'notEqual';
  return { ...range, ...(holds ? ALWAYS : NEVER) };
}

/**
 * Returns the key range of a compare. A key that is reserved for the registry's own use is replaced
 * with one that never exists.
 */
function comparedRange({ key, range_end: end }: Message<'Compare'>): KeyRange {
  const range = keyRange(key, end);
  return range.end === range.start && end.length === 0 ? { start: '\0', end: '\0\0' } : range;
}
