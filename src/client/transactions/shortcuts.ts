/** Common transactions, each as one function. */
import { HoldfastError, isBytes, supports } from '../../base/index.ts';
import type { TxnCommand } from '../../registry/schema/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { compare } from './compares.ts';
import { expireByPut, incrementOperation, op, putOperation } from './operations.ts';
import { transaction, type Commit } from './transaction.ts';
import type { Duration, Key, Value } from '../api/common.ts';
import type { IncrementOptions, WriteOptions } from '../api/keys.ts';
import type {
  Comparison,
  Expected,
  Operation,
  SwapOptions,
  SwapOutcome,
} from '../api/transactions.ts';

export async function compareAndSwap(
  commit: Commit,
  key: Key,
  expected: Expected,
  value: Value | object,
  options: SwapOptions,
): Promise<SwapOutcome> {
  knownOptions('swap', options);
  const { ttl: _t, persist: _p, keepTtl: _k, ephemeral: _e, owner: _o, ...sending } = options;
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
  level: number,
  key: Key,
  by: number,
  options: IncrementOptions,
): Promise<number> {
  knownOptions('increment', options);
  const record = await commitOne(commit, incrementOperation(key, by, options.ttl), options, level);
  return Number(record.text());
}

/** Needs no new level, so that a release that begins to call it can be rolled back. */
export async function expire(
  commit: Commit,
  level: number,
  key: Key,
  ttl: Duration,
  options: WriteOptions,
): Promise<boolean> {
  knownOptions('write', options);
  const build = supports(level, 'expire') ? op.expire : expireByPut;
  return await commitOne(commit, build(key, ttl), options);
}

export async function deletePrefix(
  commit: Commit,
  prefix: Key,
  options: WriteOptions,
): Promise<number> {
  knownOptions('write', options);
  return await commitOne(commit, op.deletePrefix(prefix), options);
}

/** Sends one operation that puts no value. One that is a transaction already is not nested. */
async function commitOne<Result>(
  commit: Commit,
  operation: Operation<Result>,
  options: WriteOptions,
  level?: number,
): Promise<Result> {
  const encoded = operation.encode(0, level);
  const txn: TxnCommand =
    encoded.type === 'txn'
      ? encoded
      : { type: 'txn', compares: [], success: [encoded], failure: [] };
  const { succeeded, results } = await commit(() => txn, false, options);
  return operation.read(txn === encoded ? { type: 'txn', succeeded, results } : results[0]!);
}
