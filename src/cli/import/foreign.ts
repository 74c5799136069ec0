/** Reads the records of Consul and etcd, whose values are base64. */
import { fromBase64, InputFault, isAbsent, recordOf, unknownField } from './record.ts';
import type { RecordList } from './record-list.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

/** The store that has written a JSON record. */
export type JsonSource = 'holdfast' | 'consul' | 'etcd';

/** The fields that only Consul writes: in `consul kv export`, and in its HTTP API. */
const OF_CONSUL = ['flags', 'Flags', 'LockIndex', 'CreateIndex', 'ModifyIndex'];
/** The fields that only etcd writes: in a record, and in a response. */
const OF_ETCD = ['create_revision', 'mod_revision', 'kvs'];

const CONSUL_FIELDS =
  /^(?:[Kk]ey|[Vv]alue|[Ff]lags|(?:Lock|Create|Modify)Index|Session|[Nn]amespace|[Pp]artition)$/;
/** The client libraries of etcd write `modRevision` for `mod_revision`. */
const ETCD_FIELDS = /^(?:key|value|(?:create|mod)(?:_r|R)evision|version|lease)$/;

const LEASED =
  'a key has a lease of etcd, and would never expire: give all keys a --ttl, remove "lease", ' +
  'or keep the leases with `holdfast snapshot restore`';

/** Recognises the source of an object by its fields. */
export function sourceOf(object: JsonObject): JsonSource {
  if ('valueEncoding' in object) return 'holdfast';
  if (OF_ETCD.some((name) => name in object) || isEtcdResponse(object)) return 'etcd';
  return OF_CONSUL.some((name) => name in object) ? 'consul' : 'holdfast';
}

/** etcd omits `kvs` from the response for an empty range. */
function isEtcdResponse(object: JsonObject): boolean {
  return !('key' in object) && ('kvs' in object || 'revision' in Object(object['header']));
}

/** @throws InputFault */
export function addConsulRecord(list: RecordList, object: JsonObject): void {
  checkFields(object, CONSUL_FIELDS);
  const { key } = recordOf({ key: object['key'] ?? object['Key'], value: '' });
  list.add({ key, value: decoded('Consul', object['value'] ?? object['Value']) });
  if (isSet(object['flags'] ?? object['Flags'])) list.note('the flags of Consul are left out');
}

/**
 * Adds one record, or those of a response such as `etcdctl get -w json` prints.
 * @throws InputFault
 */
export function addEtcdRecords(list: RecordList, object: JsonObject): void {
  const records = isEtcdResponse(object) ? [object['kvs'] ?? []].flat() : [object];
  for (const record of records.map((one): JsonObject => Object(one))) {
    checkFields(record, ETCD_FIELDS);
    if (isSet(record['lease']) && !list.overridesTtls) throw new InputFault(LEASED);
    const key = decoded('etcd', record['key']);
    if (key.length === 0) throw new InputFault('the record has no "key"');
    list.add({ key, value: decoded('etcd', record['value']) });
  }
}

function checkFields(object: JsonObject, known: RegExp): void {
  const unknown = Object.keys(object).find((name) => !known.test(name) && !isAbsent(object[name]));
  if (unknown !== undefined) throw unknownField('field', unknown);
}

/** Both stores write 0 for a number that is not set, and tools may write 64 bits as a string. */
function isSet(number: unknown): boolean {
  return !isAbsent(number) && number !== 0 && number !== '0';
}

function decoded(store: string, content: unknown): Uint8Array {
  const text = content ?? '';
  const bytes = typeof text === 'string' ? fromBase64(text) : undefined;
  if (bytes !== undefined) return bytes;
  throw new InputFault(`a record of ${store} must hold base64: for text, give --format json`);
}
