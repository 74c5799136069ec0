import { knownOptions } from '../values/option-names.ts';
import {
  bugError,
  byteStringToBytes,
  HoldfastError,
  prefixEnd,
  supports,
} from '../../base/index.ts';
import {
  leaseWith,
  type ByteString,
  type KeyTtl,
  type KeyView,
  type LeaseId,
  type MachineCommand,
  type TxnOp,
  type TxnOpResult,
} from '../../registry/schema/index.ts';
import { sessionIdOf } from '../values/arguments.ts';
import {
  viewToReadRecord,
  encodeKey,
  encodeValue,
  putViewToReadRecord,
} from '../values/records.ts';
import { countQuery, limited, listQuery } from '../calls/reads.ts';
import { ttlOf } from '../values/settings.ts';
import { readTtl } from '../values/ttl.ts';
import { rejectCallOptions, rejectSurplusArguments } from './builder-arguments.ts';
import { compare } from './compares.ts';
import { markNested } from './transaction.ts';
import type { Duration, Key, Value } from '../api/common.ts';
import type { CountOptions, IncrementOptions, ReadOptions, RegistryRecord } from '../api/keys.ts';
import type {
  BranchOutcome,
  Branches,
  Operation,
  OperationListOptions,
  OperationPutOptions,
  Operations,
} from '../api/transactions.ts';

function operation<Result>(
  encoded: TxnOp,
  read: (result: TxnOpResult) => Result,
): Operation<Result> {
  return { needsSession: false, encode: () => encoded, read };
}

function resultAs<Type extends TxnOpResult['type']>(
  result: TxnOpResult,
  type: Type,
): Extract<TxnOpResult, { readonly type: Type }> {
  if (isOfType(result, type)) return result;
  throw bugError(`unexpected result of an operation: ${result.type}, not ${type}`);
}

function isOfType<Type extends TxnOpResult['type']>(
  result: TxnOpResult,
  type: Type,
): result is Extract<TxnOpResult, { readonly type: Type }> {
  return result.type === type;
}

function viewIn(result: TxnOpResult): KeyView {
  if ('view' in result) return result.view;
  throw bugError(`unexpected result of an operation: ${result.type}, without a key`);
}

function readPut(result: TxnOpResult): RegistryRecord {
  return putViewToReadRecord(viewIn(result));
}

function deleteRange(start: string, end: string | undefined): Operation<number> {
  return operation(
    { type: 'deleteRange', start, end },
    (result) => resultAs(result, 'deleteRange').deleted,
  );
}

/** Builds a put operation. Ignores options that concern only the call, such as `timeout`. */
export function putOperation(
  key: Key,
  value: Value | object,
  options: OperationPutOptions,
): Operation<RegistryRecord> {
  const ephemeral = options.ephemeral === true;
  const kept = options.keepTtl === true ? ({ keepTtl: true } as const) : undefined;
  const fixed = { key: encodeKey(key), value: encodeValue(value), ...kept };
  const ttl = ttlOf(options);
  const lease = ownerOf(options);
  return {
    needsSession: ephemeral,
    encode: (defaultTtlMs) => {
      const put = { ...fixed, ttlMs: ttl ?? defaultTtlMs };
      if (lease === undefined) return { type: 'put', ...put, ephemeral };
      return { type: 'leasePut', ...put, lease, isSession: true };
    },
    read: readPut,
  };
}

function ownerOf({ owner, ephemeral }: OperationPutOptions): LeaseId | undefined {
  if (owner === undefined) return undefined;
  const id = sessionIdOf(owner, 'owner');
  if (id !== 0 && ephemeral !== true) return leaseWith(id);
  const rule = id === 0 ? 'owner is 0: it must be a session id' : 'give either ephemeral or owner';
  throw new HoldfastError('invalid-argument', rule);
}

/** Builds a put that keeps the session of a key, which must still be as it was read. */
export function replaceOperation(
  before: RegistryRecord,
  value: Value | object,
  ttl: KeyTtl,
): Operation<RegistryRecord> {
  const put = { key: encodeKey(before.keyBytes), value: encodeValue(value), ...ttl };
  return operation(
    before.session === undefined
      ? { type: 'put', ...put, ephemeral: false }
      : { type: 'leasePut', ...put, lease: undefined, isSession: true },
    readPut,
  );
}

/** Builds an `expire` for a cluster that lacks that operation. Its result has the value. */
export function expireByPut(key: Key, ttl: Duration): Operation<boolean> {
  const kept = { value: undefined, lease: undefined, isSession: true };
  const put = { type: 'leasePut', key: encodeKey(key), ttlMs: readTtl(ttl), ...kept } as const;
  return operation(
    { type: 'txn', compares: [compare.exists(key).encoded], success: [put], failure: [] },
    (result) => resultAs(result, 'txn').succeeded,
  );
}

/** Builds a read of a key that has just changed: its `ttlMs` counts from that change. */
export function rereadOperation(key: Key): Operation<RegistryRecord | undefined> {
  return operation({ type: 'get', key: encodeKey(key) }, (result) => {
    const view = viewIn(result);
    return viewToReadRecord(view, view.record?.time);
  });
}

/** Builds a read of the token of a lock's holder. */
export function holderOperation(name: ByteString): Operation<number | undefined> {
  return operation({ type: 'get', key: name }, (result) => viewIn(result).lock?.token);
}

/** Builds an increment. It needs no new level, also with a TTL. */
export function incrementOperation(
  key: Key,
  by: number,
  ttl: Duration | undefined,
): Operation<RegistryRecord> {
  if (!Number.isSafeInteger(by)) {
    const message =
      typeof by === 'object'
        ? 'increment takes a number before its options: write increment(key, 1, options)'
        : `increment by ${String(by)}: it must be a whole number below 2^53`;
    throw new HoldfastError('invalid-argument', message);
  }
  const add = { type: 'increment', key: encodeKey(key), by } as const;
  if (ttl === undefined) return operation(add, readPut);
  const ttlMs = readTtl(ttl);
  return {
    needsSession: false,
    encode: (_, level = 0) =>
      supports(level, 'incrementTtl')
        ? { type: 'increment', key: add.key, by, ttlMs }
        : putOrIncrement(add.key, by, ttlMs),
    read: (result) => readPut(result.type === 'txn' ? result.results[0]! : result),
  };
}

/** Stands in for an increment with a TTL below its level. */
function putOrIncrement(key: ByteString, by: number, ttlMs: number): TxnOp {
  return {
    type: 'txn',
    compares: [compare.absent(byteStringToBytes(key)).encoded],
    success: [{ type: 'put', key, value: encodeValue(`${by}`), ttlMs, ephemeral: false }],
    failure: [{ type: 'increment', key, by }],
  };
}

/** Wraps a state machine command as an operation. The result is what the machine returned. */
export function machineOperation(command: MachineCommand): Operation<Uint8Array> {
  return operation(command, (result) => resultAs(result, 'machine').payload);
}

/**
 * Builds the operations of a transaction. Invalid input throws `invalid-key` or `invalid-argument`
 * immediately.
 *
 * @example
 * op.put('config/rate', '200', { ttl: '10m' })
 * op.deletePrefix('jobs/done/')
 */
export const op = {
  /** Creates or replaces a key. The result is the new record. */
  put: (
    key: Key,
    value: Value | object,
    options: OperationPutOptions = {},
  ): Operation<RegistryRecord> => {
    knownOptions('op.put', options);
    return putOperation(key, value, options);
  },
  /**
   * Adds to an integer stored as decimal text. An absent key counts as 0. The result is the new
   * record. With `ttl`, which only a new key gets, it may count as four operations, nested once.
   */
  increment: (
    key: Key,
    by = 1,
    options: Pick<IncrementOptions, 'ttl'> = {},
  ): Operation<RegistryRecord> => {
    knownOptions('op.increment', options);
    return incrementOperation(key, by, options.ttl);
  },
  /**
   * Gives a key a new TTL. The result is false if there is no such key. After a put or increment of
   * the key, it sets the TTL of that write. Requires level 7.
   */
  expire: (key: Key, ttl: Duration): Operation<boolean> =>
    operation(
      { type: 'expire', key: encodeKey(key), ttlMs: readTtl(ttl) },
      (result) => resultAs(result, 'count').count > 0,
    ),
  /** Deletes a key. The result is the deleted record, or undefined if there was none. */
  delete: (key: Key): Operation<RegistryRecord | undefined> =>
    operation({ type: 'delete', key: encodeKey(key) }, (result) =>
      viewToReadRecord(viewIn(result)),
    ),
  /** Deletes all keys with a prefix. The result is their number. */
  deletePrefix: (prefix: Key): Operation<number> => {
    const start = encodeKey(prefix, 'prefix');
    return deleteRange(start, prefixEnd(start));
  },
  /** Deletes the keys from `from` (inclusive) to `to` (exclusive). The result is their number. */
  deleteRange: (from: Key, to: Key): Operation<number> =>
    deleteRange(encodeKey(from, 'from'), encodeKey(to, 'to')),
  /** Reads a key, including the effects of earlier operations in the transaction. */
  get: (key: Key): Operation<RegistryRecord | undefined> =>
    operation({ type: 'get', key: encodeKey(key) }, (result) => viewToReadRecord(viewIn(result))),
  /**
   * Lists keys. The result has the records, and `more` if `limit` or the size limit left some out.
   */
  list: (
    options: OperationListOptions = {},
  ): Operation<{ readonly records: readonly RegistryRecord[]; readonly more: boolean }> => {
    knownOptions('list', options);
    rejectCallOptions('list', options);
    const { limit } = options;
    return operation(listQuery(options), (result) => {
      const range = resultAs(result, 'range');
      const { items, more } = limited(limit, range.views, range.more);
      const records = items
        .map((view) => viewToReadRecord(view))
        .filter((record) => record !== undefined);
      return { records, more };
    });
  },
  count: (options: Omit<CountOptions, keyof ReadOptions> = {}): Operation<number> => {
    knownOptions('count', options);
    rejectCallOptions('count', options);
    return operation(countQuery(options), (result) => resultAs(result, 'count').count);
  },
  /** Nests a transaction. Its conditions also check the state before the outermost transaction. */
  txn: <Then extends Operations, Else extends Operations>(
    branches: Branches<Then, Else>,
  ): Operation<BranchOutcome<Then, Else>> => {
    markNested(branches);
    return {
      needsSession: branches.needsSession,
      encode: (defaultTtlMs, level) => branches.encode(defaultTtlMs, level),
      read: (result) => branches.read(resultAs(result, 'txn')),
    };
  },
};

rejectSurplusArguments(op, {
  put: ['key', 'value', 'options'],
  increment: ['key', 'by', 'options'],
  expire: ['key', 'ttl'],
  delete: ['key'],
  deletePrefix: ['prefix'],
  deleteRange: ['from', 'to'],
  get: ['key'],
  list: ['options'],
  count: ['options'],
  txn: ['branches'],
});
