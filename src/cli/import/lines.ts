/** Reads lines of `key TAB value`, which have no header, no quoting and no escapes. */
import { headerOf } from './header.ts';
import { linesOf } from './input-text.ts';
import { InputFault } from './record.ts';
import type { RecordList } from './record-list.ts';

const NO_TAB =
  'no TAB between key and value: import reads lines of key TAB value, JSON, ' +
  'and tables that begin with a header line such as key,value';
const AS_TABLE = 'begin a table with the header line key TAB value';
const AS_LINES = 'to store each line as it is, give --quotes keep';
const KEPT_QUOTES = 'quotes belong to the value; if a spreadsheet added them, give --quotes remove';

/** A quoted key, or a quoted value in which quotes are doubled. `"text"` alone may be JSON. */
const QUOTED_CELL = /^(?:"[^\t]*"\t|[^\t]*\t"[^"]*(?:""[^"]*)+"(?:\t|$))/;
/** A JSON string, or a cell that Excel has quoted for its comma or TAB. */
const QUOTED_TEXT = /^"[^",\t]*[,\t][^"]*"$/;
/** A spreadsheet saves a title as a row with an empty value. */
const TITLE = /\s|:$|^\p{Lu}\p{Ll}+$/u;

/** @throws InputFault */
export function readLines(list: RecordList, isLiteral: boolean): void {
  let isFirst = true;
  for (const { start, text } of linesOf(list.input)) {
    if (text.trim() === '') continue;
    list.moveTo(start);
    const tab = text.indexOf('\t');
    if (tab < 0) throw new InputFault(NO_TAB);
    if (tab === 0) throw new InputFault('the key is empty');
    const value = text.slice(tab + 1);
    if (!isLiteral) {
      const doubt = doubtAbout(text, isFirst);
      if (doubt !== undefined) throw new InputFault(`${doubt}; ${AS_LINES}`);
      if (QUOTED_TEXT.test(value)) list.note(KEPT_QUOTES);
    }
    list.add({ key: text.slice(0, tab), value });
    isFirst = false;
  }
}

/** Returns why a line with a TAB may mean something else than its text, and the remedy. */
export function doubtAbout(line: string, isFirst: boolean): string | undefined {
  if (line.startsWith('{')) return 'this may be JSON: import it from a file of its own';
  if (QUOTED_CELL.test(line)) return `a spreadsheet may have added these quotes: ${AS_TABLE}`;
  if (headerOf(line) !== undefined) return 'this header stands below a record: move it up';
  if (!line.endsWith('\t')) return undefined;
  const key = line.slice(0, -1);
  if (key.includes('\t')) return `the value ends with a TAB: remove it, or ${AS_TABLE}`;
  return isFirst && TITLE.test(key.trim()) ? `this may be a title: ${AS_TABLE}` : undefined;
}
