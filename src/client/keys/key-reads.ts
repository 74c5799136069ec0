/** The calls of the `Registry` that read keys. */
import { HoldfastError } from '../../base/index.ts';
import type {
  ByteString,
  RangeQuery,
  RegistryQuery,
  Revision,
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
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import { encodeKey, viewToReadRecord } from '../values/records.ts';

export function getKey(
  calls: RegistryCalls,
  key: Key,
  options: GetOptions,
): Promise<RegistryRecord | undefined> {
  try {
    const deadline = calls.deadline(options, 'get');
    const query = getQuery(encodeKey(key), wholeNumber(options.revision ?? 0, 'revision'));
    return calls.queryFor(query, consistencyOf(options), deadline, foundRecord);
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Returns the query for a key at a revision; 0 stands for the latest. */
function getQuery(key: ByteString, revision: number): RegistryQuery {
  if (revision === 0) return { type: 'get', key };
  const one = { start: key, end: `${key}\0`, limit: 1, keysOnly: false };
  return { type: 'range', ...one, revision: revision as Revision };
}

/** Returns the record in the result of `getQuery`, or undefined if there is none. */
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
    calls.query(part, consistencyOf(options), deadline);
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
  return countAll(query, (part) => calls.query(part, consistencyOf(options), deadline));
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
  // Keep the first page's revision. Later responses report the latest revision, not the one that
  // was read.
  const asked = options.revision ?? 0;
  const revision = asked === 0 ? page.revision : asked;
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
