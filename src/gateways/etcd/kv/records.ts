import { byteStringToBytes } from '../../../base/index.ts';
import type { KeyRecord, KeyView, SessionId } from '../../../registry/schema/index.ts';
import type { Draft } from '../api/index.ts';
import type { LeaseNames } from '../node/index.ts';
import type { List } from '../protobuf/index.ts';

/** A response with at most this many records is encoded in one step. */
export const FEW_RECORDS = 64;

/** Converts a registry record to etcd's `KeyValue`. */
export function keyValue(
  record: KeyRecord,
  leases: Pick<LeaseNames, 'of'>,
  keysOnly = false,
): Draft<'KeyValue'> {
  return {
    key: byteStringToBytes(record.key),
    create_revision: record.createRevision,
    mod_revision: record.modRevision,
    version: record.version,
    value: keysOnly ? undefined : record.value,
    lease: leases.of(record.session),
  };
}

export function keyValues(records: List<KeyRecord>, leases: LeaseNames): List<Draft<'KeyValue'>> {
  const { length } = records;
  if (length > FEW_RECORDS) return keyValuesOnDemand(records, leases, false);
  return Array.from({ length }, (_, index) => keyValue(records.at(index)!, leases));
}

/**
 * Returns a list that converts each record to a `KeyValue` only when it is read. Reading an item
 * again gives the same result.
 */
export function keyValuesOnDemand(
  records: List<KeyRecord>,
  leases: LeaseNames,
  keysOnly: boolean,
): List<Draft<'KeyValue'>> {
  // Cache the lease ids, since the node forgets a client-chosen id some time after its lease has
  // ended.
  const chosen = new Map<SessionId, bigint>();
  const stable = {
    of: (session: SessionId): bigint =>
      session === 0 ? 0n : chosen.getOrInsertComputed(session, () => leases.of(session)),
  };
  return { length: records.length, at: (index) => keyValue(records.at(index)!, stable, keysOnly) };
}

/** The records in a query result. */
export function recordsIn(views: readonly KeyView[]): readonly KeyRecord[] {
  const records: KeyRecord[] = [];
  for (const { record } of views) if (record !== undefined) records.push(record);
  return records;
}

export function bytesOf(one: Draft<'KeyValue'> | undefined): number {
  return (one?.key?.length ?? 0) + (one?.value?.length ?? 0);
}
