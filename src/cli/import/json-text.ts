/** Splits JSON texts that span lines: arrays of records, and objects one after another. */
import { JsonRecords } from './json.ts';
import { bad, type Numbered } from './record.ts';

/** An element of a top-level array, or a top-level object, with the line at which it begins. */
interface Part {
  readonly line: number;
  readonly text: string;
}

/**
 * Returns all records in a JSON text. If the text is malformed anywhere, returns only one bad
 * record, with the line of the error.
 */
export function jsonTextRecords(text: string): Numbered[] {
  const parts = partsOf(text);
  const damaged = parts.find((part) => !isJson(part.text));
  if (damaged !== undefined) return [{ line: damaged.line, parsed: bad(notJson(damaged.text)) }];
  const reader = new JsonRecords();
  // Scan all records first: a later Consul or etcd record means that earlier values may be base64.
  for (const part of parts) reader.notice(part.text);
  return parts.flatMap(({ line, text: json }) =>
    reader.read(json).map((parsed) => ({ line, parsed })),
  );
}

function notJson(text: string): string {
  if (text === '') return 'not JSON: the array is not closed, so the file may have been cut off';
  return /^\/[/*]|^#/.test(text) ? 'not JSON, which has no comments' : 'not JSON';
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Splits the text into its array elements and top-level objects, without validating them. An
 * unclosed array adds an empty element, which then fails to parse.
 */
function partsOf(text: string): Part[] {
  const parts: Part[] = [];
  let line = 1;
  let isInArray = false;
  for (let at = 0; at < text.length;) {
    const char = text[at]!;
    const isBracket = char === (isInArray ? ']' : '[');
    if (isBracket) isInArray = !isInArray;
    const isBetween = isBracket || /[\s,]/.test(char);
    const end = isBetween ? at + 1 : endOfValue(text, at);
    if (!isBetween) parts.push({ line, text: text.slice(at, end) });
    for (; at < end; at++) {
      if (text[at] === '\n' || (text[at] === '\r' && text[at + 1] !== '\n')) line++;
    }
  }
  return isInArray ? [...parts, { line, text: '' }] : parts;
}

function endOfValue(text: string, start: number): number {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < text.length; at++) {
    const char = text[at]!;
    if (isInString) {
      if (char === '\\') at++;
      else isInString = char !== '"';
    } else if (char === '"') isInString = true;
    else if (depth === 0 && at > start && /[\s,\]]/.test(char)) return at;
    else if (char === '{' || char === '[') depth++;
    else if ((char === '}' || char === ']') && --depth <= 0) return at + 1;
  }
  return text.length;
}
