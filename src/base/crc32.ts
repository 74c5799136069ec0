interface Zlib {
  readonly crc32: (bytes: Uint8Array, before: number) => number;
}

interface Host {
  readonly process?: { getBuiltinModule(name: 'node:zlib'): Zlib };
}

/** `src/base` is compiled without the types of Node.js, so it cannot import `node:zlib`. */
const zlib = (globalThis as Host).process!.getBuiltinModule('node:zlib');

/**
 * Returns the CRC-32 (ISO-HDLC) of `bytes` between two offsets. To continue a checksum, pass that
 * of the preceding bytes as `before`.
 */
export function crc32(bytes: Uint8Array, from = 0, to: number = bytes.length, before = 0): number {
  // For a view of an empty ArrayBuffer, zlib returns 0 instead of `before`.
  if (from === to) return before;
  const isWhole = from === 0 && to === bytes.length;
  return zlib.crc32(isWhole ? bytes : bytes.subarray(from, to), before);
}
