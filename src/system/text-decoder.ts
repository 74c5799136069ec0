/**
 * Decodes the files that commands read. The library must not import this module: a program's
 * bundler would add all the tables of `iconv-lite`, in a separate file.
 */

export interface Decoder {
  write(chunk: Uint8Array): string;
  end(): string | undefined;
}

/**
 * Returns a decoder that removes a byte order mark, and throws `TypeError` at invalid bytes.
 * @throws RangeError if the encoding is unknown
 */
export async function decoderOf(encoding: string): Promise<Decoder> {
  // For these names, the library would write the bytes as digits.
  if (/^(?:base.?64|hex)$/i.test(encoding)) throw new RangeError(`${encoding} is no text encoding`);
  const { getDecoder } = await import('iconv-lite');
  return getDecoder(encoding, { fatal: true });
}
