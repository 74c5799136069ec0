/**
 * Whether a value is a Uint8Array, from any realm. Test frameworks such as Jest run code in a
 * separate realm with its own classes, where `instanceof` fails for arrays that Node.js creates.
 */
export function isBytes(value: unknown): value is Uint8Array {
  if (value instanceof Uint8Array) return true;
  return ArrayBuffer.isView(value) && Object.prototype.toString.call(value) === BYTES;
}

/**
 * The same bytes as a plain `Uint8Array`. Code that is given a `Buffer` at one time and a
 * `Uint8Array` at another goes wrong, since their `toString` and `slice` differ.
 */
export function plainBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.constructor === Uint8Array) return bytes;
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

const BYTES = '[object Uint8Array]';
