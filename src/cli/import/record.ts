/** A record to import, and how it is parsed from a line or from the cells of a table. */
import { isUtf8 } from 'node:buffer';

export interface ImportRecord {
  readonly key: Uint8Array | string;
  readonly value: Uint8Array | string;
  /** The key's remaining TTL when it was exported. */
  readonly ttlMs?: number;
}

export type Parsed =
  | {
      readonly type: 'record';
      readonly record: ImportRecord;
      /** The names of the columns or fields whose content the record lacks. */
      readonly leftOut?: readonly string[];
      /** A `ttlMs` such as `60.000`, whose point may have been meant to separate thousands. */
      readonly ambiguousTtl?: string;
    }
  | { readonly type: 'blank' }
  | { readonly type: 'bad'; readonly reason: string };

/** A parsed record, and the line at which it begins. */
export interface Numbered {
  readonly line: number;
  readonly parsed: Parsed;
}

export function bad(reason: string): Parsed {
  return { type: 'bad', reason };
}

export const NOT_UTF8 =
  "not UTF-8: specify the file's encoding, for example with --encoding windows-1252";

/** The fields of a JSON object, or the cells under the header of a table. */
export interface Fields {
  readonly key: unknown;
  readonly value: unknown;
  readonly keyEncoding: unknown;
  readonly valueEncoding: unknown;
  readonly ttlMs: unknown;
}

export function recordOf(fields: Fields): Parsed {
  const { key, value, keyEncoding, valueEncoding, ttlMs } = fields;
  if (typeof key !== 'string' || key === '') {
    return bad('needs a "key" that is a non-empty string');
  }
  if (value === undefined) return bad('needs a "value"');
  const keyContent = contentOf(key, keyEncoding);
  if (keyContent === undefined) return bad(`"keyEncoding" ${ONLY_BASE64}`);
  const valueContent = contentOf(value, valueEncoding);
  if (valueContent === undefined) return bad(`"valueEncoding" ${ONLY_BASE64}`);
  const record = { key: keyContent, value: valueContent };
  if (isAbsent(ttlMs)) return { type: 'record', record };
  // `true` would be 1 ms, so the import would in effect delete the key.
  const left = ttlMs === true ? NaN : Number(ttlMs);
  if (!(left > 0)) return bad('"ttlMs" has to be a number of milliseconds above zero');
  const parsed = { type: 'record', record: { ...record, ttlMs: Math.ceil(left) } } as const;
  const isAmbiguous = typeof ttlMs === 'string' && /^\s*[1-9]\d{0,2}\.\d{3}\s*$/.test(ttlMs);
  return isAmbiguous ? { ...parsed, ambiguousTtl: ttlMs.trim() } : parsed;
}

const ONLY_BASE64 = 'is not "base64", or the text that it describes is not valid base64';

export function isAbsent(field: unknown): boolean {
  return field === undefined || field === null || field === '';
}

function unpadded(base64: string): string {
  return base64.replace(/=+$/, '');
}

/**
 * Decodes a record's key or value. Returns undefined if the content is invalid for its encoding.
 */
function contentOf(content: unknown, encoding: unknown): Uint8Array | string | undefined {
  if (isAbsent(encoding)) return typeof content === 'string' ? content : JSON.stringify(content);
  if (encoding !== 'base64' || typeof content !== 'string') return undefined;
  const bytes = Buffer.from(content, 'base64');
  return unpadded(bytes.toString('base64')) === unpadded(content) ? bytes : undefined;
}

/** The text of these bytes, or undefined when they are not UTF-8. */
export function textOf(bytes: Buffer): string | undefined {
  return isUtf8(bytes) ? bytes.toString('utf8') : undefined;
}
