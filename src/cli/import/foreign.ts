/** Recognises the records of Consul and etcd, whose values are base64, by their fields. */
import { leavingOut } from './left-out.ts';
import { bad, recordOf, textOf, type Parsed } from './record.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

const BASE64 = 'base64';
/** The fields of a record in `consul kv export`. */
const EXPORTED: ReadonlySet<string> = new Set(['key', 'flags', 'value', 'namespace', 'partition']);
/** The fields that Consul's HTTP API returns beside `Key` and `Value`. */
const OF_CONSUL_API = ['Flags', 'LockIndex', 'CreateIndex', 'ModifyIndex'];
/** The fields that etcd returns beside `key` and `value`. */
const OF_ETCD = ['create_revision', 'mod_revision'];
const FOREIGN = new Set([...OF_CONSUL_API, ...OF_ETCD].map((name) => name.toLowerCase()));
/**
 * Field names that etcd's client libraries write, but other programs do too. They indicate etcd
 * only if the key is base64 as well.
 */
const ALSO_OF_ETCD = /^(?:createRevision|modRevision|version|lease)$/i;

const REMEDY = 'if its value is text, add "valueEncoding":""';

/** The records in a response of etcd, such as `etcdctl get -w json` prints; undefined otherwise. */
export function etcdRecords(object: JsonObject): Parsed[] | undefined {
  const { header, kvs } = object;
  if ('key' in object) return undefined;
  if (Array.isArray(kvs)) return kvs.map((one) => etcdRecord(Object(one)));
  // etcd omits `kvs` from the response for an empty range.
  return typeof header === 'object' && 'revision' in Object(header) && kvs === undefined
    ? []
    : undefined;
}

/** Returns a record of Consul or etcd; undefined for an object that has the shape of neither. */
export function foreignRecord(object: JsonObject): Parsed | undefined {
  if (object['valueEncoding'] !== undefined) return undefined;
  if (OF_ETCD.some((name) => name in object)) return etcdRecord(object);
  if ('Key' in object && OF_CONSUL_API.some((name) => name in object)) {
    const { Key, Value, ...unread } = object;
    return consulRecord(Key, Value, unread);
  }
  const isExported = Object.keys(object).every((name) => EXPORTED.has(name));
  if (!isExported || !areFlags(object['flags'])) return undefined;
  const { key, value, ...unread } = object;
  return consulRecord(key, value, unread);
}

/**
 * Whether a value can be Consul's `flags`. They have 64 bits, so tools may write them as a string
 * or as null.
 */
function areFlags(flags: unknown): boolean {
  if (typeof flags === 'string') return /^\d*$/.test(flags);
  return typeof flags === 'number' || flags === null;
}

function consulRecord(key: unknown, value: unknown, unread: JsonObject): Parsed {
  const parsed = encodedRecord(key, undefined, value);
  if (parsed.type !== 'bad') return leavingOut(parsed, fieldsSetIn(unread));
  return bad(
    `a record with "flags" is read as a Consul export, whose value must be base64; ${REMEDY}`,
  );
}

function etcdRecord({ key, value, ...unread }: JsonObject): Parsed {
  const parsed = encodedRecord(key, BASE64, value);
  if (parsed.type !== 'bad') return leavingOut(parsed, fieldsSetIn(unread));
  return bad(`this looks like an etcd export, whose key and value must be base64; ${REMEDY}`);
}

/** Consul and etcd write 0 for a field that is not set. */
function fieldsSetIn(object: JsonObject): [string, unknown][] {
  return Object.entries(object).filter(([, content]) => content !== 0 && content !== '0');
}

function encodedRecord(key: unknown, keyEncoding: string | undefined, value: unknown): Parsed {
  const fields = { key, keyEncoding, value: value ?? '', valueEncoding: BASE64 };
  return recordOf({ ...fields, ttlMs: undefined });
}

/** Whether these fields or columns, in any case, suggest that Consul or etcd wrote the record. */
export function suggestsForeign(names: readonly string[], key: unknown): boolean {
  if (names.some((name) => FOREIGN.has(name.toLowerCase()))) return true;
  return names.some((name) => ALSO_OF_ETCD.test(name)) && isEncodedText(key);
}

/**
 * Whether a value is the base64 of readable text. Words such as `true` are valid base64 too, but
 * decode to binary data.
 */
export function isEncodedText(value: unknown): boolean {
  if (typeof value !== 'string' || value === '') return false;
  const bytes = Buffer.from(value, BASE64);
  const text = bytes.toString(BASE64) === value ? textOf(bytes) : undefined;
  return text !== undefined && !/[^\P{C}\t\r\n]/u.test(text);
}

export const MAY_BE_ENCODED =
  'the value may be text, or base64 from Consul or etcd: give "valueEncoding" as "" or "base64"';
