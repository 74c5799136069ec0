/** Reads key ranges: converts a call's options to queries, and merges paginated results. */
import { HoldfastError, prefixEnd } from '../../base/index.ts';
import type {
  ByteString,
  KeyRecord,
  KeyView,
  RangeQuery,
  RangeSelection,
  Revision,
} from '../../registry/schema/index.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import { pageRange } from '../values/records.ts';
import type { CountOptions, ListOptions, ReadOptions } from '../api/keys.ts';
import { resultOf, type QueryResult } from './results.ts';
import type { RegistryCalls } from './registry-calls.ts';

const SORTS: ReadonlySet<string> = new Set([
  'key',
  'version',
  'createRevision',
  'modRevision',
  'value',
]);

/**
 * Converts the option `limit` for a query, in which 0 means no limit. So `limit: 0` reads one item,
 * which shows whether there are more. Pass the items that were read to `limited`.
 */
export function queryLimit(limit: number | undefined): number {
  return limit === undefined || limit === null ? 0 : Math.max(1, wholeNumber(limit, 'limit'));
}

/** Returns the items of a page within the option `limit`, and whether any are left out. */
export function limited<T>(
  limit: number | undefined,
  items: readonly T[],
  more: boolean,
): { readonly items: readonly T[]; readonly more: boolean } {
  return limit === 0 ? { items: [], more: more || items.length > 0 } : { items, more };
}

export function listQuery(options: ListOptions): RangeQuery {
  const { sortBy = 'key', descending = false } = options;
  if (!SORTS.has(sortBy)) {
    const message = `sortBy is '${sortBy}': ${[...SORTS].join(', ')}`;
    throw new HoldfastError('invalid-argument', message);
  }
  if (options.after !== undefined && sortBy !== 'key') {
    const rule = '"after" requires key order: omit "after", or sort the result of records()';
    throw new HoldfastError('invalid-argument', rule);
  }
  const plain: RangeQuery = {
    type: 'range',
    ...pageRange(options),
    limit: queryLimit(options.limit),
    keysOnly: options.keysOnly === true,
    revision: wholeNumber(options.revision ?? 0, 'revision') as Revision,
  };
  const target = sortBy === 'value' ? 'number' : sortBy;
  const select = { ...filters(options), countOnly: false, sortBy: target, descending } as const;
  return selects(select) ? { ...plain, select } : plain;
}

export function countQuery(options: CountOptions): RangeQuery {
  const select = {
    ...filters(options),
    countOnly: true,
    sortBy: 'key',
    descending: false,
  } as const;
  return { ...listQuery(options), select };
}

type Filters = Pick<
  RangeSelection,
  'minModRevision' | 'maxModRevision' | 'minCreateRevision' | 'maxCreateRevision'
>;

function filters(options: CountOptions): Filters {
  const bound = (name: keyof Filters): Revision =>
    wholeNumber(options[name] ?? 0, name) as Revision;
  return {
    minModRevision: bound('minModRevision'),
    maxModRevision: bound('maxModRevision'),
    minCreateRevision: bound('minCreateRevision'),
    maxCreateRevision: bound('maxCreateRevision'),
  };
}

function selects(select: RangeSelection): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = select;
  const bounds = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision;
  return bounds > 0 || select.sortBy !== 'key' || select.descending;
}

type Ask = (query: RangeQuery) => Promise<QueryResult>;

export interface Page {
  readonly views: readonly KeyView[];
  readonly revision: Revision;
  /** Cluster time of the first response, in ms. */
  readonly time: number;
  readonly more: boolean;
}

/**
 * Reads until the page has `query.limit` entries or the range ends. Without a limit it stops at the
 * first response that has entries. All entries are from one revision.
 */
export async function readPage(query: RangeQuery, ask: Ask): Promise<Page> {
  let result = resultOf(await ask(query), 'range');
  const { time } = result;
  // A response has the node's latest revision, also if an earlier one was read.
  const revision = query.revision === 0 ? result.revision : query.revision;
  const views = [...result.views];
  while (result.next !== undefined && views.length < Math.max(query.limit, 1)) {
    const limit = query.limit === 0 ? 0 : query.limit - views.length;
    const rest = { ...restOf(query, result.next, revision), limit };
    result = resultOf(await ask(rest), 'range');
    for (const view of result.views) views.push(view);
  }
  return { views, revision, time, more: result.more };
}

/**
 * Yields the pages of a query in key order or its reverse, as of one revision, until they have
 * `query.limit` entries or the range ends. Any other order has only one page.
 */
export async function* pagesOf(query: RangeQuery, ask: Ask): AsyncGenerator<Page, void, undefined> {
  for (let rest: RangeQuery | undefined = query; rest !== undefined;) {
    const page: Page = await readPage(rest, ask);
    yield page;
    rest = queryAfter(rest, page);
  }
}

function queryAfter(query: RangeQuery, { views, revision, more }: Page): RangeQuery | undefined {
  const { sortBy = 'key', descending = false } = query.select ?? {};
  const last = views.at(-1)?.record?.key;
  if (!more || last === undefined || views.length === query.limit || sortBy !== 'key') {
    return undefined;
  }
  const limit = query.limit === 0 ? 0 : query.limit - views.length;
  return { ...query, ...(descending ? { end: last } : { start: `${last}\0` }), revision, limit };
}

/** Counts all keys of a range as of one revision, with several queries if necessary. */
export async function countAll(query: RangeQuery, ask: Ask): Promise<number> {
  let result = resultOf(await ask(query), 'count');
  const { revision } = result;
  let { count } = result;
  while (result.next !== undefined) {
    result = resultOf(await ask(restOf(query, result.next, revision)), 'count');
    count += result.count;
  }
  return count;
}

/**
 * Returns the query that continues a range at the key `next`. It reads at `first`, the revision of
 * the first response, so that all pages are consistent.
 */
function restOf(query: RangeQuery, next: string, first: Revision): RangeQuery {
  return { ...query, start: next, revision: query.revision === 0 ? first : query.revision };
}

export interface RecordPage {
  readonly records: readonly KeyRecord[];
  readonly revision: Revision;
}

/** Reads all records of a range in pages, in key order and as of one revision. */
export async function* recordPages(
  calls: RegistryCalls,
  start: ByteString,
  end: ByteString | undefined,
  options: ReadOptions,
  revision = 0 as Revision,
): AsyncGenerator<RecordPage, void, undefined> {
  const consistency = consistencyOf(options);
  const all = { type: 'range', start, end, limit: 0, keysOnly: false, revision } as const;
  const ask: Ask = (query) => calls.query(query, consistency, calls.deadline(options));
  for await (const page of pagesOf(all, ask)) {
    const records = page.views.map(({ record }) => record).filter((one) => one !== undefined);
    yield { records, revision: page.revision };
  }
}

/** Reads all records whose keys begin with a prefix, in key order, as of one revision. */
export async function recordsUnder(
  calls: RegistryCalls,
  prefix: ByteString,
  options: ReadOptions,
): Promise<readonly KeyRecord[]> {
  const found: KeyRecord[] = [];
  for await (const { records } of recordPages(calls, prefix, prefixEnd(prefix), options)) {
    for (const record of records) found.push(record);
  }
  return found;
}
