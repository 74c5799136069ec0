import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { SessionId } from '../basics.ts';
import type { PastSession } from '../past-types.ts';
import type { SessionEnd } from '../table-types.ts';
import type { SessionRequest } from '../opening-types.ts';
import type { SessionInfo } from '../types.ts';
import { readCount } from './format.ts';

/** The smallest size of an encoded session. */
const MIN_SESSION_BYTES = 7;
/** How a session ended is encoded as the index in this list: add new values at the end. */
const ENDS: readonly (SessionEnd | 'open')[] = ['open', 'closed', 'expired', 'exit', 'unknown'];

export function writeSessionRequest(writer: ByteWriter, request: SessionRequest): void {
  const { ttlMs, label, metadata, trapExits } = request;
  writer.f64(ttlMs).byteString(label).bytes(metadata).boolean(trapExits);
}

export function readSessionRequest(reader: ByteReader): SessionRequest {
  const ttlMs = reader.f64();
  const label = reader.byteString();
  const metadata = reader.bytes();
  return { ttlMs, label, metadata, trapExits: reader.boolean() };
}

export function writeSession(writer: ByteWriter, session: SessionInfo): void {
  writer.varint(session.id).varint(session.ttlMs).byteString(session.label);
  writer.bytes(session.metadata).varint(session.openedAt).boolean(session.trapExits);
  writer.varint(session.keys);
}

export function readSession(reader: ByteReader): SessionInfo {
  const id = reader.varint() as SessionId;
  const ttlMs = reader.varint();
  const label = reader.byteString();
  const metadata = reader.bytes();
  const openedAt = reader.varint();
  const trapExits = reader.boolean();
  return { id, ttlMs, label, metadata, openedAt, trapExits, keys: reader.varint() };
}

export function readSessions(reader: ByteReader): SessionInfo[] {
  const sessions: SessionInfo[] = [];
  for (let left = readCount(reader, MIN_SESSION_BYTES); left > 0; left--) {
    sessions.push(readSession(reader));
  }
  return sessions;
}

export function writePastSessions(writer: ByteWriter, sessions: readonly PastSession[]): void {
  writer.varint(sessions.length);
  for (const session of sessions) {
    const { end } = session;
    writeSession(writer, session);
    writer.u8(end === undefined ? 0 : ENDS.indexOf(end.why));
    if (end !== undefined) writer.varint(end.time);
  }
}

export function readPastSessions(reader: ByteReader): PastSession[] {
  const sessions: PastSession[] = [];
  for (let left = readCount(reader, MIN_SESSION_BYTES + 1); left > 0; left--) {
    sessions.push({ ...readSession(reader), end: readEnd(reader) });
  }
  return sessions;
}

function readEnd(reader: ByteReader): PastSession['end'] {
  const number = reader.u8();
  const why = ENDS[number];
  if (why === undefined) throw new MalformedBytesError(`unknown session end type ${number}`);
  return why === 'open' ? undefined : { why, time: reader.varint() };
}
