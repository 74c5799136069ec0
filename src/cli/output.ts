/** Prints results as plain text, as JSON or as a table. */
import { once } from 'node:events';
import { oneLine, printable, printableJson, unlessThrows } from '../base/index.ts';
import type { RegistryRecord } from '../client/index.ts';
import { usageError } from './exit.ts';

export type Format = 'simple' | 'json' | 'table';

export function parseFormat(text: string): Format {
  if (text === 'simple' || text === 'json' || text === 'table') return text;
  throw usageError(`unknown output format '${text}': -w takes simple, json or table`);
}

/** Prints one line and escapes control characters; tabs separate its fields. */
export function printLine(line: string): void {
  process.stdout.write(`${line.split('\t').map(printable).join('\t')}\n`);
}

/** Prints several lines that the program itself composed, such as a table. */
export function printText(text: string): void {
  for (const line of text.split('\n')) printLine(line);
}

/**
 * Writes text byte for byte, and waits for a slow reader. Control characters in keys and values are
 * escaped only for a terminal, which would interpret them.
 */
export async function writeOut(content: Uint8Array | string): Promise<void> {
  const { stdout } = process;
  const shown = stdout.isTTY ? forTerminal(content) : content;
  if (shown.length > 0) stdout.write(shown);
  await outputTaken();
}

/**
 * Waits until stdout has drained. Commands with long output call it after each item, or the process
 * would buffer all unread output.
 */
export async function outputTaken(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain');
}

/** Writes a value and a newline, so that scripts can read lines. */
export async function writeValue(value: Uint8Array): Promise<void> {
  await writeOut(value);
  process.stdout.write('\n');
}

/**
 * Writes a value byte for byte. Throws a usage error if stdout is a terminal and the value has
 * control characters.
 */
export async function writeRaw(value: Uint8Array): Promise<void> {
  const text = Buffer.from(value).toString('utf8');
  if (process.stdout.isTTY && forTerminal(text) !== text) {
    throw usageError('the value contains terminal control characters: send it to a file or a pipe');
  }
  await writeOut(value);
}

/** Escapes control characters, except line ends and tabs. */
function forTerminal(content: Uint8Array | string): string {
  const text = typeof content === 'string' ? content : Buffer.from(content).toString('utf8');
  return text.replaceAll(/[^\t\r\n]+|\r(?!\n)/g, printable);
}

export function printJson(value: unknown): void {
  process.stdout.write(`${printableJson(JSON.stringify(value))}\n`);
}

/** Prints a result as JSON for scripts, and otherwise as one line. */
export function printResult(format: Format, json: unknown, line: string): void {
  if (format === 'json') printJson(json);
  else printLine(line);
}

/** Prints a result as JSON, as a table, or in the simple format as `lines`. */
export function printRows(
  format: Format,
  json: unknown,
  columns: readonly string[],
  rows: readonly Row[],
  lines: readonly Row[] = rows,
): void {
  if (format === 'json') printJson(json);
  else if (format === 'table') printText(table(columns, rows));
  else for (const line of lines) printLine(lineText(line));
}

export function lineText(fields: Row): string {
  return fields.map((field) => printable(String(field ?? '-'))).join('\t');
}

/** Prints a record, or `line` where neither JSON nor a table is asked for. */
export function printRecord(format: Format, record: RegistryRecord, line: string): void {
  printRows(format, recordJson(record), RECORD_COLUMNS, [recordRow(record)], [[line]]);
}

/** A record as `-w json` prints it. */
export function recordJson(record: RegistryRecord): Record<string, unknown> {
  return {
    key: record.key,
    ...bytesJson('value', record.value),
    createRevision: record.createRevision,
    modRevision: record.modRevision,
    version: record.version,
    session: record.session ?? null,
    expiresAt: record.untilClusterTime ?? null,
    ttlMs: record.ttlMs === undefined ? null : Math.round(record.ttlMs),
    lock: record.lock ?? null,
    node: record.node,
    time: record.clusterTime,
  };
}

/**
 * Formats bytes as a field for `-w json`. Bytes that are not UTF-8 are base64, and a second field,
 * such as `valueEncoding`, says so.
 */
export function bytesJson(name: string, bytes: Uint8Array): Record<string, string> {
  const text = valueText(bytes);
  if (text !== undefined) return { [name]: text };
  return { [name]: Buffer.from(bytes).toString('base64'), [`${name}Encoding`]: 'base64' };
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The value as text, or undefined when it is not UTF-8. */
export function valueText(value: Uint8Array): string | undefined {
  return unlessThrows(() => utf8.decode(value));
}

/** Returns the value as text, or `<N bytes>` if it is not UTF-8. */
export function valueAsText(value: Uint8Array): string {
  return valueText(value) ?? `<${value.length} bytes>`;
}

/** Like `valueAsText`, but with control characters escaped, so that the result is one line. */
export function valueForPeople(value: Uint8Array): string {
  return printable(valueAsText(value));
}

/** Fields of a line or of a table; an absent one is shown as a dash. */
export type Row = readonly (string | number | null | undefined)[];

const WIDEST_CELL = 60;

/**
 * Draws rows under a header. Cells are truncated to `WIDEST_CELL` characters, and each column is as
 * wide as its longest cell.
 */
export function table(columns: readonly string[], rows: readonly Row[]): string {
  return [
    ...tableLines(
      columns,
      rows.map((row) => row.map(cellText)),
    ),
  ].join('\n');
}

/** The lines of a table, from cells made by `cellText`. */
export function* tableLines(
  columns: readonly string[],
  rows: readonly (readonly string[])[],
): Generator<string> {
  // Not `Math.max(...)`: spreading many rows into arguments would overflow the stack.
  const widths = columns.map((name, i) =>
    rows.reduce((widest, row) => Math.max(widest, row[i]?.length ?? 0), name.length),
  );
  const line = (row: readonly string[]): string =>
    row
      .map((text, i) => text.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd();
  yield line(columns.map((name) => name.toUpperCase()));
  yield line(widths.map((width) => '-'.repeat(width)));
  for (const row of rows) yield line(row);
}

export function cellText(value: Row[number]): string {
  if (value === null || value === undefined) return '-';
  const text = String(value);
  const cell = oneLine(text, WIDEST_CELL);
  // Copy the cell, since a substring keeps the whole text in memory, and a table holds many.
  return text.length > WIDEST_CELL ? Buffer.from(cell).toString() : cell;
}

export const RECORD_COLUMNS = [
  'key',
  'value',
  'mod',
  'version',
  'session',
  'expires at',
  'locked by',
] as const;

export function recordRow(record: RegistryRecord): Row {
  const { key, value, modRevision, version, session, untilClusterTime: expiresAt, lock } = record;
  return [
    key,
    valueAsText(value),
    modRevision,
    version,
    session,
    expiresAt === undefined ? null : Math.round(expiresAt),
    lock === undefined ? null : `${lock.session} (token ${lock.token})`,
  ];
}
