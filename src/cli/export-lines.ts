/** The formats that `export` writes. `import` reads them all. */
import { printableJson } from '../base/index.ts';
import type { RegistryRecord } from '../client/index.ts';
import { beginsJson } from './import/format.ts';
import { doubtAbout } from './import/lines.ts';
import { FIELDS } from './import/record.ts';
import { ESCAPED, escaped } from './import/spreadsheet-text.ts';
import { valueText } from './output.ts';

export type ExportFormat = 'jsonl' | 'tsv' | 'csv';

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

/** Returns the header line of CSV; '' for other formats. */
export function exportHead(format: ExportFormat): string {
  // Without a byte order mark, Excel reads the file in the machine's code page.
  return format === 'csv' ? `\ufeff${FIELDS.join(',')}\r\n` : '';
}

/** A record with its line end, or undefined when this format cannot hold it. */
export function exportLine(
  format: ExportFormat,
  record: ExportedRecord,
  isFirst = true,
): string | undefined {
  const fields = exported(record);
  if (format === 'jsonl') return `${printableJson(JSON.stringify(fields))}\n`;
  return format === 'tsv' ? tsvLine(fields, isFirst) : csvLine(fields);
}

/**
 * Returns the line `key TAB value`, unescaped and without the TTL; undefined if `import` would
 * misread or reject it.
 */
function tsvLine(
  { key, value, keyEncoding, valueEncoding }: Exported,
  isFirst: boolean,
): string | undefined {
  const line = `${key}\t${value}`;
  const isText = keyEncoding === undefined && valueEncoding === undefined;
  const isLine = !/^\ufeff|[\t\r\n]/.test(key) && !/[\r\n]/.test(value) && line.trim() !== '';
  const isClear = doubtAbout(line, isFirst) === undefined && !(isFirst && beginsJson(line));
  return isText && isLine && isClear ? `${line}\n` : undefined;
}

function csvLine(fields: Exported): string {
  const [key, keyEncoding] = textCell(fields.key, fields.keyEncoding);
  const [value, valueEncoding] = textCell(fields.value, fields.valueEncoding);
  return `${[key, value, keyEncoding, valueEncoding, fields.ttlMs ?? ''].join(',')}\r\n`;
}

/** Returns a cell that stays text in a spreadsheet, and the cell for its encoding. */
function textCell(text: string, encoding: string | undefined): [cell: string, encoding: string] {
  const safe = escaped(text);
  const cell = /[",;\t\r\n]|^\s|\s$/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
  return [cell, encoding ?? (safe === text ? '' : ESCAPED)];
}
