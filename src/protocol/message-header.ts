/** The beginning of requests and responses: the protocol's version and the type of message. */
import type { ByteReader, ByteWriter } from '../base/index.ts';
import { MalformedBytesError } from '../base/index.ts';
import { CLIENT_PROTOCOL_VERSION, FIRST_CLIENT_PROTOCOL_VERSION } from '../wire/index.ts';

export const NO_PAYLOAD: Uint8Array = new Uint8Array(0);

/**
 * The first two fields of a request or response: protocol version and message type. The request id
 * follows them.
 */
export interface MessageHeader {
  readonly version: number;
  readonly tag: number;
}

export function writeHeader(writer: ByteWriter, version: number, tag: number, id: number): void {
  writer.u8(version).u8(tag).varint(id);
}

export function readHeader(reader: ByteReader): MessageHeader {
  const version = reader.u8();
  if (version < FIRST_CLIENT_PROTOCOL_VERSION || version > CLIENT_PROTOCOL_VERSION) {
    const known = `${FIRST_CLIENT_PROTOCOL_VERSION} to ${CLIENT_PROTOCOL_VERSION}`;
    throw new MalformedBytesError(`client protocol version ${version}; supported are ${known}`);
  }
  return { version, tag: reader.u8() };
}

/**
 * Whether the other side speaks only the first version, as release 0.1.0 does. That release closes
 * the connection when it reads anything unknown.
 */
export function isFirstVersion(version: number): boolean {
  return version === FIRST_CLIENT_PROTOCOL_VERSION;
}

/**
 * Whether messages of this protocol version are extensible: they may have extra fields that only a
 * later release knows.
 */
export function mayHoldMore(version: number): boolean {
  return !isFirstVersion(version);
}

/**
 * Writes the separator between a message's fields and its payload, which runs to the end of the
 * message. From version 6 on, the separator is a length followed by that many bytes, reserved for
 * fields of later releases. This release writes length 0, and `readPayload` skips any such fields.
 */
export function writeBeforePayload(writer: ByteWriter, version: number): void {
  if (mayHoldMore(version)) writer.varint(0);
}

export function readPayload(reader: ByteReader, version: number): Uint8Array {
  if (mayHoldMore(version)) reader.skipBytes();
  return reader.raw(reader.remaining);
}
