/** Decides whether an input is JSON, a table with a header, or lines of `key TAB value`. */
import { oneLine } from '../../base/index.ts';
import type { JsonSource } from './foreign.ts';
import { cellsOf, headerOf, type Header } from './header.ts';
import { linesOf, type Line } from './input-text.ts';
import { InputFault } from './record.ts';
import type { RecordList } from './record-list.ts';

export interface FormatOptions {
  readonly format?: 'json' | 'jsonl' | 'consul' | 'etcd' | 'csv' | 'tsv' | undefined;
  /** What to do with the quotes around the cells of lines without a header. */
  readonly quotes?: 'remove' | 'keep' | undefined;
}

export interface Table extends Header {
  readonly type: 'table';
  /** The offset at which the rows begin. */
  readonly start: number;
}

export type Layout =
  | Table
  | { readonly type: 'json'; readonly source: JsonSource | undefined }
  | { readonly type: 'lines'; readonly isLiteral: boolean };

/** The number of lines in which a header is looked for. */
const HEADER_WITHIN_LINES = 100;
const SHOWN_TITLE_LENGTH = 60;
const KEY_TAB_VALUE: Header = { delimiter: '\t', names: ['key', 'value'], isPadded: false };

/** @throws InputFault */
export function layoutOf(list: RecordList, { format, quotes }: FormatOptions): Layout {
  if (format === 'json' || format === 'jsonl') return { type: 'json', source: 'holdfast' };
  if (format === 'consul' || format === 'etcd') return { type: 'json', source: format };
  const filled = linesOf(list.input).filter(({ text }) => text.trim() !== '');
  const head = filled.take(HEADER_WITHIN_LINES).toArray();
  if (format === undefined && beginsJson(head[0]?.text ?? '')) {
    return { type: 'json', source: undefined };
  }
  if (quotes === 'keep' && format !== 'csv') return { type: 'lines', isLiteral: true };
  const table = tableIn(head, list);
  if (table !== undefined) return table;
  if (format === 'csv') {
    throw new InputFault('no header names the columns key and value: add the line key,value');
  }
  if (quotes === 'remove') return { type: 'table', ...KEY_TAB_VALUE, start: 0 };
  return { type: 'lines', isLiteral: false };
}

/** JSON begins with `{` or `[`. The exception is a record such as `[db]host TAB value`. */
export function beginsJson(line: string): boolean {
  return /^\s*(?:\{|\[\s*[{\]]|\[[^\t]*(?:$|[,[] *\t))/.test(line);
}

function tableIn(head: readonly Line[], list: RecordList): Table | undefined {
  for (const [index, { text, end }] of head.entries()) {
    const header = headerOf(text);
    if (header === undefined) continue;
    for (const above of head.slice(0, index)) skipTitle(above, header, list);
    // Skip empty lines: the parser is slow at rows that differ in length from its first.
    return { type: 'table', ...header, start: head[index + 1]?.start ?? end };
  }
  return undefined;
}

/** A row above the header may have one filled cell, or be a comment. With more it is a record. */
function skipTitle({ start, text }: Line, { delimiter }: Header, list: RecordList): void {
  list.moveTo(start);
  const hasTab = text.includes('\t');
  const cells = cellsOf(text, hasTab ? '\t' : delimiter).filter((cell) => cell !== '');
  if (cells.length > 1 && (hasTab || !text.startsWith('#'))) {
    throw new InputFault('this row stands above the header: move it below, or remove it');
  }
  if (cells.length > 0) list.note(`skipped the title "${oneLine(text, SHOWN_TITLE_LENGTH)}"`);
}
