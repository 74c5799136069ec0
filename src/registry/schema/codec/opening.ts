/** Opening commands: their part of the header, and the session that precedes their result. */
import { ByteWriter, MalformedBytesError, type ByteReader } from '../../../base/index.ts';
import type { SessionId } from '../basics.ts';
import { TICKET_ID_BYTES, type Opening, type Ticket } from '../opening-types.ts';
import { openReader, writeVersion } from './format.ts';
import { readSessionRequest, writeSessionRequest } from './session.ts';

/** The type tag of a response that has a session, and then the command's result. */
export const OPENED = 32;

export interface SessionGrant {
  readonly id: SessionId;
  readonly ttlMs: number;
}

export function writeTicket(writer: ByteWriter, { id, revision, isForLock }: Ticket): void {
  writer.byteString(id).varint(revision).boolean(isForLock);
}

export function readTicket(reader: ByteReader): Ticket {
  const id = reader.byteString();
  const { length } = id;
  if (length !== TICKET_ID_BYTES) throw new MalformedBytesError(`a ticket id of ${length} bytes`);
  return { id, revision: reader.varint(), isForLock: reader.boolean() };
}

export function writeOpening(writer: ByteWriter, { ticket, request }: Opening): void {
  writeTicket(writer, ticket);
  writeSessionRequest(writer, request);
}

export function readOpening(reader: ByteReader): Opening {
  return { ticket: readTicket(reader), request: readSessionRequest(reader) };
}

export function withOpened({ id, ttlMs }: SessionGrant, result: Uint8Array): Uint8Array {
  const writer = new ByteWriter(result.length + 20);
  writeVersion(writer);
  return writer.u8(OPENED).varint(id).varint(ttlMs).raw(result).finish();
}

/** Splits what `withOpened` made; undefined for any other response to a command. */
export function splitOpened(
  payload: Uint8Array,
): { readonly session: SessionGrant; readonly result: Uint8Array } | undefined {
  if (payload[1] !== OPENED) return undefined;
  const reader = openReader(payload, 'result');
  reader.u8();
  const session = { id: reader.varint() as SessionId, ttlMs: reader.varint() };
  return { session, result: reader.raw(reader.remaining) };
}
