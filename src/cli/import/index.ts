/** Reads the input of an import: lines, JSON or tables, in the common text encodings. */
import { unreachable } from '../../base/index.ts';
import { checkFirstRow } from './first-row.ts';
import { formatOf, type InputFormat, type Quotes } from './format.ts';
import { withoutPreamble } from './headerless.ts';
import { peek, utf8Chunks } from './input-text.ts';
import { jsonTextRecords } from './json-text.ts';
import { leftOutReporter } from './left-out.ts';
import { lineRecords } from './lines.ts';
import { bad, NOT_UTF8, textOf, type Numbered } from './record.ts';
import { tableRecords } from './table.ts';

export interface ReadOptions {
  readonly encoding?: string;
  readonly quotes?: Quotes;
  /** Called with a warning when the input is ambiguous, or a column or field is left out. */
  readonly onWarning?: (text: string) => void;
}

/** @throws ExitError for an input that cannot be read at all */
export async function* readRecords(
  input: AsyncIterable<Buffer>,
  { encoding, quotes, onWarning = () => undefined }: ReadOptions,
): AsyncGenerator<Numbered> {
  const { head, isAll, chunks } = await peek(utf8Chunks(input, encoding));
  const text = head.toString('utf8');
  const format = formatOf(text, isAll, quotes);
  const lacksHeader =
    format.type === 'table' ? format.header === undefined : format.type === 'lines';
  if (lacksHeader && quotes !== 'keep') checkFirstRow(text, onWarning);
  if (format.type === 'lines' && format.ambiguousLine !== undefined) {
    onWarning(keptQuotes(format.ambiguousLine));
  }
  const reportLeftOut = leftOutReporter(onWarning);
  const reportAmbiguousTtl = ambiguousTtlReporter(onWarning);
  for await (const one of recordsIn(chunks, format)) {
    reportLeftOut(one);
    reportAmbiguousTtl(one);
    yield one;
  }
}

/** Returns a function that takes each record, and warns of the first with an ambiguous TTL. */
function ambiguousTtlReporter(warn: (text: string) => void): (one: Numbered) => void {
  let hasWarned = false;
  return ({ line, parsed }) => {
    if (hasWarned || parsed.type !== 'record' || parsed.ambiguousTtl === undefined) return;
    hasWarned = true;
    const rule = `the "ttlMs" ${parsed.ambiguousTtl} is read as ${parsed.record.ttlMs} ms`;
    const remedy = 'if points separate thousands in this file, remove them and import it again';
    warn(`line ${line}: ${rule}: ${remedy}`);
  };
}

function recordsIn(chunks: AsyncIterable<Buffer>, format: InputFormat): AsyncIterable<Numbered> {
  switch (format.type) {
    case 'lines':
      return withoutPreamble(lineRecords(chunks, format.trailingTabs), format.preamble);
    case 'table':
      return withoutPreamble(tableRecords(chunks, format), format.preamble);
    case 'json':
      return wholeRecords(chunks);
    default:
      return unreachable(format);
  }
}

/**
 * Buffers and parses JSON that spans lines, such as the array that `holdfast list -w json` prints.
 */
async function* wholeRecords(chunks: AsyncIterable<Buffer>): AsyncGenerator<Numbered> {
  const all: Buffer[] = [];
  for await (const chunk of chunks) all.push(chunk);
  const text = textOf(Buffer.concat(all));
  yield* text === undefined ? [{ line: 1, parsed: bad(NOT_UTF8) }] : jsonTextRecords(text);
}

function keptQuotes(line: number): string {
  const remedy = 'if a spreadsheet saved the file, import it again with --quotes remove';
  return `line ${line}: quotes are kept as part of the value; ${remedy}`;
}
