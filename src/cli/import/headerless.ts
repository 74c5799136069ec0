/** Finds the lines that are probably not records, in an input without a header line. */
import { bad, type Numbered } from './record.ts';

/** A line of a .env, .properties, INI or TOML file, or of a script: `=` precedes any separator. */
const ASSIGNMENT = /^(?!\s*(?:#|\/\/))[^\t,;=]+=/;
/** A line of YAML. */
const MAPPING = /^\s*(?:- )?[\p{L}\d_./-]+:\s/u;
/**
 * Matches common headings of the key column. `VALUE_HEADING` does the same for the value column.
 */
export const KEY_HEADING: RegExp =
  /^(?:keys?|name|setting|variable|parameter|property|path|schlüssel|clé|clave)$/i;
export const VALUE_HEADING: RegExp = /^(?:values?|val|content|wert|valeur|valor)$/i;

const HEADER = 'the header line key,value';
export const NO_SETTINGS: string =
  'import does not read settings such as NAME=value (.env, INI, YAML): convert them to ' +
  `lines of key TAB value, or to JSON. If the file is CSV, begin it with ${HEADER}`;

/**
 * Whether a line looks like `NAME=value` or YAML. A line with a TAB is a record instead, unless the
 * TAB only separates an assignment from a `#` comment.
 */
export function isSetting(line: string): boolean {
  const isRecord = line.includes('\t') && !/^[^\t]*=[^\t]*\t\s*#\s/.test(line);
  return !isRecord && (ASSIGNMENT.test(line) || MAPPING.test(line));
}

/** Whether format detection skips this line: a comment, an INI section or YAML's `---`. */
export function isComment(line: string): boolean {
  return /^\s*(?:[#;!]|\/\/|\[[\w. "-]+\]\s*$|---\s*$)/.test(line) && !line.includes('\t');
}

/** Returns the error message for a line without a TAB in `key TAB value` input. */
export function missingTabError(line: string): string {
  if (isSetting(line)) return NO_SETTINGS;
  if (line.startsWith('```')) return 'this is a Markdown code fence: remove it';
  if (/^\s*(?:#|\/\/)/.test(line)) return 'import does not support comments: remove this line';
  const remedy = /[,;]/.test(line) ? `; if this is a table, begin it with ${HEADER}` : '';
  return `no TAB between key and value${remedy}`;
}

/** For each leading line that is not a record, the reason, by line number. */
export type Preamble = ReadonlyMap<number, string>;

/**
 * Finds leading lines that may be titles or column headings. A spreadsheet saves a title as a row
 * with an empty value. Such a row counts as a title, not a key, if it is spelt like one or has an
 * empty row below it.
 */
export function preambleOf(lines: readonly string[], delimiter: string): Preamble {
  const rows = lines.map((line) => line.split(delimiter).map(unquoted));
  const found = new Map<number, string>();
  const firstValue = rows.findIndex((cells) => cells.slice(1).some((cell) => cell !== ''));
  const above = rows.slice(0, firstValue === -1 ? 0 : firstValue).map(([first = '']) => first);
  const lastEmpty = above.lastIndexOf('');
  for (const [at, text] of above.entries()) {
    if (text === '') continue;
    if (at > lastEmpty && !isTitle(text)) break;
    found.set(at + 1, `this may be a title or a key without a value: ${remedyFor(delimiter)}`);
  }
  const [key = '', value = ''] = rows[firstValue] ?? [];
  if (KEY_HEADING.test(key) && VALUE_HEADING.test(value)) {
    const rule = 'this may be a header or a record: in a header, name the columns key and value';
    found.set(firstValue + 1, `${rule}; otherwise ${remedyFor(delimiter)}`);
  }
  return found;
}

function remedyFor(delimiter: string): string {
  const header = delimiter === '\t' ? 'key TAB value' : `key${delimiter}value`;
  return `put the header line ${header} above the first record`;
}

export function unquoted(cell: string): string {
  return cell.trim().replace(/^"(.*)"$/, '$1');
}

function isTitle(text: string): boolean {
  return /\s|:$|^\p{Lu}\p{Ll}+$/u.test(text);
}

/** Marks the records on the preamble's lines as bad, and passes all other records on. */
export async function* withoutPreamble(
  records: AsyncIterable<Numbered>,
  preamble: Preamble,
): AsyncGenerator<Numbered> {
  for await (const one of records) {
    const reason = preamble.get(one.line);
    yield reason === undefined ? one : { line: one.line, parsed: bad(reason) };
  }
}

/**
 * Returns an error message if a row's first cell, in a table without a header, looks like a setting
 * or a comment instead of a key.
 */
export function suspectKeyError(key: string, delimiter: string): string | undefined {
  if (delimiter !== '\t' && isSetting(key)) return NO_SETTINGS;
  if (!key.startsWith('#')) return undefined;
  return `this may be a comment or a record: remove it, or begin the table with ${HEADER}`;
}
