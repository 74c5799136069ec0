import type { RangeQuery } from '../../../registry/schema/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import type { Draft, Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import type { Send } from '../services/index.ts';
import { countAt, readPage, type Page } from './pages.ts';
import { countQuery, leavesOut, rangeQuery } from './range-queries.ts';
import { smallRange } from './read-range.ts';
import { keyValue } from './records.ts';
import { checkRetained, ofRevision } from './revisions.ts';

const TIMEOUT_MS = 7_000;
/**
 * The most records per page. A page is encoded in one step, and stays in the heap until it is sent.
 */
const PAGE_RECORDS = 250;

/**
 * Streams the response of `Range` in pages. Only the last has a header and a count. Each page is
 * read after the previous one was sent, so the node never buffers a large range.
 */
export async function rangeStream(
  client: Client,
  request: Message<'RangeRequest'>,
  send: Send<Draft<'RangeStreamResponse'>>,
  gone: AbortSignal,
): Promise<void> {
  const query = rangeQuery(request);
  if (request.count_only) {
    return send({ range_response: await smallRange(client, request, TIMEOUT_MS) });
  }
  if (query.select !== undefined) {
    const text = 'etcdserver: RangeStream supports neither sorting nor revision filters: use Range';
    throw new StatusError(StatusCode.unimplemented, text);
  }
  const consistency = request.serializable ? 'local' : 'linearizable';
  const local = { consistency: 'local', timeoutMs: TIMEOUT_MS } as const;
  const kvsOf = ({ records }: Page): readonly Draft<'KeyValue'>[] =>
    records.map((record) => keyValue(record, client.leases));
  const pageOf = (rest: RangeQuery, before: number): RangeQuery => ({
    ...rest,
    limit: Math.min(PAGE_RECORDS, (query.limit || Infinity) - before),
  });
  try {
    let page = await readPage(client, pageOf(query, 0), { ...local, consistency });
    const { latest, revision } = page;
    await checkRetained(client, query.revision, TIMEOUT_MS);
    let count = page.records.length;
    while (page.rest !== undefined && count < (query.limit || Infinity)) {
      await send({ range_response: { kvs: kvsOf(page) } });
      if (gone.aborted) return;
      page = await readPage(client, pageOf(page.rest, count), local);
      count += page.records.length;
    }
    if (leavesOut(query)) ({ count } = await countAt(client, countQuery(query, revision), local));
    const about = { header: client.headers.at(latest), more: page.more, count };
    await send({ range_response: { ...about, kvs: kvsOf(page) } });
  } catch (error) {
    throw query.revision > 0 ? ofRevision(error) : error;
  }
}
