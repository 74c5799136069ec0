/** The calls of the `Registry` that read keys. */
import { HoldfastError, type Consistency } from '../../base/index.ts';
import {
  encodeQuery,
  pastGet,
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
import { readAhead } from '../calls/read-ahead.ts';
import { countAll, countQuery, limited, listQuery, type Page, pagesOf } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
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
    const minRevision = Math.max(calls.seenRevision, revision);
    const direct = calls.direct(consistency, minRevision, deadline.signal);
    const result = direct?.get(start, consistency, revision);
    if (result !== undefined) {
      calls.noteRevision(result.revision);
      return Promise.resolve(foundRecord(result));
    }
    return readRange(calls, pastGet(start, revision), consistency, deadline).then(foundRecord);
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
  const result = direct?.get(key, consistency, 0 as Revision);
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
  const records: RegistryRecord[] = [];
  let revision = 0;
  let more = false;
  for await (const page of pagesOf(query, ask)) {
    for (const record of recordsIn(page)) records.push(record);
    ({ revision, more } = page);
  }
  if (
    more &&
    (query.limit === 0 || records.length < query.limit) &&
    (options.sortBy ?? 'key') !== 'key'
  ) {
    const rule = `a list that is sorted by ${options.sortBy} must fit into one response`;
    const remedy = 'pass a `limit` that fits, or list in key order and sort the records';
    throw new HoldfastError('too-large', `${rule}: ${remedy}`);
  }
  const page = limited(options.limit, records, more);
  return { records: page.items, revision, more: page.more };
}

function recordsIn({ views, time }: Page): RegistryRecord[] {
  return views.map((view) => viewToReadRecord(view, time)).filter((one) => one !== undefined);
}

export async function countKeys(calls: RegistryCalls, options: CountOptions): Promise<number> {
  const query = countQuery(options);
  const deadline = calls.deadline(options, 'count');
  return countAll(query, (part) => readRange(calls, part, consistencyOf(options), deadline));
}

/** Reads all pages of a list, in key order or its reverse, and as of one revision. */
export async function* allRecords(
  calls: RegistryCalls,
  options: ListOptions,
): AsyncGenerator<RegistryRecord> {
  knownOptions('list', options);
  if ((options.sortBy ?? 'key') !== 'key') {
    const rule = 'records() always yields in key order: use list() to sort';
    throw new HoldfastError('invalid-argument', rule);
  }
  const pages = pagesOf(listQuery(options), (part) =>
    readRange(calls, part, consistencyOf(options), calls.deadline(options)),
  );
  for await (const page of readAhead(pages, calls.environment)) {
    for (const record of limited(options.limit, recordsIn(page), page.more).items) yield record;
  }
}
