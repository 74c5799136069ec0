import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { FencingToken, KeyView, LockHolder } from '../types.ts';
import type { ByteString, KeyRecord, Revision, SessionId } from '../basics.ts';

/**
 * Encodes an expiry time as a number: 0 for a key that never expires, otherwise the time plus 1.
 */
export function expiryNumber(expiresAt: number | undefined): number {
  return expiresAt === undefined ? 0 : expiresAt + 1;
}

export function expiryOf(number: number): number | undefined {
  return number === 0 ? undefined : number - 1;
}

/** A record that can write its value faster than `writer.bytes(value)`. */
export interface ValueWritingRecord extends KeyRecord {
  writeValue(writer: ByteWriter): void;
}

function writesValue(record: KeyRecord): record is ValueWritingRecord {
  return (record as Partial<ValueWritingRecord>).writeValue !== undefined;
}

/** Writes a record without its key. */
export function writeRecordBody(writer: ByteWriter, record: KeyRecord): void {
  if (writesValue(record)) record.writeValue(writer);
  else writer.bytes(record.value);
  writer
    .varint(record.createRevision)
    .varint(record.modRevision)
    .varint(record.version)
    .varint(record.session)
    .varint(expiryNumber(record.expiresAt))
    .byteString(record.node)
    .varint(record.time);
}

/** Reads what `writeRecordBody` wrote. The record's value is a view of the reader's bytes. */
export function readRecordBody(reader: ByteReader, key: ByteString): KeyRecord {
  const value = reader.bytes();
  const createRevision = reader.varint() as Revision;
  const modRevision = reader.varint() as Revision;
  const version = reader.varint();
  const session = reader.varint() as SessionId;
  const expires = reader.varint();
  return {
    key,
    value,
    createRevision,
    modRevision,
    version,
    session,
    expiresAt: expiryOf(expires),
    node: reader.byteString(),
    time: reader.varint(),
  };
}

/** Skips what `writeRecordBody` wrote. */
export function skipRecordBody(reader: ByteReader): void {
  reader.skipBytes();
  // Skip five numbers: the two revisions, the version, the session and the expiry.
  for (let i = 0; i < 5; i++) reader.skipVarint();
  reader.skipBytes();
  reader.skipVarint();
}

export function writeRecord(writer: ByteWriter, record: KeyRecord): void {
  writer.byteString(record.key);
  writeRecordBody(writer, record);
}

export function readRecord(reader: ByteReader): KeyRecord {
  const key = reader.byteString();
  return readRecordBody(reader, key);
}

export function writeHolder(writer: ByteWriter, holder: LockHolder): void {
  writer.varint(holder.session).varint(holder.token);
}

export function readHolder(reader: ByteReader): LockHolder {
  const session = reader.varint() as SessionId;
  return { session, token: reader.varint() as FencingToken };
}

const HAS_RECORD = 1;
const HAS_LOCK = 2;

export function writeView(writer: ByteWriter, view: KeyView): void {
  const { record, lock } = view;
  writer.u8((record === undefined ? 0 : HAS_RECORD) | (lock === undefined ? 0 : HAS_LOCK));
  if (record !== undefined) writeRecord(writer, record);
  if (lock !== undefined) writeHolder(writer, lock);
}

export function readView(reader: ByteReader): KeyView {
  const flags = reader.u8();
  if (flags > (HAS_RECORD | HAS_LOCK)) throw new MalformedBytesError(`key view flags ${flags}`);
  const record = (flags & HAS_RECORD) === 0 ? undefined : readRecord(reader);
  return { record, lock: (flags & HAS_LOCK) === 0 ? undefined : readHolder(reader) };
}
