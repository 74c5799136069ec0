/**
 * Decodes strings in the Huffman code of HPACK (RFC 7541, 5.2 and appendix B). The code is
 * canonical: codes of one length are consecutive numbers in the order of their symbols, and the
 * first of each length follows the last of the shorter ones. So the code lengths alone define the
 * code.
 */
import { bytesToByteString } from '../../../base/index.ts';
import { ConnectionError } from '../protocol.ts';

/** The code length in bits for each byte, and for the EOS symbol, which no string may contain. */
const LENGTHS: readonly number[] = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6,
  7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23,
  23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22,
  22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22,
  23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27,
  27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25,
  24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const END = 256;
const MAX_LENGTH = 30;
/**
 * Codes of at most this many bits are decoded by one table lookup. They include all letters and
 * digits.
 */
const QUICK_BITS = 8;

interface Codes {
  /** All symbols, in the order of their codes. */
  readonly symbols: readonly number[];
  /**
   * By code length: the first code (`first`), and the index of its symbol in `symbols` (`begin`).
   */
  readonly first: readonly number[];
  readonly begin: readonly number[];
  /** A lookup table by the next 8 bits: symbol * 16 + code length, or 0 if the code is longer. */
  readonly quick: Uint16Array;
}

function makeCodes(): Codes {
  const symbols: number[] = [];
  const first: number[] = [];
  const begin: number[] = [];
  const quick = new Uint16Array(1 << QUICK_BITS);
  let code = 0;
  for (let length = 0; length <= MAX_LENGTH; length++) {
    code *= 2;
    first.push(code);
    begin.push(symbols.length);
    LENGTHS.forEach((own, symbol) => {
      if (own !== length) return;
      symbols.push(symbol);
      const free = QUICK_BITS - length;
      if (free >= 0) quick.fill(symbol * 16 + length, code << free, (code + 1) << free);
      code++;
    });
  }
  first.push(code * 2);
  begin.push(symbols.length);
  return { symbols, first, begin, quick };
}

const { symbols, first, begin, quick } = makeCodes();
/** A reused output buffer. The shortest code has 5 bits, so it fits inputs of up to 160 bytes. */
const scratch = new Uint8Array(256);

/**
 * Decodes a Huffman-coded string.
 * @throws ConnectionError for an invalid encoding
 */
export function decodeHuffman(bytes: Uint8Array, from: number, to: number): string {
  const longest = Math.ceil(((to - from) * 8) / 5);
  const text = longest <= scratch.length ? scratch : new Uint8Array(longest);
  const end = to * 8;
  let length = 0;
  let at = from * 8;
  while (at < end) {
    const byte = at >> 3;
    const next = byte + 1 < to ? bytes[byte + 1]! : 0xff;
    const found = quick[(((bytes[byte]! << 8) | next) >> (8 - (at & 7))) & 0xff]!;
    if (found !== 0 && at + (found & 15) <= end) {
      text[length++] = found >> 4;
      at += found & 15;
      continue;
    }
    const long = readLong(bytes, at, end);
    if (long === undefined) break;
    text[length++] = long.symbol;
    at = long.at;
  }
  return bytesToByteString(text, 0, length);
}

/** Reads one code bit by bit. Undefined if only the padding is left: fewer than 8 bits, all 1. */
function readLong(
  bytes: Uint8Array,
  from: number,
  end: number,
): { readonly symbol: number; readonly at: number } | undefined {
  let code = 0;
  for (let at = from; at < end;) {
    code = code * 2 + ((bytes[at >> 3]! >> (7 - (at & 7))) & 1);
    at++;
    const length = at - from;
    const position = begin[length]! + code - first[length]!;
    if (position >= begin[length + 1]!) continue;
    const symbol = symbols[position]!;
    if (symbol === END)
      throw new ConnectionError('compression', 'a Huffman string contains the EOS symbol');
    return { symbol, at };
  }
  const left = end - from;
  if (left < 8 && code === 2 ** left - 1) return undefined;
  throw new ConnectionError('compression', 'invalid padding of a Huffman string');
}
