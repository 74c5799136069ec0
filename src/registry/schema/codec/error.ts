import {
  ByteReader,
  MalformedBytesError,
  readErrorFields,
  writeErrorFields,
  type ByteWriter,
} from '../../../base/index.ts';
import type { RegistryErrorCode, RegistryError } from '../types.ts';

/** A code's number is its index here: add new ones at the end. */
const CODES: readonly (RegistryErrorCode | undefined)[] = [
  'invalid-command',
  'invalid-key',
  'invalid-argument',
  'too-large',
  'locked',
  'not-held',
  'not-found',
  'session-expired',
  'sequence-too-old',
  'compacted',
  'overloaded',
  'lock-conflict',
  'no-such-table',
  'no-such-map',
  'map-conflict',
  'denied',
  'not-logged-in',
  'lease-taken',
  'no-such-machine',
  'state-full',
  'wrong-version',
  'rights-changed',
];

/** Added to the error code's number if `ErrorFields` follow the message. */
const HAS_FIELDS = 0x80;

export function writeRegistryError(
  writer: ByteWriter,
  { code, message, fields }: RegistryError,
): void {
  writer.u8(CODES.indexOf(code) + (fields === undefined ? 0 : HAS_FIELDS)).byteString(message);
  if (fields !== undefined) writeErrorFields(writer, fields);
}

/**
 * The error in an encoded result or response, if it is `denied` or `not-logged-in`. Clients of
 * earlier releases cannot read these codes.
 */
export function denialIn(payload: Uint8Array): RegistryError | undefined {
  const isError = payload[1] === 0;
  const code = isError ? CODES[(payload[2] ?? CODES.length) % HAS_FIELDS] : undefined;
  if (code !== 'denied' && code !== 'not-logged-in') return undefined;
  return readRegistryError(new ByteReader(payload.subarray(2)));
}

export function readRegistryError(reader: ByteReader): RegistryError {
  const number = reader.u8();
  const code = CODES[number % HAS_FIELDS];
  if (code === undefined) throw new MalformedBytesError(`unknown error code ${number}`);
  const rejection = { type: 'error', code, message: reader.byteString() } as const;
  return number < HAS_FIELDS ? rejection : { ...rejection, fields: readErrorFields(reader) };
}
