import { knownOptions } from '../values/option-names.ts';
import { bugError, HoldfastError, prefixEnd } from '../../base/index.ts';
import {
  leaseWith,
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
import type { Key, Value } from '../api/common.ts';
import type { CountOptions, RegistryRecord } from '../api/keys.ts';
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
  const fixed = { key: encodeKey(key), value: encodeValue(value) };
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
   * record.
   */
  increment: (key: Key, by = 1): Operation<RegistryRecord> => {
    if (!Number.isSafeInteger(by)) {
      const message = `increment by ${String(by)}: it must be a whole number below 2^53`;
      throw new HoldfastError('invalid-argument', message);
    }
    return operation({ type: 'increment', key: encodeKey(key), by }, readPut);
  },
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
  count: (options: CountOptions = {}): Operation<number> => {
    knownOptions('count', options);
    return operation(countQuery(options), (result) => resultAs(result, 'count').count);
  },
  /** Nests a transaction. Its conditions also check the state before the outermost transaction. */
  txn: <Then extends Operations, Else extends Operations>(
    branches: Branches<Then, Else>,
  ): Operation<BranchOutcome<Then, Else>> => ({
    needsSession: branches.needsSession,
    encode: (defaultTtlMs) => branches.encode(defaultTtlMs),
    read: (result) => branches.read(resultAs(result, 'txn')),
  }),
};
