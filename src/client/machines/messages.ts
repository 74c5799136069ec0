/**
 * Encodes and decodes the parts of state machine messages that do not depend on the machine's
 * definition.
 */

/**
 * Converts commands to bytes and back. `decode` runs on every replica, and must be deterministic.
 */
export interface CommandCodec<C> {
  encode(command: C): Uint8Array;
  decode(bytes: Uint8Array): C;
}

/** Encodes a message: the `kind` byte, then the value as JSON. */
export function encodeMessage(kind: number, value: unknown): Uint8Array {
  return Buffer.from(String.fromCharCode(kind) + (JSON.stringify(value) ?? ''));
}

/** Parses the JSON that follows the kind byte. */
export function decodeMessage(bytes: Uint8Array): unknown {
  const text = utf8(bytes, 1);
  return text === '' ? undefined : JSON.parse(text);
}

/** A command's result, and its position in the log. */
export interface Applied<R> {
  readonly result: R;
  /**
   * The log index of the command, or a higher number if several commands share a log entry. It is
   * unique, and increases with each command.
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

/** Decodes UTF-8 through a `Buffer` view, which is faster than `TextDecoder` for short texts. */
function utf8(bytes: Uint8Array, from: number): string {
  const { buffer, byteOffset, length } = bytes;
  return Buffer.from(buffer, byteOffset + from, length - from).toString();
}
