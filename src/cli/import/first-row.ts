/** Checks whether the first row is a header, although it does not name both `key` and `value`. */
import { isComment, KEY_HEADING, unquoted, VALUE_HEADING } from './headerless.ts';

/** Headings that only `export` writes. */
const OWN_HEADING = /^(?:ttlMs|keyEncoding|valueEncoding)$/i;
/** Headings such as `ttl`, `TTL (s)` and `expires_at`. */
const EXPIRY_HEADING = /^(?:p?ttl|expir(?:es?|y|ation))[ _-]?\(?(?:at|in|ms|s|secs?|seconds)?\)?$/i;

/** Splits one line into its cells. A separator between quotes belongs to its cell. */
export function cellsOf(line: string, delimiter: string): string[] {
  const cell = new RegExp(`(?<=^|${delimiter})(?: *"(?:[^"]|"")*")?[^${delimiter}]*`, 'g');
  return (line.match(cell) ?? []).map(unquoted);
}

/** Returns the filled cells of the first row that has several, which skips titles and notes. */
function firstRowOf(head: string, afterLine = 0): { line: number; cells: readonly string[] } {
  for (const [at, text] of head.split(/\r\n?|\n/).entries()) {
    if (/^\s*[{[]/.test(text)) break;
    const delimiter = text.includes('\t') ? '\t' : /[,;]/.exec(text)?.[0];
    if (at < afterLine || delimiter === undefined || isComment(text)) continue;
    const cells = cellsOf(text, delimiter).filter((cell) => cell !== '');
    if (cells.length > 1) return { line: at + 1, cells };
  }
  return { line: 0, cells: [] };
}

/** Whether the rows below these cells have a TTL or an encoding, which would become a value. */
function isIncompleteHeader(cells: readonly string[]): boolean {
  const names = (heading: RegExp): boolean => cells.some((cell) => heading.test(cell));
  return (
    (names(KEY_HEADING) || names(VALUE_HEADING)) && (names(OWN_HEADING) || names(EXPIRY_HEADING))
  );
}

/** Warns of a row that is read as a record, although it may be a header. */
export function checkFirstRow(head: string, warn: (text: string) => void): void {
  const { line, cells } = firstRowOf(head);
  const rule = 'a header must name the columns key and value';
  const hasHeading = cells.some(
    (cell) => /^(?:key|value)$/i.test(cell) || OWN_HEADING.test(cell) || EXPIRY_HEADING.test(cell),
  );
  const second = firstRowOf(head, line);
  if (isIncompleteHeader(second.cells) || /^key,value$/i.test(second.cells.join())) {
    warn(`line ${second.line} is not read as a header, since line ${line} may be a record`);
  } else if (hasHeading) warn(`line ${line} is not read as a header: ${rule}`);
  else if (cells.length > 2) {
    warn(`line ${line} has ${cells.length} columns: to keep them apart, ${rule}`);
  }
}
