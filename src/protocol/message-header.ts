/** The beginning of requests and responses: the protocol's version and the type of message. */
import type { ByteReader, ByteWriter } from '../base/index.ts';
import { checkClientProtocol, CLIENT_PROTOCOL_VERSION } from '../wire/index.ts';

export const NO_PAYLOAD: Uint8Array = new Uint8Array(0);

export function writeHeader(writer: ByteWriter, tag: number, id: number): void {
  writer.u8(CLIENT_PROTOCOL_VERSION).u8(tag).varint(id);
}

/** Checks the protocol's version, and returns the type of message. The request id follows it. */
export function readTag(reader: ByteReader): number {
  checkClientProtocol(reader.u8());
  return reader.u8();
}

/**
 * Writes the separator between a message's fields and its payload, which runs to the end of the
 * message. The separator is a length followed by that many bytes, reserved for
 * fields of later releases. This release writes length 0, and `readPayload` skips any such fields.
 */
export function writeBeforePayload(writer: ByteWriter): void {
  writer.varint(0);
}

export function readPayload(reader: ByteReader): Uint8Array {
  reader.skipBytes();
  return reader.raw(reader.remaining);
}
