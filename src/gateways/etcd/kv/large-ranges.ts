/**
 * Reads ranges of any size. The responses refer to the records in the store, at one revision, and
 * are encoded from there chunk by chunk. So their memory does not depend on the size of the values.
 */
import type { RangeQuery } from '../../../registry/schema/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import type { CallScope, Client, RangeReader } from '../node/index.ts';
import { countAt } from './pages.ts';
import { countQuery, leavesOut, rangeQuery } from './range-queries.ts';
import { keyValuesOnDemand } from './records.ts';
import { checkRetained, ofRevision } from './revisions.ts';

/**
 * Heap bytes per record: a reference in the result, and one in each of a merge sort's two lists.
 */
const RECORD_HEAP_BYTES = 24;

export interface LargeRanges {
  /** The latest revision at the time of the read. */
  readonly revision: number;
  /** One response per range, without a header. They are valid while the call's scope is open. */
  readonly responses: readonly Draft<'RangeResponse'>[];
}

/** Reads this node's local state. For a linearizable read, run a linearizable query first. */
export async function readLargeRanges(
  client: Client,
  requests: readonly Message<'RangeRequest'>[],
  timeoutMs: number,
  scope: CallScope,
): Promise<LargeRanges> {
  const queries = requests.map(rangeQuery);
  let heapBytes = 0;
  for (const [i, query] of queries.entries()) {
    const { count } = await countAt(client, countQuery(query, query.revision), {
      consistency: 'local',
      timeoutMs,
    }).catch(rejectFor(query));
    const kept = requests[i]!.count_only ? 0 : Math.min(count, query.limit || count);
    heapBytes += RECORD_HEAP_BYTES * kept;
  }
  if (heapBytes > client.connection.maxResponseHeapBytes) throw etcdError('tooManyRequests');
  await scope.awaitAdmission(heapBytes);
  const reader = await openReader(client, queries, timeoutMs, scope);
  const responses: Draft<'RangeResponse'>[] = [];
  for (const [i, query] of queries.entries()) {
    const counted = (): Promise<number> =>
      scope.run(reader.count(countQuery(query, query.revision)));
    if (requests[i]!.count_only) {
      responses.push({ count: await counted() });
      continue;
    }
    const { records, more } = await scope.run(reader.read(query));
    const count = leavesOut(query) ? await counted() : records.length;
    responses.push({ kvs: keyValuesOnDemand(records, client.leases, query.keysOnly), more, count });
  }
  return { revision: reader.revision, responses };
}

/**
 * Opens a reader, and then authorizes the ranges with the client's own queries, since the reader
 * checks no permissions. In this order, a client whose permission was revoked while it waited for
 * admission cannot see later writes.
 */
async function openReader(
  client: Client,
  queries: readonly RangeQuery[],
  timeoutMs: number,
  scope: CallScope,
): Promise<RangeReader> {
  for (;;) {
    const reader = client.node.openReader(queries.map(({ revision }) => revision));
    if (reader !== undefined) scope.use(reader);
    // `reader` is undefined while a command is being applied over several event loop iterations.
    // These queries wait until that command is done, so the loop does not spin.
    for (const query of queries) await authorize(client, query, timeoutMs).catch(rejectFor(query));
    if (reader !== undefined) return reader;
  }
}

async function authorize(client: Client, query: RangeQuery, timeoutMs: number): Promise<void> {
  await client.calls.query('count', countQuery(query, query.revision), 'local', timeoutMs);
  await checkRetained(client, query.revision, timeoutMs);
}

function rejectFor({ revision }: RangeQuery): (error: unknown) => never {
  return (error) => {
    throw revision > 0 ? ofRevision(error) : error;
  };
}
