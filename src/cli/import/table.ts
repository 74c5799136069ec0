/**
 * Parses import input in CSV or TSV, as spreadsheets save it: cells between separators, quoted
 * where necessary.
 */
import { parse, type CsvError } from 'csv-parse';
import { suggestsForeign, isEncodedText, MAY_BE_ENCODED } from './foreign.ts';
import { suspectKeyError, missingTabError, type Preamble } from './headerless.ts';
import { leavingOut } from './left-out.ts';
import {
  bad,
  NOT_UTF8,
  recordOf,
  textOf,
  type Fields,
  type Numbered,
  type Parsed,
} from './record.ts';

/** The index of each column; undefined for a column that the table lacks. */
export type Columns = Readonly<Record<'key' | 'value', number>> &
  Readonly<Partial<Record<keyof Fields, number>>>;

export interface TableFormat {
  readonly type: 'table';
  readonly delimiter: string;
  readonly columns: Columns;
  /**
   * The cells of the header line; undefined without one. A row may have at most as many cells as
   * the header, or two if there is none.
   */
  readonly header: readonly string[] | undefined;
  readonly preamble: Preamble;
  /** The number of leading lines to skip, including the header. */
  readonly skipLines: number;
  /** Whether a space follows each separator. */
  readonly spaced: boolean;
}

/** What csv-parse yields with `info` and without an encoding. */
interface Row {
  readonly record: readonly Buffer[];
  readonly info: { readonly lines: number };
}

export async function* tableRecords(
  chunks: AsyncIterable<Buffer>,
  format: TableFormat,
): AsyncGenerator<Numbered> {
  const parser = parse({
    delimiter: format.delimiter,
    encoding: null,
    info: true,
    ltrim: format.spaced,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
    skip_records_with_error: true,
  });
  const unread: string[] = [];
  parser.on('skip', (error: CsvError | undefined) => unread.push(reasonOf(error)));
  const fed = feed(chunks, parser);
  // Prevent an unhandled rejection. `await fed` throws the error after the earlier rows were
  // yielded.
  fed.catch(() => undefined);
  let line = 0;
  for await (const row of parser as AsyncIterable<Row>) {
    const first = line + 1;
    line = row.info.lines;
    if (line > format.skipLines) yield { line: first, parsed: parseRow(row.record, format) };
  }
  for (const reason of unread) yield { line: line + 1, parsed: bad(reason) };
  await fed;
}

function reasonOf(error: CsvError | undefined): string {
  const isOpen = error?.code === 'CSV_QUOTE_NOT_CLOSED';
  const open = 'a quote is not closed, so no row from here on was imported: close it';
  return isOpen ? open : (error?.message ?? 'unreadable');
}

async function feed(
  chunks: AsyncIterable<Buffer>,
  parser: ReturnType<typeof parse>,
): Promise<void> {
  try {
    for await (const chunk of chunks) {
      if (parser.write(chunk)) continue;
      await new Promise<void>((resolve) => {
        parser.once('drain', resolve);
      });
    }
  } finally {
    parser.end();
  }
}

function parseRow(cells: readonly Buffer[], { columns, header, delimiter }: TableFormat): Parsed {
  const width = header?.length ?? 2;
  if (cells.every((cell) => cell.toString('latin1').trim() === '')) return { type: 'blank' };
  const beyond = cells.findLastIndex((cell) => cell.length > 0) + 1;
  const remedy = 'quote values that contain the separator';
  if (beyond > width) return bad(`${beyond} cells in a table of ${width} columns: ${remedy}`);
  const texts = cells.map(textOf);
  if (texts.includes(undefined)) return bad(NOT_UTF8);
  const cell = (name: keyof Fields): string | undefined => texts[columns[name] ?? -1];
  // Reject a repeated header line, which concatenated files have. `trim` also removes a byte order
  // mark before it.
  if (header?.every((name, at) => name === texts[at]?.trim()) === true) {
    return bad('this repeats the header line: remove it');
  }
  const key = cell('key') ?? '';
  if (key === '') return bad('the key is empty');
  const problem = header === undefined ? suspectKeyError(key, delimiter) : undefined;
  if (problem !== undefined) return bad(problem);
  const mayBeForeign = columns.valueEncoding === undefined && suggestsForeign(header ?? [], key);
  if (mayBeForeign && isEncodedText(cell('value'))) return bad(MAY_BE_ENCODED);
  if (cell('value') === undefined && key.startsWith('```')) return bad(missingTabError(key));
  if (cell('value') === undefined)
    return bad('no value after the key: add one, or remove the line');
  const parsed = recordOf({
    key,
    value: cell('value'),
    keyEncoding: cell('keyEncoding'),
    valueEncoding: cell('valueEncoding'),
    ttlMs: cell('ttlMs'),
  });
  const read = Object.values(columns);
  const unread = texts.flatMap((text, at) =>
    read.includes(at) ? [] : [[columnName(header ?? [], at), text?.trim()] as const],
  );
  return leavingOut(parsed, unread);
}

/** A column whose heading is empty or repeated is named by its position. */
function columnName(header: readonly string[], at: number): string {
  const name = header[at] ?? '';
  return name !== '' && header.indexOf(name) === at ? name : `column ${at + 1}`;
}
