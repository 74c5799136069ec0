/// <reference lib="es2026.json" />
/** Reads JSON objects with `key` and `value`, without rounding the numbers in values. */
import {
  addConsulRecord,
  addEtcdRecords,
  sourceOf,
  type JsonObject,
  type JsonSource,
} from './foreign.ts';
import { jsonTexts } from './json-text.ts';
import { FIELDS, InputFault, isAbsent, recordOf, unknownField } from './record.ts';
import type { RecordList } from './record-list.ts';

/** `flags` is here only if `--format` or an encoding says that the record is not of Consul. */
const OWN_FIELDS: ReadonlySet<string> = new Set([...FIELDS, 'flags']);
/** What `get` and `list` print with `-w json`. The cluster sets the further fields itself. */
const LISTED_FIELDS: ReadonlySet<string> = new Set([
  ...FIELDS,
  'createRevision',
  'modRevision',
  'version',
  'session',
  'expiresAt',
  'lock',
  'node',
  'time',
]);

const MIXED =
  'only some records look like those of Consul or etcd, whose values are base64: ' +
  'split the file, or give --format json, consul or etcd';
const ONE_PAGE =
  'this response of etcd has "more":true, so keys are missing: export them without a limit';

/** @throws InputFault */
export function readJson(list: RecordList, named: JsonSource | undefined): void {
  let first: JsonSource | undefined;
  let lacksPage = false;
  for (const text of jsonTexts(list)) {
    const object = objectIn(text);
    const source = named ?? sourceOf(object);
    if (source !== (first ??= source)) throw new InputFault(MIXED);
    if (source === 'holdfast') addOwnRecord(list, object, text);
    else if (source === 'consul') addConsulRecord(list, object);
    else addEtcdRecords(list, object);
    lacksPage = source === 'etcd' && object['more'] === true;
  }
  if (lacksPage) throw new InputFault(ONE_PAGE);
}

function objectIn(text: string): JsonObject {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw new InputFault('not JSON: correct it, or give --format csv or tsv for other input');
  }
  if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)) {
    return parsed as JsonObject;
  }
  throw new InputFault('not a JSON object: write each record as {"key":"a","value":"1"}');
}

function addOwnRecord(list: RecordList, object: JsonObject, text: string): void {
  const { value, valueEncoding } = object;
  const isJson = typeof value !== 'string' && value !== undefined && isAbsent(valueEncoding);
  const record = recordOf(isJson ? { ...object, value: exactValue(text) } : object);
  const isListed = 'modRevision' in object && 'lock' in object && 'ttlMs' in object;
  const known = isListed ? LISTED_FIELDS : OWN_FIELDS;
  const unknown = Object.keys(object).find((name) => !known.has(name) && !isAbsent(object[name]));
  if (unknown !== undefined) throw unknownField('field', unknown);
  list.add(record);
}

/** Returns the `value` of an object's text as JSON, with each number as it is written. */
function exactValue(text: string): string {
  const object: JsonObject = JSON.parse(text, (_name, value, { source }) =>
    typeof value === 'number' ? JSON.rawJSON(source!) : value,
  );
  return JSON.stringify(object['value']);
}
