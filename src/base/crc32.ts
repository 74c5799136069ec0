const POLYNOMIAL = 0xedb88320;
/** Bytes processed in one step. */
const STRIDE = 8;

/** `table[256 * n + byte]` is the checksum of `byte` followed by `n` zero bytes. */
function makeTables(): Int32Array {
  const tables = new Int32Array(256 * STRIDE);
  for (let byte = 0; byte < 256; byte++) {
    let remainder = byte;
    for (let bit = 0; bit < 8; bit++) {
      remainder = (remainder & 1) === 0 ? remainder >>> 1 : (remainder >>> 1) ^ POLYNOMIAL;
    }
    tables[byte] = remainder;
  }
  for (let at = 256; at < tables.length; at++) {
    const before = tables[at - 256]!;
    tables[at] = tables[before & 0xff]! ^ (before >>> 8);
  }
  return tables;
}

const TABLES = makeTables();

type Crc32 = (bytes: Uint8Array, before: number) => number;

interface MaybeNode {
  readonly process?: {
    getBuiltinModule?(name: 'node:zlib'): { readonly crc32?: Crc32 } | undefined;
  };
}

/** The `crc32` of `node:zlib`, if available: this module also runs outside Node.js. */
const native = (globalThis as MaybeNode).process?.getBuiltinModule?.('node:zlib')?.crc32;
/**
 * The fewest bytes for which zlib's `crc32` is called. Below that, a loop in JavaScript is faster.
 */
const MIN_NATIVE = 64;

/**
 * Returns the CRC-32 (ISO-HDLC) of `bytes` between two offsets. To continue a checksum, pass that
 * of the preceding bytes as `before`.
 */
export function crc32(bytes: Uint8Array, from = 0, to: number = bytes.length, before = 0): number {
  if (native === undefined || to - from < MIN_NATIVE) return crc32InSteps(bytes, from, to, before);
  const isWhole = from === 0 && to === bytes.length;
  return native(isWhole ? bytes : bytes.subarray(from, to), before);
}

/** Processes eight bytes in a step ("slicing by 8", Kounavis and Berry 2005). */
function crc32InSteps(bytes: Uint8Array, from: number, to: number, before: number): number {
  const whole = to - ((to - from) % STRIDE);
  let crc = ~before;
  let at = from;
  for (; at < whole; at += STRIDE) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc =
      TABLES[1792 + (crc & 0xff)]! ^
      TABLES[1536 + ((crc >>> 8) & 0xff)]! ^
      TABLES[1280 + ((crc >>> 16) & 0xff)]! ^
      TABLES[1024 + (crc >>> 24)]! ^
      TABLES[768 + bytes[at + 4]!]! ^
      TABLES[512 + bytes[at + 5]!]! ^
      TABLES[256 + bytes[at + 6]!]! ^
      TABLES[bytes[at + 7]!]!;
  }
  for (; at < to; at++) {
    crc = TABLES[(crc ^ bytes[at]!) & 0xff]! ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}
