/** Detects the record format from the beginning of an input. */
import { parse } from 'csv-parse/sync';
import { usageError } from '../exit.ts';
import { cellsOf } from './first-row.ts';
import { isComment, isSetting, NO_SETTINGS, preambleOf, type Preamble } from './headerless.ts';
import { isJson } from './json-text.ts';
import type { TrailingTabs } from './lines.ts';
import type { Fields } from './record.ts';
import type { Columns, TableFormat } from './table.ts';

export type InputFormat = TableFormat | PlainLines | { readonly type: 'json' };

interface PlainLines {
  readonly type: 'lines';
  readonly trailingTabs: TrailingTabs;
  readonly preamble: Preamble;
  /**
   * The number of the first line whose quotes are kept in the value, although a spreadsheet may
   * have added them. It causes a warning.
   */
  readonly ambiguousLine?: number;
}

/** What to do with quotes around a cell if the input is ambiguous. */
export type Quotes = 'remove' | 'keep' | undefined;

const NO_PREAMBLE: Preamble = new Map();
const LINES: PlainLines = { type: 'lines', trailingTabs: 'reject', preamble: NO_PREAMBLE };
const TAB = '\t';
const DELIMITERS = [TAB, ',', ';'] as const;
/** The maximum number of title and note lines above a header. */
const HEADER_WITHIN_LINES = 20;
/** The number of leading rows that must have two columns for a separator to be chosen. */
const ROWS_COMPARED = 20;
const TWO_COLUMNS: Columns = { key: 0, value: 1 };

/**
 * Detects the format from `head`, the input's beginning; `isAll` says that nothing follows. A
 * header line with `key` and `value` marks a table of any separator. Without one, lines with a TAB
 * are `key TAB value`, and their quotes belong to the text unless only a spreadsheet can have
 * written them.
 */
export function formatOf(head: string, isAll: boolean, quotes: Quotes): InputFormat {
  const text = head.replaceAll(/\r\n?/g, '\n');
  const lines = text.split('\n');
  // Drop the last line, since `head` may end in the middle of it.
  if (!isAll && lines.length > 1) lines.pop();
  const header = quotes === 'keep' ? undefined : headerIn(lines);
  if (header !== undefined) return header;
  const first = lines.find((line) => line.trim() !== '') ?? '';
  if (/^\s*\{/.test(first)) return spansLines(first, lines) ? { type: 'json' } : LINES;
  if (/^\s*\[\s*(?:[{\]]|$)/.test(first)) return { type: 'json' };
  const marked = /^"?sep=([^"])"?$/i.exec(first)?.[1];
  if (marked !== undefined) return plainTable(marked, lines, lines.indexOf(first) + 1);
  if (quotes === 'keep') return { ...LINES, trailingTabs: 'keep' };
  const firstLine = lines.find((line) => line.trim() !== '' && !isComment(line)) ?? '';
  if (isSetting(firstLine))
    throw usageError(`line ${lines.indexOf(firstLine) + 1}: ${NO_SETTINGS}`);
  if (firstLine.includes(TAB)) {
    const isQuoted = quotes === 'remove' || hasQuotedCells(text);
    return isQuoted ? plainTable(TAB, lines, 0) : tabbedLines(lines);
  }
  const fitting = [',', ';'].filter((one) => hasTwoColumns(text, one));
  if (fitting.length === 0) return LINES;
  if (fitting.length > 1) {
    throw usageError(
      'the separator may be "," or ";": add the header line "key,value" or "key;value"',
    );
  }
  return plainTable(fitting.join(''), lines, 0);
}

/** Whether the input is multi-line JSON, as opposed to JSON Lines with a damaged first line. */
function spansLines(first: string, lines: readonly string[]): boolean {
  const second = lines[lines.indexOf(first) + 1] ?? '';
  return first.trim() === '{' || (!isJson(first) && /^\s*"[^"]*"\s*:|^\s+\{/.test(second));
}

function tabbedLines(lines: readonly string[]): PlainLines {
  const filled = lines.filter((line) => line.includes(TAB));
  const isPadded = filled.every(
    (line) => line.endsWith(TAB) && line.indexOf(TAB) < line.length - 1,
  );
  const trailingTabs = isPadded ? 'remove' : 'reject';
  return {
    type: 'lines',
    trailingTabs,
    preamble: preambleOf(lines, TAB),
    ...findAmbiguousQuotes(lines),
  };
}

/**
 * Finds the first line with a value such as `"a, b"`, which may be a quoted spreadsheet cell or a
 * JSON string. The line is reported only if some other value is not JSON, which makes a JSON string
 * unlikely.
 */
function findAmbiguousQuotes(lines: readonly string[]): Pick<PlainLines, 'ambiguousLine'> {
  const values = lines.map((line) => line.slice(line.indexOf(TAB) + 1).trimEnd());
  const quoted = values.findIndex((value) => /^"[^"]*[,\t][^"]*"$/.test(value));
  const isAmbiguous = quoted >= 0 && values.some((value) => value !== '' && !isJson(value));
  return isAmbiguous ? { ambiguousLine: quoted + 1 } : {};
}

function plainTable(delimiter: string, lines: readonly string[], skipLines: number): TableFormat {
  const rows = lines.map((line, at) => (at < skipLines ? '' : line));
  const preamble = preambleOf(rows, delimiter);
  const filled = rows.filter((row) => row.includes(delimiter) && !row.endsWith(delimiter));
  const spaced =
    delimiter !== TAB &&
    filled.length > 0 &&
    filled.every((row) => row[row.indexOf(delimiter) + 1] === ' ');
  const layout = { columns: TWO_COLUMNS, header: undefined, skipLines, spaced };
  return { type: 'table', delimiter, ...layout, preamble };
}

/**
 * Whether `import` would read this `key TAB value` line back unchanged. A first line could also be
 * mistaken for a title.
 */
export function isPlainLine(line: string, isFirst: boolean): boolean {
  // A quote at the end of a key could be read as closing a quote from an earlier line.
  if (/^\{|^[^\t]*"\t|^[^\t]*\t.*\t$/s.test(line) || isSetting(line)) return false;
  const isTitle = isFirst && preambleOf([line, 'a\tb'], TAB).size > 0;
  return !isTitle && formatOf(line, true, undefined).type === 'lines';
}

function headerIn(lines: readonly string[]): TableFormat | undefined {
  for (const [at, line] of lines.slice(0, HEADER_WITHIN_LINES).entries()) {
    if (/^\s*[{[]/.test(line)) return undefined;
    for (const delimiter of DELIMITERS) {
      const cells = cellsOf(line, delimiter);
      const columns = columnsOf(cells);
      if (columns === undefined) continue;
      const spaced = line.split(delimiter).every((cell, i) => i === 0 || cell.startsWith(' '));
      const layout = { columns, header: cells, skipLines: at + 1, spaced };
      return { type: 'table', delimiter, ...layout, preamble: NO_PREAMBLE };
    }
    // Only a title or a note may precede the header, not a record.
    const isNote = line.startsWith('#') && !line.includes(TAB);
    const filled = line.split(/[\t,;]/).filter((cell) => cell.trim() !== '');
    if (filled.length > 1 && !isNote) return undefined;
  }
  return undefined;
}

const NAMES = [
  'key',
  'value',
  'keyEncoding',
  'valueEncoding',
  'ttlMs',
] as const satisfies readonly (keyof Fields)[];

function columnsOf(cells: readonly string[]): Columns | undefined {
  const names = cells.map((cell) => cell.trim().toLowerCase());
  const found: Partial<Record<keyof Fields, number>> = {};
  for (const name of NAMES) {
    const at = names.indexOf(name.toLowerCase());
    if (at >= 0) found[name] = at;
  }
  const { key, value } = found;
  return key === undefined || value === undefined ? undefined : { ...found, key, value };
}

function hasTwoColumns(text: string, delimiter: string): boolean {
  const rows: string[][] = parse(text, {
    delimiter,
    relax_column_count: true,
    relax_quotes: true,
    skip_records_with_error: true,
    to: ROWS_COMPARED,
  });
  const filled = rows.filter((row) => row.some((cell) => cell.trim() !== ''));
  return (
    filled.length > 0 &&
    filled.every(
      (row) => row.length > 1 && row[0] !== '' && row.slice(2).every((one) => one === ''),
    )
  );
}

/**
 * Whether a spreadsheet has quoted the cells. The signs are a quoted key, doubled quotes in a cell,
 * or a cell that spans lines. A quoted value such as `"one"` is no sign, since it may be JSON.
 */
function hasQuotedCells(text: string): boolean {
  for (let at = 0; at < text.length; at = lineEnd(text, at) + 1) {
    const line = text.slice(at, lineEnd(text, at));
    const key = quotedCell(text, at);
    if (key !== undefined && !key.includes('\n')) return true;
    if (!line.includes(TAB)) continue;
    const value = quotedCell(text, at + line.indexOf(TAB) + 1);
    if (value === undefined) continue;
    // Every `key TAB value` line has a TAB, so a line without one continues the quoted cell above.
    const [, second] = value.split('\n', 2);
    if (second === undefined ? value.includes('""') : !second.includes(TAB)) return true;
  }
  return false;
}

function lineEnd(text: string, from: number): number {
  const at = text.indexOf('\n', from);
  return at < 0 ? text.length : at;
}

/** Returns the text between the quotes of the cell at `start`; undefined if it is not quoted. */
function quotedCell(text: string, start: number): string | undefined {
  if (text[start] !== '"') return undefined;
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    if (text[at + 1] === '"') at++;
    else return /^[\t\n]?$/.test(text[at + 1] ?? '') ? text.slice(start + 1, at) : undefined;
  }
  return undefined;
}
