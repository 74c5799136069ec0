/** Reads JSON that is not one value per line: one array, or objects that span several lines. */
import { HistoryError, parseJson } from './format.ts';
import type { Located } from './jepsen/edn.ts';

const BEGINS_JSON = /^\s*(?:\[\s*)?\{\s*"/;
const TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|[[\]{}\n]|[^\s,"[\]{}]+|"/g;

export function isJson(text: string): boolean {
  return BEGINS_JSON.test(text);
}

/**
 * Returns the elements of the top-level array, or else the text's top-level values.
 * @throws HistoryError for the first value that is not JSON
 */
export function jsonValues(text: string): Located[] {
  const values: Located[] = [];
  const isArray = text.trimStart().startsWith('[');
  // The depth counts the brackets that are open within a value.
  let [line, depth, isClosed] = [1, isArray ? -1 : 0, false];
  let start = { index: 0, line };
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (token === '\n') {
      line++;
      continue;
    }
    if (isClosed) throw new HistoryError(line, 'a value after the ] that ends the history');
    if (depth === 0) start = { index, line };
    if (depth === 0 && isArray && token === ']') isClosed = true;
    else if (depth === -1) depth = 0;
    else {
      if (token === '{' || token === '[') depth++;
      else if (token === '}' || token === ']') depth--;
      if (depth > 0) continue;
      const value = parseJson(text.slice(start.index, index + token.length), start.line);
      values.push({ value, line: start.line });
    }
  }
  if (depth > 0) throw new HistoryError(start.line, 'not JSON: what begins here has no end');
  if (isArray && !isClosed) throw new HistoryError(start.line, 'the history ends without its ]');
  return values;
}
