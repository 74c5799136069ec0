/** Serves transactions that only read ranges, without a log entry. */
import type { Draft, Message } from '../api/index.ts';
import type { CallScope, Client } from '../node/index.ts';
import { readLargeRanges, type LargeRanges } from './large-ranges.ts';
import { smallRange } from './read-range.ts';
import { bytesOf, FEW_RECORDS } from './records.ts';

type RangeRequest = Message<'RangeRequest'>;

/**
 * The most records and bytes that `readSmallRanges` returns. A larger result is read with
 * `readLargeRanges`.
 */
const MAX_RECORDS = 2 * FEW_RECORDS;
const MAX_BYTES = 1024 * 1024;

/**
 * Returns a transaction's range requests if it has no compares and only reads ranges; otherwise
 * undefined.
 */
export function onlyRanges({
  compare,
  success,
  failure,
}: Message<'TxnRequest'>): readonly RangeRequest[] | undefined {
  // A failure branch has to go to the registry, which validates it even if it is not taken.
  if (compare.length + failure.length > 0 || success.length === 0) return undefined;
  const ranges = success.flatMap(({ request_range: request }) => request ?? []);
  return ranges.length === success.length ? ranges : undefined;
}

export async function readRanges(
  client: Client,
  requests: readonly RangeRequest[],
  timeoutMs: number,
  scope: CallScope,
): Promise<Draft<'TxnResponse'>> {
  const { revision, responses } =
    (await readSmallRanges(client, requests, timeoutMs)) ??
    (await readLargeRanges(client, requests, timeoutMs, scope));
  return {
    header: client.headers.at(revision),
    succeeded: true,
    responses: responses.map((found) => ({ response_range: { ...found, header: { revision } } })),
  };
}

/**
 * Reads each range with one query, by default at the revision of the first read. Returns undefined
 * if the combined result is too large.
 */
async function readSmallRanges(
  client: Client,
  requests: readonly RangeRequest[],
  timeoutMs: number,
): Promise<LargeRanges | undefined> {
  const serializable = requests.every((request) => request.serializable);
  const responses: Draft<'RangeResponse'>[] = [];
  let [revision, records, bytes] = [0, 0, 0];
  for (const request of requests) {
    const isFirst = responses.length === 0;
    const fixed = {
      // After the first read this node has the revision, so the other reads can be local.
      serializable: serializable || !isFirst,
      revision: request.revision > 0 ? request.revision : revision,
    };
    const found = await smallRange(client, { ...request, ...fixed }, timeoutMs);
    if (found === undefined) return undefined;
    const { kvs = [], header } = found;
    records += kvs.length;
    bytes += kvs.reduce((sum, one) => sum + bytesOf(one), 0);
    if (records > MAX_RECORDS || bytes > MAX_BYTES) return undefined;
    if (isFirst) revision = header?.revision ?? 0;
    responses.push(found);
  }
  return { revision, responses };
}
