/** Splits JSON into its records: the elements of arrays, and objects one after another. */
import { InputFault } from './record.ts';
import type { RecordList } from './record-list.ts';

const bytesOf = (text: string): ReadonlySet<number> => new Set(Buffer.from(text));

/** Concatenated files may each have a byte order mark. */
const BETWEEN_VALUES = bytesOf(' \t\r\n,\ufeff');
const AFTER_SCALAR = bytesOf(' \t\r\n,]');
const [QUOTE, BACKSLASH, OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] =
  Buffer.from('"\\[]{}');

/**
 * Yields the text of each record without validating it, and moves the list to its beginning.
 * @throws InputFault if an array is not closed
 */
export function* jsonTexts(list: RecordList): Generator<string> {
  const { input } = list;
  let isInArray = false;
  for (let at = 0; at < input.length;) {
    const byte = input[at]!;
    const isBracket = byte === (isInArray ? CLOSE_ARRAY : OPEN_ARRAY);
    if (isBracket) isInArray = !isInArray;
    if (isBracket || BETWEEN_VALUES.has(byte)) {
      at++;
      continue;
    }
    const end = endOfValue(input, at);
    list.moveTo(at);
    yield input.toString('utf8', at, end);
    at = end;
  }
  if (!isInArray) return;
  list.moveTo(input.length);
  throw new InputFault('not JSON: the array is not closed, so the file may have been cut off');
}

function endOfValue(input: Buffer, start: number): number {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < input.length; at++) {
    const byte = input[at]!;
    if (isInString) {
      if (byte === BACKSLASH) at++;
      else isInString = byte !== QUOTE;
    } else if (byte === QUOTE) isInString = true;
    else if (depth === 0 && at > start && AFTER_SCALAR.has(byte)) return at;
    else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if ((byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) && --depth <= 0) return at + 1;
  }
  return input.length;
}
