/** A record to import, and how it is made from the fields of an object or the cells of a row. */
import { printable } from '../../base/index.ts';
import { ESCAPED, unescaped } from './spreadsheet-text.ts';

export interface ImportRecord {
  readonly key: Uint8Array | string;
  readonly value: Uint8Array | string;
  /** The key's remaining TTL when it was exported. */
  readonly ttlMs?: number | undefined;
}

/** A fault of the record that is being read. Its message gives the cause and the remedy. */
export class InputFault extends Error {}

/** The fields of a JSON object and the columns of a table, in the order of an export. */
export const FIELDS = ['key', 'value', 'keyEncoding', 'valueEncoding', 'ttlMs'] as const;

export type Field = (typeof FIELDS)[number];

/** @throws InputFault */
export function recordOf(fields: Readonly<Partial<Record<Field, unknown>>>): ImportRecord {
  const key = contentOf('key', fields.key, fields.keyEncoding);
  if (key.length === 0) throw new InputFault('the key is empty');
  const value = contentOf('value', fields.value, fields.valueEncoding);
  return { key, value, ttlMs: ttlOf(fields.ttlMs) };
}

export function isAbsent(field: unknown): boolean {
  return field === undefined || field === null || field === '';
}

/** Returns the fault for a column or field that has content, but no meaning to the import. */
export function unknownField(what: 'column' | 'field', name: string): InputFault {
  const remedy = 'remove it, or rename it; a TTL is "ttlMs", in milliseconds';
  return new InputFault(`the unknown ${what} "${printable(name)}" would be lost: ${remedy}`);
}

function contentOf(name: 'key' | 'value', text: unknown, encoding: unknown): Uint8Array | string {
  if (text === undefined) throw new InputFault(`the record has no "${name}"`);
  if (typeof text !== 'string') throw new InputFault(`the "${name}" must be a string`);
  if (!text.isWellFormed()) {
    throw new InputFault(`the "${name}" has half of a surrogate pair: write such bytes as base64`);
  }
  if (isAbsent(encoding)) return text;
  const named = typeof encoding === 'string' && encoding.toLowerCase();
  if (named === ESCAPED) return unescaped(text);
  if (named !== 'base64') {
    throw new InputFault(`"${name}Encoding" must be empty, "base64" or "${ESCAPED}"`);
  }
  const bytes = fromBase64(unescaped(text));
  if (bytes !== undefined) return bytes;
  throw new InputFault(`the "${name}" is not base64: if it is text, clear "${name}Encoding"`);
}

/** Decodes base64, with or without padding; undefined for any other text. */
export function fromBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64');
  const padded = text.padEnd(Math.ceil(text.length / 4) * 4, '=');
  return bytes.toString('base64') === padded ? bytes : undefined;
}

function ttlOf(field: unknown): number | undefined {
  if (isAbsent(field)) return undefined;
  // Text may have only digits, since a spreadsheet may save 60000 as 60.000.
  const ms = typeof field === 'string' && /^\s*\d+\s*$/.test(field) ? Number(field) : field;
  if (typeof ms === 'number' && ms > 0) return Math.ceil(ms);
  const rule = 'write milliseconds above zero, with digits only';
  throw new InputFault(`the "ttlMs" is ${printable(JSON.stringify(field))}: ${rule}`);
}
