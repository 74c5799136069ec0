/** The formats that `export` writes. `import` reads them all, except the one for spreadsheets. */
import { printableJson } from '../base/index.ts';
import type { RegistryRecord } from '../client/index.ts';
import { isPlainLine } from './import/format.ts';
import { valueText } from './output.ts';

export type ExportFormat = 'jsonl' | 'tsv' | 'csv' | 'spreadsheet';

export type ExportedRecord = Pick<RegistryRecord, 'key' | 'keyBytes' | 'value' | 'ttlMs'>;

/** A record in a form that contains only text and numbers. */
interface Exported {
  readonly key: string;
  readonly value: string;
  readonly keyEncoding?: 'base64';
  readonly valueEncoding?: 'base64';
  readonly ttlMs?: number;
}

function exported({ keyBytes, value, ttlMs }: ExportedRecord): Exported {
  const keyText = valueText(keyBytes);
  const text = valueText(value);
  return {
    key: keyText ?? Buffer.from(keyBytes).toString('base64'),
    value: text ?? Buffer.from(value).toString('base64'),
    ...(keyText === undefined ? { keyEncoding: 'base64' } : {}),
    ...(text === undefined ? { valueEncoding: 'base64' } : {}),
    ...(ttlMs === undefined ? {} : { ttlMs: Math.max(1, Math.ceil(ttlMs)) }),
  };
}

const COLUMNS = ['key', 'value', 'keyEncoding', 'valueEncoding', 'ttlMs'] as const;

/** Returns the header line of the CSV formats; '' for other formats. */
export function exportHead(format: ExportFormat): string {
  if (format === 'csv') return `${COLUMNS.join(',')}\r\n`;
  // Without a byte order mark, Excel reads the file in the machine's code page.
  return format === 'spreadsheet' ? `\ufeff${COLUMNS.join(',')}\r\n` : '';
}

/** A record with its line end, or undefined when this format cannot hold it. */
export function exportLine(
  format: ExportFormat,
  record: ExportedRecord,
  isFirst = true,
): string | undefined {
  const fields = exported(record);
  if (format === 'jsonl') return `${printableJson(JSON.stringify(fields))}\n`;
  if (format === 'tsv') return tsvLine(fields, isFirst);
  const cells = COLUMNS.map((name) => String(fields[name] ?? ''));
  return `${cells.map(format === 'csv' ? csvCell : textCell).join(',')}\r\n`;
}

/**
 * Returns the line `key TAB value`, unescaped and without the TTL; undefined if `import` would
 * misread it.
 */
function tsvLine(
  { key, value, keyEncoding, valueEncoding }: Exported,
  isFirst: boolean,
): string | undefined {
  const line = `${key}\t${value}`;
  const isText = keyEncoding === undefined && valueEncoding === undefined;
  const isLine = !/[\t\r\n]/.test(key) && !/[\r\n]/.test(value) && line.trim() !== '';
  return isText && isLine && !key.startsWith('\ufeff') && isPlainLine(line, isFirst)
    ? `${line}\n`
    : undefined;
}

function csvCell(text: string): string {
  return /[",;\t\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Characters that may end a cell, depending on the spreadsheet's locale. */
const ANY_SEPARATOR = /([;\t\r\n])/;
/**
 * Matches text that a spreadsheet would run as a formula. The four escapes are the full-width forms
 * of `=+-@`, which Japanese spreadsheets also accept.
 */
const FORMULA = /^[\s"']*[=+\-@\uff1d\uff0b\uff0d\uff20]/;

/** A cell that a spreadsheet shows as text: an apostrophe escapes what would be a formula. */
function textCell(text: string): string {
  const parts = text.split(ANY_SEPARATOR);
  const safe = parts.map((part) => (FORMULA.test(part) ? `'${part}` : part)).join('');
  return csvCell(/^[\t\r\n]/.test(safe) ? `'${safe}` : safe);
}
