/** Common transactions, each as one function. */
import { HoldfastError, isBytes } from '../../base/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { compare } from './compares.ts';
import { op, putOperation } from './operations.ts';
import { transaction, type Commit } from './transaction.ts';
import type { Key, Value } from '../api/common.ts';
import type { WriteOptions } from '../api/keys.ts';
import type { Comparison, Expected, SwapOptions, SwapOutcome } from '../api/transactions.ts';

export async function compareAndSwap(
  commit: Commit,
  key: Key,
  expected: Expected,
  value: Value | object,
  options: SwapOptions,
): Promise<SwapOutcome> {
  knownOptions('swap', options);
  const { ttl: _t, persist: _p, ephemeral: _e, owner: _o, ...sending } = options;
  const outcome = await transaction(commit)
    .if(comparisonOf(key, expected))
    .then(putOperation(key, value, options))
    .else(op.get(key))
    .commit(sending);
  const { succeeded: swapped, revision, results } = outcome;
  return { swapped, revision, record: results[0] };
}

function comparisonOf(key: Key, expected: Expected): Comparison {
  if (expected === undefined) return compare.absent(key);
  if (typeof expected === 'string' || isBytes(expected)) {
    return compare.value(key).equals(expected);
  }
  if (typeof expected === 'object' && expected !== null) {
    if ('modRevision' in expected) return compare.modRevision(key).equals(expected.modRevision);
    if ('value' in expected) return compare.value(key).equals(expected.value);
  }
  const rule = 'text or bytes, { value }, { modRevision }, or undefined for no key';
  throw new HoldfastError('invalid-argument', `expected is ${String(expected)}: give ${rule}`);
}

export async function increment(
  commit: Commit,
  key: Key,
  by: number,
  options: WriteOptions,
): Promise<number> {
  const { results } = await transaction(commit).then(op.increment(key, by)).commit(options);
  return Number(results[0]?.text());
}

export async function deletePrefix(
  commit: Commit,
  prefix: Key,
  options: WriteOptions,
): Promise<number> {
  const { results } = await transaction(commit).then(op.deletePrefix(prefix)).commit(options);
  return results[0] ?? 0;
}
