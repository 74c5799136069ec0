/** The calls of the `Registry` that read keys. */
import { HoldfastError, type Consistency } from '../../base/index.ts';
import {
  encodeQuery,
  type ByteString,
  type RangeQuery,
  type Revision,
} from '../../registry/schema/index.ts';
import type { Key } from '../api/common.ts';
import type {
  CountOptions,
  GetOptions,
  ListOptions,
  ListPage,
  RegistryRecord,
} from '../api/keys.ts';
import { resultOf, type QueryResult } from '../calls/results.ts';
import { countAll, countQuery, limited, listQuery, readPage } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import { encodeKey, viewToReadRecord } from '../values/records.ts';
import { readLocally } from './local-reads.ts';

export function getKey(
  calls: RegistryCalls,
  key: Key,
  options: GetOptions,
): Promise<RegistryRecord | undefined> {
  try {
    const deadline = calls.deadline(options, 'get');
    const start = encodeKey(key);
    const revision = wholeNumber(options.revision ?? 0, 'revision') as Revision;
    const consistency = consistencyOf(options);
    if (revision === 0) return getLatest(calls, start, consistency, deadline);
    const one = { start, end: `${start}\0`, limit: 1, keysOnly: false, revision };
    return readRange(calls, { type: 'range', ...one }, consistency, deadline).then(foundRecord);
  } catch (error) {
    return Promise.reject(error);
  }
}

export function getLatest(
  calls: RegistryCalls,
  key: ByteString,
  consistency: Consistency,
  deadline: CallDeadline,
): Promise<RegistryRecord | undefined> {
  const { seenRevision } = calls;
  const direct = calls.direct(consistency, seenRevision, deadline.signal);
  const result = direct?.get(key, consistency);
  if (consistency === 'local' && (result === undefined || result.revision < seenRevision)) {
    const passesOwnNode = direct === undefined && calls.link.mayHaveFollower === true;
    return passesOwnNode
      ? readLocally(calls, { type: 'get', key }, deadline).then(foundRecord)
      : getFromNearestNode(calls, key, deadline);
  }
  if (result === undefined) {
    return calls.queryFor({ type: 'get', key }, consistency, deadline, foundRecord, seenRevision);
  }
  calls.noteRevision(result.revision);
  return Promise.resolve(foundRecord(result));
}

/** That node rarely lags, and `readLocally` would cost a quarter to a half of the rate. */
function getFromNearestNode(
  calls: RegistryCalls,
  key: ByteString,
  deadline: CallDeadline,
): Promise<RegistryRecord | undefined> {
  const query = { type: 'get', key } as const;
  const { seenRevision } = calls;
  const read = (result: QueryResult) =>
    resultOf(result, 'get').revision >= seenRevision
      ? foundRecord(result)
      : readLocally(calls, query, deadline).then(foundRecord);
  return calls.queryFor(query, 'local', deadline, read, seenRevision);
}

/** A direct result stays encoded: its records must outlast the wait for further pages. */
function readRange(
  calls: RegistryCalls,
  query: RangeQuery,
  consistency: Consistency,
  deadline: CallDeadline,
): Promise<QueryResult> {
  if (consistency === 'local') return readLocally(calls, query, deadline);
  const minRevision = Math.max(calls.seenRevision, query.revision);
  const direct = calls.direct(consistency, minRevision, deadline.signal);
  const payload = direct?.query(encodeQuery(query), consistency);
  if (payload !== undefined) return Promise.resolve(calls.read(payload));
  return calls.queryFor(query, consistency, deadline, (result) => result, minRevision);
}

/** Returns a copy of the record in the result of a get, or undefined if there is none. */
function foundRecord(result: QueryResult): RegistryRecord | undefined {
  if (result.type === 'range') {
    const [first] = result.views;
    return first === undefined ? undefined : viewToReadRecord(first, result.time);
  }
  const { view, time } = resultOf(result, 'get');
  return viewToReadRecord(view, time);
}

export async function listKeys(calls: RegistryCalls, options: ListOptions): Promise<ListPage> {
  const query = listQuery(options);
  const deadline = calls.deadline(options, 'list');
  const ask = (part: RangeQuery): Promise<QueryResult> =>
    readRange(calls, part, consistencyOf(options), deadline);
  const { views, revision, time, more } = await readPage(query, ask);
  const records = views
    .map((view) => viewToReadRecord(view, time))
    .filter((record) => record !== undefined);
  const page = limited(options.limit, records, more);
  return { records: page.items, revision, more: page.more };
}

export async function countKeys(calls: RegistryCalls, options: CountOptions): Promise<number> {
  const query = countQuery(options);
  const deadline = calls.deadline(options, 'count');
  return countAll(query, (part) => readRange(calls, part, consistencyOf(options), deadline));
}

/** Reads all pages of a list, in key order or its reverse, and as of one revision. */
export async function* allRecords(
  list: (options: ListOptions) => Promise<ListPage>,
  options: ListOptions,
): AsyncGenerator<RegistryRecord> {
  if ((options.sortBy ?? 'key') !== 'key') {
    const rule = 'records() always yields in key order: use list() to sort one page';
    throw new HoldfastError('invalid-argument', rule);
  }
  let left = options.limit ?? Infinity;
  let page = await list(options);
  const { revision } = page;
  while (left > 0) {
    for (const record of page.records) {
      if (left-- <= 0) return;
      yield record;
    }
    const last = page.records.at(-1);
    if (left === 0 || !page.more || last === undefined) return;
    const limit = left === Infinity ? {} : { limit: left };
    page = await list({ ...options, ...limit, revision, after: last.keyBytes });
  }
}
