/** Converts the input to chunks of UTF-8, whatever program saved it. */
import { TextDecoder } from 'node:util';
import { usageError } from '../exit.ts';
import { notText } from './not-text.ts';

const UTF16_LE = 'utf-16le';
const UTF16_BE = 'utf-16be';
/** Bytes needed to recognise a byte order mark, UTF-16 without one, or a binary file. */
const SIGNATURE_BYTES = 20;

/** The characters of windows-1252 for 0x80 to 0x9f. Its five unassigned bytes map to themselves. */
const WINDOWS_1252 = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';

type Decode = (chunk: Uint8Array | undefined) => string;

/**
 * Yields the input as UTF-8 without a byte order mark. A byte order mark overrides `encoding`,
 * whose default is UTF-8. UTF-8 input is not validated here, so that an invalid byte fails only its
 * own record.
 * @throws ExitError for an unknown encoding, or for bytes that are invalid in the encoding
 */
export async function* utf8Chunks(
  input: AsyncIterable<Buffer> | Iterable<Buffer>,
  encoding: string | undefined,
): AsyncGenerator<Buffer> {
  if (encoding !== undefined) createDecoder(encoding);
  let start: Buffer | undefined = Buffer.alloc(0);
  let decode: Decode | undefined = undefined;
  const begin = (bytes: Buffer): Buffer => {
    const rejection = notText(bytes);
    if (rejection !== undefined) throw rejection;
    const { markBytes, name } = signatureOf(bytes) ?? { markBytes: 0, name: encoding ?? 'utf-8' };
    if (!/^utf-?8$/i.test(name)) decode = createDecoder(name);
    return bytes.subarray(markBytes);
  };
  const recoded = (bytes: Buffer): Buffer =>
    decode === undefined ? bytes : Buffer.from(decode(bytes));
  for await (const chunk of input) {
    if (start === undefined) {
      yield recoded(chunk);
      continue;
    }
    start = Buffer.concat([start, chunk]);
    if (start.length < SIGNATURE_BYTES) continue;
    const bytes = begin(start);
    start = undefined;
    yield recoded(bytes);
  }
  if (start !== undefined) yield recoded(begin(start));
  const rest = (decode as Decode | undefined)?.(undefined) ?? '';
  if (rest !== '') yield Buffer.from(rest);
}

function signatureOf(bytes: Buffer): { markBytes: number; name: string } | undefined {
  const [first, second, third] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return { markBytes: 3, name: 'utf-8' };
  if (first === 0xff && second === 0xfe) return { markBytes: 2, name: UTF16_LE };
  if (first === 0xfe && second === 0xff) return { markBytes: 2, name: UTF16_BE };
  // UTF-16 without a mark: every second byte of Latin text is zero.
  const head = [...bytes.subarray(0, SIGNATURE_BYTES)];
  const zeros = (parity: number): boolean =>
    head.length >= 4 && head.every((byte, at) => (byte === 0) === (at % 2 === parity));
  if (zeros(1)) return { markBytes: 0, name: UTF16_LE };
  return zeros(0) ? { markBytes: 0, name: UTF16_BE } : undefined;
}

function createDecoder(name: string): Decode {
  let decoder: TextDecoder;
  try {
    decoder = new TextDecoder(name, { fatal: true, ignoreBOM: true });
  } catch {
    const some = 'utf-8, utf-16le, windows-1252, windows-1251, gb18030 or shift_jis';
    throw usageError(`--encoding takes the name of an encoding, like ${some}, not '${name}'`);
  }
  // Some releases of Node.js read windows-1252 as Latin-1.
  if (decoder.encoding === 'windows-1252') return fromWindows1252;
  return (chunk) => {
    try {
      return chunk === undefined ? decoder.decode() : decoder.decode(chunk, { stream: true });
    } catch {
      throw usageError(`the input is not ${decoder.encoding}: try another --encoding`);
    }
  };
}

function fromWindows1252(chunk: Uint8Array | undefined): string {
  if (chunk === undefined) return '';
  return Buffer.from(chunk)
    .toString('latin1')
    .replaceAll(/[\x80-\x9f]/g, (char) => WINDOWS_1252[char.charCodeAt(0) - 0x80] ?? char);
}

export interface Peeked {
  /** The first bytes of the input. */
  readonly head: Buffer;
  /** Whether `head` is the whole input. */
  readonly isAll: boolean;
  /** All chunks, those of the head included. */
  readonly chunks: AsyncIterable<Buffer>;
}

const HEAD_BYTES = 65_536;
/**
 * The longest wait for `HEAD_BYTES` of input, so that a slow producer does not stall the import.
 */
const HEAD_WAIT_MS = 500;

/**
 * Reads the beginning of the input without consuming it: `HEAD_BYTES`, or what arrives within
 * `HEAD_WAIT_MS`.
 */
export async function peek(source: AsyncGenerator<Buffer>): Promise<Peeked> {
  const taken: Buffer[] = [];
  let bytes = 0;
  let next = source.next();
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), HEAD_WAIT_MS);
  });
  let isAll = false;
  while (bytes < HEAD_BYTES) {
    // Detection needs some bytes, so always wait for the first chunk.
    const step = await (bytes === 0 ? next : Promise.race([next, late]));
    if (step === undefined) break;
    if (step.done === true) {
      isAll = true;
      break;
    }
    taken.push(step.value);
    bytes += step.value.length;
    next = source.next();
  }
  clearTimeout(timer);
  // Prevent an unhandled rejection. `chunks` throws the error when it awaits `next`.
  next.catch(() => undefined);
  const chunks = async function* (): AsyncGenerator<Buffer> {
    yield* taken;
    for (let step = await next; step.done !== true; step = await source.next()) yield step.value;
  };
  return { head: Buffer.concat(taken), isAll, chunks: chunks() };
}
