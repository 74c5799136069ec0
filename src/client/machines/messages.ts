/** The messages of state machines as bytes, as far as they can be read without a definition. */

/** Turns commands into bytes and back. `decode` runs on every replica, with the same result. */
export interface CommandCodec<C> {
  encode(command: C): Uint8Array;
  decode(bytes: Uint8Array): C;
}

/** `kind`, then the JSON of the value. */
export function encodeMessage(kind: number, value: unknown): Uint8Array {
  return Buffer.from(String.fromCharCode(kind) + (JSON.stringify(value) ?? ''));
}

/** Parses the JSON that follows the kind byte. */
export function decodeMessage(bytes: Uint8Array): unknown {
  const text = utf8(bytes, 1);
  return text === '' ? undefined : JSON.parse(text);
}

/** What a command returned, and where it is in the log. */
export interface Applied<R> {
  readonly result: R;
  /**
   * The log index of the command, or a higher number where several commands share an entry. No
   * other command has it, and later ones have higher ones.
   */
  readonly index: number;
}

export function decodeApplied<R>(bytes: Uint8Array): Applied<R> {
  const text = utf8(bytes, 0);
  const end = text.indexOf(' ');
  const json = text.slice(end + 1);
  const result = json === '' ? undefined : JSON.parse(json);
  return { result, index: Number(text.slice(0, end)) };
}

export function decodeQueryResponse(bytes: Uint8Array): unknown {
  return bytes.length === 0 ? undefined : JSON.parse(utf8(bytes, 0));
}

/** A view of Node's buffers decodes short texts faster than a `TextDecoder`. */
function utf8(bytes: Uint8Array, from: number): string {
  const { buffer, byteOffset, length } = bytes;
  return Buffer.from(buffer, byteOffset + from, length - from).toString();
}
