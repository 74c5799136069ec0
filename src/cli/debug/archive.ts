/**
 * Packs small files as `tar -czf` does. Names are short and plain, so the basic tar format `ustar`
 * is enough.
 */
import { gzipSync } from 'node:zlib';

export interface PackedFile {
  readonly name: string;
  readonly content: Uint8Array | string;
}

const BLOCK_BYTES = 512;
/** The `ustar` limit on the length of a file name. */
const MAX_NAME_BYTES = 100;
const CHECKSUM_AT = 148;

/** Returns a `.tar.gz` with these files in one folder. `time` is in ms since 1970. */
export function packed(folder: string, files: readonly PackedFile[], time: number): Uint8Array {
  const blocks = files.flatMap(({ name, content }) => {
    const bytes = Buffer.from(content);
    const padding = Buffer.alloc((BLOCK_BYTES - (bytes.length % BLOCK_BYTES)) % BLOCK_BYTES);
    return [header(folder, name, bytes.length, time), bytes, padding];
  });
  return gzipSync(Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)]));
}

/** Builds a file's `ustar` header block. Its numbers are octal, and end with a zero byte. */
function header(folder: string, name: string, size: number, time: number): Buffer {
  if (Buffer.byteLength(name) > MAX_NAME_BYTES) throw new RangeError(`${name} is too long`);
  const block = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, at: number, digits: number): void => {
    block.write(value.toString(8).padStart(digits, '0'), at);
  };
  block.write(name, 0);
  octal(0o600, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  octal(size, 124, 11);
  octal(Math.floor(time / 1000), 136, 11);
  block.write('        0', CHECKSUM_AT);
  block.write('ustar\u000000', 257);
  block.write(folder, 345);
  // The checksum: the sum of all bytes, with spaces instead of the checksum field.
  octal(
    block.reduce((sum, byte) => sum + byte, 0),
    CHECKSUM_AT,
    6,
  );
  block[CHECKSUM_AT + 6] = 0;
  return block;
}
