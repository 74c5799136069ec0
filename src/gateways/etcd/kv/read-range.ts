/** Reads a range: with one query if it has few keys, and otherwise as a large range. */
import type { RangeQuery } from '../../../registry/schema/index.ts';
import { HoldfastError } from '../../../base/index.ts';
import type { Draft, Message } from '../api/index.ts';
import type { CallScope, Client } from '../node/index.ts';
import { readLargeRanges } from './large-ranges.ts';
import { countAt, readPage, type ReadSettings, type Page } from './pages.ts';
import { countQuery, rangeQuery } from './range-queries.ts';
import { FEW_RECORDS, keyValue } from './records.ts';
import { checkRetained, ofRevision } from './revisions.ts';

/** Serves `Range`. The response is valid only while the call's scope is open. */
export async function range(
  client: Client,
  request: Message<'RangeRequest'>,
  timeoutMs: number,
  scope: CallScope,
): Promise<Draft<'RangeResponse'>> {
  const small = await smallRange(client, request, timeoutMs);
  if (small !== undefined) return small;
  const { revision, responses } = await readLargeRanges(client, [request], timeoutMs, scope);
  return { ...responses[0], header: client.headers.at(revision) };
}

export interface SmallRange extends Draft<'RangeResponse'> {
  readonly kvs?: readonly Draft<'KeyValue'>[];
}

/**
 * Reads a range with one query. Returns undefined if the result has more than `FEW_RECORDS` keys,
 * or more bytes than a page.
 */
export async function smallRange(
  client: Client,
  request: Message<'RangeRequest'>,
  timeoutMs: number,
): Promise<SmallRange | undefined> {
  const query = rangeQuery(request);
  const consistency = request.serializable ? 'local' : 'linearizable';
  const settings: ReadSettings = { consistency, timeoutMs };
  try {
    if (request.count_only) return await countOnly(client, query, settings);
    const limit = Math.min(query.limit || FEW_RECORDS, FEW_RECORDS);
    const page = await readPage(client, { ...query, limit }, settings).catch(unlessTooLarge);
    if (page === undefined || !isWhole(page, query)) return undefined;
    const { records, more, revision, latest } = page;
    if (query.revision > 0) await checkRetained(client, query.revision, timeoutMs);
    const local = { consistency: 'local', timeoutMs } as const;
    const { count } =
      more || query.select !== undefined
        ? await countAt(client, countQuery(query, revision), local)
        : { count: records.length };
    const kvs = records.map((record) => keyValue(record, client.leases));
    return { header: client.headers.at(latest), kvs, more, count };
  } catch (error) {
    throw query.revision > 0 ? ofRevision(error) : error;
  }
}

function isWhole({ more, records }: Page, { limit }: RangeQuery): boolean {
  return !more || (limit > 0 && records.length === limit);
}

/**
 * Ignores `too-large`, which a query reports if it has too many keys to sort, so that the caller
 * reads a large range instead. If the cause was an overlong range bound, that read fails too.
 */
function unlessTooLarge(error: unknown): undefined {
  if (error instanceof HoldfastError && error.code === 'too-large') return undefined;
  throw error;
}

async function countOnly(
  client: Client,
  query: RangeQuery,
  settings: ReadSettings,
): Promise<SmallRange> {
  const { count, latest } = await countAt(client, countQuery(query, query.revision), settings);
  await checkRetained(client, query.revision, settings.timeoutMs);
  return { header: client.headers.at(latest), count };
}
