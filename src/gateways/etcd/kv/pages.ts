/** Reads ranges from the registry page by page. */
import type {
  KeyRecord,
  RangeQuery,
  QueryResponse,
  Revision,
} from '../../../registry/schema/index.ts';
import type { Client } from '../node/index.ts';
import { recordsIn } from './records.ts';

/** The consistency and timeout of a read. */
export interface ReadSettings {
  readonly consistency: 'linearizable' | 'local';
  readonly timeoutMs: number;
}

export interface Page {
  readonly records: readonly KeyRecord[];
  /** True if the range has keys after this page, even beyond the query's limit. */
  readonly more: boolean;
  /** The revision at which the range was read. */
  readonly revision: Revision;
  /** The registry's latest revision when the page was read. */
  readonly latest: Revision;
  /** The query for the next page, with the same limit. Undefined after the last page. */
  readonly rest: RangeQuery | undefined;
}

/** Reads the first page of a range. Only a range in key order can be continued. */
export function readPage(
  { calls }: Client,
  query: RangeQuery,
  { consistency, timeoutMs }: ReadSettings,
): Promise<Page> {
  return calls
    .query('range', query, consistency, timeoutMs)
    .then((response) => pageOf(query, response));
}

function pageOf(query: RangeQuery, response: QueryResponse & { type: 'range' }): Page {
  const { views, more, revision: latest } = response;
  const records = recordsIn(views);
  const revision = query.revision === 0 ? latest : query.revision;
  if (!more) return { records, more, revision, latest, rest: undefined };
  const start = response.next ?? `${records.at(-1)!.key}\0`;
  return { records, more, revision, latest, rest: { ...query, start, revision } };
}

export async function countAt(
  { calls }: Client,
  query: RangeQuery,
  { consistency, timeoutMs }: ReadSettings,
): Promise<{ readonly count: number; readonly latest: Revision }> {
  const first = await calls.query('count', query, consistency, timeoutMs);
  let { count, next } = first;
  const revision = query.revision === 0 ? first.revision : query.revision;
  while (next !== undefined) {
    const rest = { ...query, start: next, revision };
    const response = await calls.query('count', rest, 'local', timeoutMs);
    count += response.count;
    next = response.next;
  }
  return { count, latest: first.revision };
}
