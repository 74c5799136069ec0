/** Translates etcd's transaction operations to the registry's, and the results back. */
import { bytesToByteString, bugError } from '../../../base/index.ts';
import {
  NO_LEASE,
  type IndexedBranch,
  type IndexedOpResult,
  type KeyRecord,
  type KeyView,
  type TxnCommand,
  type TxnOp,
} from '../../../registry/schema/index.ts';
import { etcdError, leaseIdOf, type Draft, type Message } from '../api/index.ts';
import type { LeaseNames } from '../node/index.ts';
import { compareOf } from './compares.ts';
import { requireKey, keyRange } from './key-ranges.ts';
import { countQuery, leavesOut, rangeQuery } from './range-queries.ts';
import { FEW_RECORDS, keyValue, keyValues } from './records.ts';

/** The context for building the responses of operations. */
export interface Reading {
  readonly leases: LeaseNames;
  /** The header of the next operation's response. */
  readonly header: () => Draft<'ResponseHeader'>;
  /** Called when a key has changed. Later headers carry the new revision. */
  readonly changed: () => void;
}

/** One etcd operation, translated to registry operations. */
interface Translated {
  readonly ops: readonly TxnOp[];
  /** Builds the response from the results of `ops`. */
  readonly toResponse: (
    results: readonly IndexedOpResult[],
    reading: Reading,
  ) => Draft<'ResponseOp'>;
}

export interface TranslatedTxn {
  readonly command: TxnCommand;
  readonly toResponse: (result: IndexedBranch, reading: Reading) => Draft<'TxnResponse'>;
}

/** @throws StatusError */
export function translateTxn(txn: Message<'TxnRequest'>): TranslatedTxn {
  const compares = txn.compare.map(compareOf);
  const success = txn.success.map(translate);
  const failure = txn.failure.map(translate);
  return {
    command: {
      type: 'txn',
      compares,
      success: success.flatMap(({ ops }) => ops),
      failure: failure.flatMap(({ ops }) => ops),
    },
    toResponse: ({ succeeded, results }, reading) => {
      let at = 0;
      const responses = (succeeded ? success : failure).map(({ ops, toResponse: response }) => {
        const own = results.slice(at, at + ops.length);
        at += ops.length;
        return response(own, reading);
      });
      // Nested transactions have an empty header.
      return { header: {}, succeeded, responses };
    },
  };
}

function translate(op: Message<'RequestOp'>): Translated {
  const { request_range: range, request_put: put } = op;
  const { request_delete_range: deletion, request_txn: txn } = op;
  if (range !== undefined) return translateRange(range);
  if (put !== undefined) return translatePut(put);
  if (deletion !== undefined) return translateDeletion(deletion);
  if (txn === undefined) throw etcdError('keyNotFound');
  const { command, toResponse: response } = translateTxn(txn);
  return {
    ops: [command],
    toResponse: ([result], reading) => ({
      response_txn: response(resultOf('txn', result), reading),
    }),
  };
}

function translateRange(request: Message<'RangeRequest'>): Translated {
  const query = rangeQuery(request);
  const count = countQuery(query, query.revision);
  if (request.count_only) {
    return {
      ops: [count],
      toResponse: ([counted], { header }) => ({
        response_range: { header: header(), count: resultOf('count', counted).count },
      }),
    };
  }
  // At the latest revision, count the range's keys even if the request has no limit, since the
  // registry may truncate the result by size. At an earlier revision, counting would need a long
  // scan.
  const countsForFree = request.range_end.length > 0 && query.revision === 0;
  return {
    ops: leavesOut(query) || countsForFree ? [query, count] : [query],
    toResponse: ([found, counted], { leases, header }) => {
      const { records, more } = resultOf('range', found);
      const kvs = keyValues(records, leases);
      const all = counted === undefined ? kvs.length : resultOf('count', counted).count;
      return { response_range: { header: header(), kvs, more, count: all } };
    },
  };
}

function translatePut(request: Message<'PutRequest'>): Translated {
  const { value, lease, ignore_value: keepsValue, ignore_lease: keepsLease } = request;
  requireKey(request.key);
  if (keepsValue && value.length > 0) throw etcdError('valueProvided');
  if (keepsLease && lease !== 0n) throw etcdError('leaseProvided');
  const key = bytesToByteString(request.key);
  const put: TxnOp = {
    type: 'leasePut',
    key,
    value: keepsValue ? undefined : value,
    ttlMs: 0,
    lease: keepsLease ? undefined : lease === 0n ? NO_LEASE : leaseIdOf(lease),
    isSession: false,
  };
  return {
    ops: request.prev_kv ? [{ type: 'get', key }, put] : [put],
    toResponse: ([first], { leases, header, changed }) => {
      const before = request.prev_kv ? viewIn(first).record : undefined;
      changed();
      const previous = before === undefined ? {} : { prev_kv: keyValue(before, leases) };
      return { response_put: { header: header(), ...previous } };
    },
  };
}

function translateDeletion(request: Message<'DeleteRangeRequest'>): Translated {
  requireKey(request.key);
  const range = keyRange(request.key, request.range_end);
  const deletion: TxnOp = { type: 'deleteRange', ...range };
  const before = { type: 'range', ...range, limit: 0, keysOnly: false, revision: 0 } as TxnOp;
  return {
    ops: request.prev_kv ? [before, deletion] : [deletion],
    toResponse: (results, { leases, header, changed }) => {
      const { deleted } = resultOf('deleteRange', results.at(-1));
      const found = request.prev_kv ? resultOf('range', results[0]).records : [];
      if (deleted > 0) changed();
      const previous = keyValues(found, leases);
      return { response_delete_range: { header: header(), deleted, prev_kvs: previous } };
    },
  };
}

/**
 * Narrows a result to `type`, which is known since results are in the order of their operations.
 */
function resultOf<Type extends IndexedOpResult['type']>(
  type: Type,
  result: IndexedOpResult | undefined,
): Extract<IndexedOpResult, { type: Type }> {
  if (result?.type !== type) throw new TypeError(`${String(result?.type)} instead of ${type}`);
  return result as Extract<IndexedOpResult, { type: Type }>;
}

function viewIn(result: IndexedOpResult | undefined): KeyView {
  if (result === undefined || !('view' in result))
    throw bugError('unexpected response without a key');
  return result.view;
}

/** Whether a transaction has changed a key, and so created a new revision. */
export function hasChanged({ results }: IndexedBranch): boolean {
  return results.some((result) => {
    if (result.type === 'txn') return hasChanged(result);
    return result.type === 'put' || (result.type === 'deleteRange' && result.deleted > 0);
  });
}

/** Whether a result may have a key whose lease this node does not know. */
export function mayHaveUnknownLease(leases: LeaseNames, { results }: IndexedBranch): boolean {
  const isUnknown = (record: KeyRecord | undefined): boolean =>
    record !== undefined && record.session !== 0 && !leases.isKnown(record.session);
  return results.some((result) => {
    if (result.type === 'txn') return mayHaveUnknownLease(leases, result);
    if (result.type === 'get') return isUnknown(result.view.record);
    if (result.type !== 'range') return false;
    const { records } = result;
    const { length } = records;
    return length > FEW_RECORDS || Array.from({ length }, (_, i) => records.at(i)).some(isUnknown);
  });
}
