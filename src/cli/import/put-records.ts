/** Puts the records of an import in transactions, and retries while there is no leader. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError, KIB } from '../../base/index.ts';
import { op, type Registry } from '../../client/index.ts';
import type { RegistryLimits } from '../../index.ts';
import { checkLimits } from './limits.ts';
import type { ImportRecord } from './record.ts';
import type { RecordList } from './record-list.ts';

export interface PutOptions {
  /** The maximum number of puts in flight. */
  readonly concurrency: number;
  readonly waitMs: number;
  readonly onProgress: (acknowledged: number, total: number) => void;
}

export interface ImportTotals {
  readonly acknowledged: number;
  /** The number of keys that were not acknowledged, including those that were never sent. */
  readonly failed: number;
  /** The error that has stopped the import. */
  readonly error: unknown;
}

/** The error codes with which a call fails while the cluster is unavailable. */
const UNAVAILABLE_CODES: ReadonlySet<string> = new Set([
  'no-quorum',
  'no-leader',
  'not-leader',
  'transferring',
  'connection-lost',
  'timeout',
  'overloaded',
  'session-expired',
]);
const RETRY_DELAY_MS = 200;
const BATCH_PUTS = 500;
const BATCH_BYTES = 256 * KIB;
/** An upper bound for the size of a put in a command, without its key and value. */
const PUT_BYTES = 32;

/**
 * Puts the records until all are acknowledged, or until the cluster rejects a transaction.
 * @throws ExitError before the first put, if a record exceeds a limit
 */
export async function putRecords(
  registry: Registry,
  list: RecordList,
  { concurrency, waitMs, onProgress }: PutOptions,
): Promise<ImportTotals> {
  const { records } = list;
  const retrying = retrier(waitMs);
  let limits: RegistryLimits;
  try {
    limits = await retrying(() => registry.limits.get());
  } catch (error) {
    return { acknowledged: 0, failed: records.length, error };
  }
  checkLimits(list, limits);
  const maxPuts = Math.min(BATCH_PUTS, limits.maxTxnOps, concurrency);
  // Every node accepts a command of the size of the largest value.
  const batches = batchesOf(records, maxPuts, Math.min(BATCH_BYTES, limits.maxValueBytes));
  let acknowledged = 0;
  let firstError: unknown;
  // A loop that throws closes the shared generator, which ends the other loops too.
  const putBatches = async (): Promise<void> => {
    for (const batch of batches) {
      await retrying(() => putBatch(registry, batch));
      acknowledged += batch.length;
      onProgress(acknowledged, records.length);
    }
  };
  const length = Math.min(Math.floor(concurrency / maxPuts), records.length);
  await Promise.all(
    Array.from({ length }, () => putBatches().catch((error) => void (firstError ??= error))),
  );
  return { acknowledged, failed: records.length - acknowledged, error: firstError };
}

function* batchesOf(
  records: readonly ImportRecord[],
  maxPuts: number,
  maxBytes: number,
): Generator<readonly ImportRecord[]> {
  let batch: ImportRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    const size = Buffer.byteLength(record.key) + Buffer.byteLength(record.value) + PUT_BYTES;
    if (batch.length === maxPuts || (batch.length > 0 && bytes + size > maxBytes)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(record);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

function putBatch(registry: Registry, batch: readonly ImportRecord[]): Promise<unknown> {
  const puts = batch.map(({ key, value, ttlMs }) =>
    ttlMs === undefined ? op.put(key, value) : op.put(key, value, { ttl: `${ttlMs}ms` }),
  );
  return registry
    .txn()
    .then(...puts)
    .commit();
}

/**
 * Returns a function that retries calls while the cluster is unavailable, until none has succeeded
 * for `waitMs`. That is safe, since putting a record twice gives the same key and value.
 */
export function retrier(waitMs: number): <T>(call: () => Promise<T>) => Promise<T> {
  let lastSuccess = performance.now();
  return async (call) => {
    for (;;) {
      try {
        const result = await call();
        lastSuccess = performance.now();
        return result;
      } catch (error) {
        const isUnavailable = error instanceof HoldfastError && UNAVAILABLE_CODES.has(error.code);
        if (!isUnavailable || performance.now() - lastSuccess >= waitMs) throw error;
        await sleep(RETRY_DELAY_MS);
      }
    }
  };
}
