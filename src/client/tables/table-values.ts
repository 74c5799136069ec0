/** Converts table names, edges and records between the public types and the registry's. */
import { byteStringToBytes, HoldfastError } from '../../base/index.ts';
import {
  EDGE_TYPES,
  MAX_NAME_BYTES,
  tableEntryPrefix,
  tableKey,
  type ByteString,
  type EdgeType,
  type KeyRecord,
  type TableNotice,
} from '../../registry/schema/index.ts';
import { consistencyOf } from '../values/arguments.ts';
import { toReadRecord, encodeKey, textOf } from '../values/records.ts';
import type { Key } from '../api/common.ts';
import type { ReadOptions, RegistryRecord } from '../api/keys.ts';
import type { Notice } from '../api/notices.ts';
import type { Connection, ConnectionRef } from '../api/tables.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { withReadableJson } from '../values/readable-json.ts';

const NAME_RULE = `a table's name must have 1 to ${MAX_NAME_BYTES} bytes, none of them zero`;

/** @throws HoldfastError `invalid-key` for an invalid name */
export function encodeTableName(name: Key): ByteString {
  const encoded = encodeKey(name, "the table's name");
  if (encoded.length <= MAX_NAME_BYTES && !encoded.includes('\0')) return encoded;
  const shown = textOf(encoded).slice(0, MAX_NAME_BYTES);
  throw new HoldfastError('invalid-key', `${JSON.stringify(shown)}: ${NAME_RULE}`);
}

/** @throws HoldfastError `invalid-argument` unless `type` is one of the four `EDGE_TYPES` */
export function checkEdgeType(type: EdgeType): EdgeType {
  const known = EDGE_TYPES.find((one) => one === type);
  if (known !== undefined) return known;
  const message = `the type of a connection must be one of ${EDGE_TYPES.join(', ')}, not '${type}'`;
  throw new HoldfastError('invalid-argument', message);
}

/** Returns the key of the entry that a connection leads to. */
export function keyOfConnection({ key, keyBytes }: ConnectionRef): ByteString {
  return encodeKey(keyBytes ?? key, "the connection's key");
}

/** The fields that identify an edge in commands and notices. */
type WireConnection = Pick<TableNotice, 'connection' | 'table' | 'key' | 'edge' | 'peer'>;

export function connectionOf(wire: WireConnection): Connection {
  const { connection, table, key, edge, peer } = wire;
  return withReadableJson({
    id: connection,
    table: textOf(table),
    key: textOf(key),
    keyBytes: byteStringToBytes(key),
    type: edge,
    peer,
  });
}

export function noticeOf(notice: TableNotice, revision: number): Notice {
  const { type, table, reason } = notice;
  return { type, table: textOf(table), connection: connectionOf(notice), reason, revision };
}

/** Converts a stored entry to a public record, with the table's prefix removed from its key. */
export function entryRecord(table: ByteString, record: KeyRecord): RegistryRecord {
  const key = record.key.slice(tableEntryPrefix(table).length);
  return toReadRecord({ ...record, key }, undefined);
}

/** Checks that a table exists, and rejects with `no-such-table` if it does not. */
export async function findTable(
  calls: RegistryCalls,
  name: ByteString,
  options: ReadOptions,
): Promise<void> {
  const query = { type: 'get', key: tableKey(name) } as const;
  const consistency = consistencyOf(options);
  const result = await calls.query(query, consistency, calls.deadline(options));
  if (resultOf(result, 'get').view.record !== undefined) return;
  throw new HoldfastError('no-such-table', `there is no table '${textOf(name)}'`);
}
