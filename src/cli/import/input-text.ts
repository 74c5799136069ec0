/** Converts an input to UTF-8, and splits it into lines. */
import { markedEncoding } from '../../system/byte-order-mark.ts';
import { decoderOf, type Decoder } from '../../system/text-decoder.ts';
import { usageError } from '../exit.ts';
import { isUnmarkedUtf16, notText } from './not-text.ts';

const UTF8_MARK_BYTES = 3;
/** Text is decoded in pieces, since an input may be longer than the longest string. */
const PIECE_BYTES = 2 ** 20;

/**
 * Returns the input as UTF-8 without a byte order mark. A byte order mark overrides `encoding`.
 * UTF-8 input is not validated here, so that the caller can name the line of an invalid byte.
 * @throws ExitError for a binary file, an unknown encoding, or bytes that are invalid in it
 */
export async function toUtf8(input: Buffer, encoding = 'utf-8'): Promise<Buffer> {
  const rejection = notText(input);
  if (rejection !== undefined) throw rejection;
  const marked = markedEncoding(input);
  const name = marked ?? encoding;
  if (!/^utf-?8$/i.test(name)) return await recoded(input, name);
  if (isUnmarkedUtf16(input)) {
    const remedy = 'name it with --encoding utf-16le or --encoding utf-16be';
    throw usageError(`the input seems to be UTF-16 without a byte order mark: ${remedy}`);
  }
  return input.subarray(marked === undefined ? 0 : UTF8_MARK_BYTES);
}

async function recoded(input: Buffer, encoding: string): Promise<Buffer> {
  const decoder = await namedDecoder(encoding);
  const pieces: Buffer[] = [];
  try {
    for (let at = 0; at < input.length; at += PIECE_BYTES) {
      pieces.push(Buffer.from(decoder.write(input.subarray(at, at + PIECE_BYTES))));
    }
    pieces.push(Buffer.from(decoder.end() ?? ''));
  } catch {
    throw usageError(`the input is not ${encoding}: try another --encoding`);
  }
  return Buffer.concat(pieces);
}

async function namedDecoder(name: string): Promise<Decoder> {
  try {
    return await decoderOf(name);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const some = 'utf-8, utf-16le, windows-1252, windows-1251, gb18030 or shift_jis';
    throw usageError(`--encoding takes the name of an encoding, like ${some}, not '${name}'`);
  }
}

export interface Line {
  /** The offset of the line's first byte. */
  readonly start: number;
  /** The offset of its line end. */
  readonly end: number;
  readonly text: string;
}

const LF = 0x0a;
const CR = 0x0d;

/** Splits at LF, CRLF and CR. Other line separators of Unicode belong to the text. */
export function* linesOf(input: Buffer): Generator<Line> {
  const find = (byte: number, from: number): number => {
    const at = input.indexOf(byte, from);
    return at < 0 ? input.length : at;
  };
  let lf = -1;
  let cr = -1;
  for (let start = 0; start < input.length;) {
    if (lf < start) lf = find(LF, start);
    if (cr < start) cr = find(CR, start);
    const end = Math.min(lf, cr);
    // Concatenated files may each have a byte order mark.
    yield { start, end, text: input.toString('utf8', start, end).replace(/^\ufeff/, '') };
    start = lf === end + 1 ? end + 2 : end + 1;
  }
}
