/** Parses import input with one record per line: `key TAB value`, or a JSON object. */
import { missingTabError } from './headerless.ts';
import { JsonRecords } from './json.ts';
import { bad, NOT_UTF8, textOf, type Numbered, type Parsed } from './record.ts';

const LF = 0x0a;

/**
 * What to do with TABs at the end of a line. If every line has them, they are a spreadsheet's empty
 * columns. If only some lines do, they may be an invisible mistake.
 */
export type TrailingTabs = 'remove' | 'reject' | 'keep';

/**
 * Each line is `key TAB value`, or JSON: an object with `key` and `value`, and with
 * `valueEncoding: "base64"` for bytes. A key that begins with `{` needs the JSON form.
 */
export async function* lineRecords(
  chunks: AsyncIterable<Buffer>,
  trailingTabs: TrailingTabs,
): AsyncGenerator<Numbered> {
  const json = new JsonRecords();
  let line = 0;
  for await (const bytes of lines(chunks)) {
    line++;
    // Concatenated files may each have a byte order mark.
    const text = textOf(bytes)?.replace(/^\ufeff/, '');
    if (text === undefined) yield { line, parsed: bad(NOT_UTF8) };
    else if (!isJsonLine(text)) yield { line, parsed: parseLine(text, trailingTabs) };
    else for (const parsed of json.read(text)) yield { line, parsed };
  }
}

function isJsonLine(line: string): boolean {
  return line.startsWith('{') || /^ *(?:\[ *)?\{[^\t]*$/.test(line);
}

function parseLine(line: string, trailingTabs: TrailingTabs): Parsed {
  if (line.trim() === '') return { type: 'blank' };
  const tab = line.indexOf('\t');
  if (tab < 0) return bad(missingTabError(line));
  if (tab === 0) return bad('the key is empty');
  let end = line.length;
  if (trailingTabs !== 'keep') while (end > tab + 1 && line[end - 1] === '\t') end--;
  if (end < line.length && trailingTabs === 'reject') {
    return bad('the value ends with a TAB: remove it, or read lines literally with --quotes keep');
  }
  return { type: 'record', record: { key: line.slice(0, tab), value: line.slice(tab + 1, end) } };
}

/** Splits at LF, CRLF and CR. Other line separators of Unicode belong to the text. */
async function* lines(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let held: Buffer[] = [];
  for await (const chunk of chunks) {
    let from = 0;
    for (let at = chunk.indexOf(LF); at >= 0; at = chunk.indexOf(LF, from)) {
      const rest = chunk.subarray(from, at);
      yield* splitAtCr(held.length === 0 ? rest : Buffer.concat([...held, rest]));
      held = [];
      from = at + 1;
    }
    if (from < chunk.length) held.push(chunk.subarray(from));
  }
  if (held.length > 0) yield* splitAtCr(Buffer.concat(held));
}

const CR = 0x0d;

function* splitAtCr(line: Buffer): Generator<Buffer> {
  const end = line.at(-1) === CR ? line.length - 1 : line.length;
  let from = 0;
  for (let at = line.indexOf(CR); at >= 0 && at < end; at = line.indexOf(CR, from)) {
    yield line.subarray(from, at);
    from = at + 1;
  }
  yield line.subarray(from, end);
}
