/** Reads the input of an import: lines, JSON or tables, in the common text encodings. */
import { unreachable } from '../../base/index.ts';
import { formatOf, type Quotes } from './format.ts';
import { withoutPreamble } from './headerless.ts';
import { peek, utf8Chunks } from './input-text.ts';
import { jsonTextRecords } from './json-text.ts';
import { lineRecords } from './lines.ts';
import { bad, NOT_UTF8, textOf, type Numbered } from './record.ts';
import { tableRecords } from './table.ts';

export interface ReadOptions {
  readonly encoding?: string;
  readonly quotes?: Quotes;
  /** Called with a warning when the input is ambiguous. */
  readonly onWarning?: (text: string) => void;
}

/** @throws ExitError for an input that cannot be read at all */
export async function* readRecords(
  input: AsyncIterable<Buffer>,
  { encoding, quotes, onWarning }: ReadOptions,
): AsyncGenerator<Numbered> {
  const { head, isAll, chunks } = await peek(utf8Chunks(input, encoding));
  const format = formatOf(head.toString('utf8'), isAll, quotes);
  switch (format.type) {
    case 'lines':
      if (format.ambiguousLine !== undefined) onWarning?.(keptQuotes(format.ambiguousLine));
      return yield* withoutPreamble(lineRecords(chunks, format.trailingTabs), format.preamble);
    case 'table':
      return yield* withoutPreamble(tableRecords(chunks, format), format.preamble);
    case 'json':
      return yield* wholeRecords(chunks);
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
