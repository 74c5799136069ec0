/** Reads ranges of any size, of which the registry returns a part at a time. */
import type {
  KeyRecord,
  RangeQuery,
  RangeSelection,
  Revision,
} from '../../registry/language/index.ts';
import { HoldfastError } from '../../base/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { readPage, type Moment, type Page } from './pages.ts';
import { countQuery, leavesOut, rangeQuery } from './range-queries.ts';
import { keyValue, recordsIn } from './records.ts';
import { sortRecords } from './sorting.ts';

/** What was found of a range, of which `more` says that the limit has left out some. */
type Found = Omit<Page, 'rest'>;

export async function range(
  client: Client,
  request: Message<'RangeRequest'>,
  timeoutMs: number,
): Promise<Draft<'RangeResponse'>> {
  const query = rangeQuery(request);
  const consistency = request.serializable ? 'local' : 'linearizable';
  const moment: Moment = { consistency, timeoutMs };
  try {
    if (request.count_only) return await countOnly(client, query, moment);
    const { records, more, revision, latest } = await read(client, query, moment);
    if (query.revision > 0) await checkKept(client, query.revision, timeoutMs);
    const count = leavesOut(query)
      ? (await countAt(client, countQuery(query, revision), { consistency: 'local', timeoutMs }))
          .count
      : records.length;
    const kvs = records.map((record) => keyValue(record, client.leases));
    return { header: client.headers.at(latest), kvs, more, count };
  } catch (error) {
    throw query.revision > 0 ? ofRevision(error) : error;
  }
}

/** Nothing else in these queries can be invalid. */
export function ofRevision(error: unknown): unknown {
  const isFuture = error instanceof HoldfastError && error.code === 'invalid-argument';
  return isFuture ? etcdError('futureRevision') : error;
}

async function countOnly(
  client: Client,
  query: RangeQuery,
  moment: Moment,
): Promise<Draft<'RangeResponse'>> {
  const { count, latest } = await countAt(client, countQuery(query, query.revision), moment);
  await checkKept(client, query.revision, moment.timeoutMs);
  return { header: client.headers.at(latest), count };
}

export async function countAt(
  { calls }: Client,
  query: RangeQuery,
  { consistency, timeoutMs }: Moment,
): Promise<{ readonly count: number; readonly latest: Revision }> {
  const first = await calls.query('count', query, consistency, timeoutMs);
  let { count, next } = first;
  const revision = query.revision === 0 ? first.revision : query.revision;
  while (next !== undefined) {
    const rest = { ...query, start: next, revision };
    const answer = await calls.query('count', rest, 'local', timeoutMs);
    count += answer.count;
    next = answer.next;
  }
  return { count, latest: first.revision };
}

/**
 * The oldest revision that the registry can read is one before the oldest that etcd could: there,
 * the revision to which history was compacted is still readable, and nothing before it.
 */
export async function checkKept(
  client: Client,
  revision: Revision,
  timeoutMs: number,
): Promise<void> {
  if (revision === 0) return;
  const { stats } = await client.calls.query('stats', { type: 'stats' }, 'local', timeoutMs);
  if (revision < oldestKept(stats)) throw etcdError('compacted');
}

/** The oldest revision that can be read. */
export function oldestKept(stats: {
  readonly revision: number;
  readonly compactRevision: number;
}): number {
  return Math.min(stats.compactRevision + 1, stats.revision);
}

function read(client: Client, query: RangeQuery, moment: Moment): Promise<Found> {
  const { select } = query;
  const isSorted = select !== undefined && (select.sortBy !== 'key' || select.descending);
  return isSorted
    ? readAndSort(client, query, select, moment)
    : readInKeyOrder(client, query, moment);
}

async function readAndSort(
  client: Client,
  query: RangeQuery,
  select: RangeSelection,
  moment: Moment,
): Promise<Found> {
  if (query.limit > 0) {
    const first = await readSorted(client, query, moment);
    if (first !== undefined) return first;
  }
  // A sorted answer cannot be continued, so all is read in the order of the keys, and sorted here.
  const inOrder: RangeQuery = {
    ...query,
    limit: 0,
    keysOnly: query.keysOnly && select.sortBy !== 'value',
    select: { ...select, sortBy: 'key', descending: false },
  };
  const found = await readInKeyOrder(client, inOrder, moment);
  const sorted = sortRecords(found.records, select);
  const wanted = query.limit === 0 ? sorted : sorted.slice(0, query.limit);
  const records = query.keysOnly ? wanted.map(withoutValue) : wanted;
  return { ...found, records, more: sorted.length > wanted.length };
}

const NO_VALUE = new Uint8Array(0);

function withoutValue(record: KeyRecord): KeyRecord {
  return { ...record, value: NO_VALUE };
}

/** Undefined if the registry cannot sort so many keys, or not return so many bytes. */
async function readSorted(
  { calls }: Client,
  query: RangeQuery,
  { consistency, timeoutMs }: Moment,
): Promise<Found | undefined> {
  try {
    const { views, more, revision } = await calls.query('range', query, consistency, timeoutMs);
    if (more && views.length < query.limit) return undefined;
    const readAt = query.revision === 0 ? revision : query.revision;
    return { records: recordsIn(views), more, revision: readAt, latest: revision };
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'too-large') return undefined;
    throw error;
  }
}

function readInKeyOrder(client: Client, query: RangeQuery, moment: Moment): Promise<Found> {
  return readPage(client, query, moment).then((first) =>
    first.rest === undefined ? first : readRest(client, first, moment),
  );
}

/** Reads the pages behind the first, and returns all together. */
async function readRest(client: Client, first: Page, moment: Moment): Promise<Found> {
  const records: KeyRecord[] = [];
  let last: Page = first;
  const share = client.space.begin();
  try {
    for (;;) {
      share.take(last.records);
      for (const record of last.records) records.push(record);
      if (last.rest === undefined) return { ...first, records, more: last.more };
      last = await readPage(client, last.rest, { ...moment, consistency: 'local' });
    }
  } finally {
    share.release();
  }
}
