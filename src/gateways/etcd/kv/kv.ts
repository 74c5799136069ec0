/** etcd's KV service: reads and writes of keys. */
import { bytesToByteString, finish, HoldfastError, supports } from '../../../base/index.ts';
import { indexTxnResult, type Revision } from '../../../registry/schema/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import type { CallScope, Client } from '../node/index.ts';
import { serverStreaming, unary, type Service } from '../services/index.ts';
import { hasChanged, mayHaveUnknownLease, translateTxn, type Reading } from './operations.ts';
import { rangeStream } from './range-stream.ts';
import { range } from './read-range.ts';
import { onlyRanges, readRanges } from './read-txn.ts';
import { oldestRetained, ofRevision } from './revisions.ts';

/**
 * The size from which a transaction's result is decoded in steps, and counts against the
 * connections' memory budget until it is sent.
 */
const SHORT_RESULT_BYTES = 4096;
const ONLY = { compare: [], failure: [] } as const;
const NO_OP = {
  request_range: undefined,
  request_put: undefined,
  request_delete_range: undefined,
  request_txn: undefined,
} as const;

export const KV: Service = {
  Range: unary('RangeRequest', 'RangeResponse', range),
  RangeStream: serverStreaming('RangeRequest', 'RangeStreamResponse', rangeStream),
  Put: unary('PutRequest', 'PutResponse', put),
  DeleteRange: unary('DeleteRangeRequest', 'DeleteRangeResponse', deleteRange),
  Txn: unary('TxnRequest', 'TxnResponse', transact),
  Compact: unary('CompactionRequest', 'HeaderResponse', compact),
};

async function put(
  client: Client,
  request: Message<'PutRequest'>,
  timeoutMs: number,
  scope: CallScope,
): Promise<Draft<'PutResponse'>> {
  const { key, value, lease } = request;
  const isPlain =
    lease === 0n && !request.prev_kv && !request.ignore_value && !request.ignore_lease;
  if (!isPlain || key.length === 0) {
    const success = [{ ...NO_OP, request_put: request }];
    const { responses = [], header } = await transact(
      client,
      { ...ONLY, success },
      timeoutMs,
      scope,
    );
    return { ...responses.at(0)?.response_put, header };
  }
  const { revision } = await client.calls.propose(
    'key',
    { type: 'put', key: bytesToByteString(key), value, ttlMs: 0, ephemeral: false, lock: false },
    timeoutMs,
  );
  return { header: client.headers.at(revision) };
}

export async function deleteRange(
  client: Client,
  request: Message<'DeleteRangeRequest'>,
  timeoutMs: number,
  scope: CallScope,
): Promise<Draft<'DeleteRangeResponse'>> {
  const success = [{ ...NO_OP, request_delete_range: request }];
  const { responses = [], header } = await transact(client, { ...ONLY, success }, timeoutMs, scope);
  return { ...responses.at(0)?.response_delete_range, header };
}

export async function transact(
  client: Client,
  request: Message<'TxnRequest'>,
  timeoutMs: number,
  scope: CallScope,
): Promise<Draft<'TxnResponse'>> {
  const { command, toResponse: response } = translateTxn(request);
  const ranges = onlyRanges(request);
  if (ranges !== undefined) {
    if (ranges.length > client.node.limits().maxTxnOps) throw etcdError('tooManyOps');
    return readRanges(client, ranges, timeoutMs, scope);
  }
  const encoded = await client.calls.transact(command, timeoutMs).catch((error: unknown) => {
    throw ofTxn(error);
  });
  const isShort = encoded.length < SHORT_RESULT_BYTES;
  if (!isShort) scope.count('backlogBytes', encoded.length);
  const steps = indexTxnResult(encoded);
  const result = isShort ? finish(steps) : await scope.run(steps);
  // The result comes from the leader, and may contain leases whose ids this node has not applied
  // yet. Catch up with a linearizable read. It goes through the node's own calls, which wait while
  // the node lags: a client's read would be rejected at once.
  if (client.node.revision() < result.revision && mayHaveUnknownLease(client.leases, result)) {
    await client.own.query('limits', { type: 'limits' }, 'linearizable', timeoutMs).catch(() => {
      // Report a timeout, whose outcome is unknown. The write was applied, and any other error
      // would imply that it was not.
      throw etcdError('timeout');
    });
  }
  let revision = result.revision - (hasChanged(result) ? 1 : 0);
  const reading: Reading = {
    leases: client.leases,
    header: () => ({ revision }),
    changed: () => {
      revision = result.revision;
    },
  };
  return { ...response(result, reading), header: client.headers.at(result.revision) };
}

/**
 * Maps the error of an invalid transaction to etcd's: too long, a key changed twice, or a read of a
 * future revision.
 */
function ofTxn(error: unknown): unknown {
  const fields = error instanceof HoldfastError ? error.fields : undefined;
  if (fields?.limit === 'maxTxnOps' || fields?.limit === 'maxTxnDepth')
    return etcdError('tooManyOps');
  return fields?.reason === 'duplicate-key' ? etcdError('duplicateKey') : ofRevision(error);
}

async function compact(
  client: Client,
  { revision }: Message<'CompactionRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const { calls } = client;
  const { stats } = await calls.query('stats', { type: 'stats' }, 'linearizable', timeoutMs);
  if (revision > stats.revision) throw etcdError('futureRevision');
  if (revision > 0 && supports(client.node.level(), 'compactionTakeover')) {
    const command = { type: 'compact', revision: revision as Revision, takesOver: true } as const;
    return {
      header: client.headers.at((await calls.propose('done', command, timeoutMs)).revision),
    };
  }
  if (stats.compactRevision > 0 && revision <= oldestRetained(stats)) throw etcdError('compacted');
  // Compact up to `revision - 1`, so that `revision` is the oldest that etcd clients can read: see
  // `oldestRetained`.
  const before = (revision - 1) as Revision;
  if (before > stats.compactRevision) {
    await calls.propose('done', { type: 'compact', revision: before }, timeoutMs);
  }
  return { header: client.headers.at(stats.revision) };
}
