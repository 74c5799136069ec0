/**
 * Encodes everything a store keeps besides entries. Each record is `CRC-32 of the rest (4) | kind
 * (1) | version (1) | payload`.
 */
import {
  ByteReader,
  ByteWriter,
  crc32,
  MalformedBytesError,
  NewerFormatError,
} from '../base/index.ts';
import { decodeMembership, encodeMembership } from '../raft/index.ts';
import type { LogIndex, Metadata, NodeId, SnapshotMeta, Term } from '../raft/index.ts';

const VERSION = 1;
/** The version of an identity record that also holds the metadata of a new store. */
const IDENTITY_WITH_METADATA = 2;
const CHECKSUM_BYTES = 4;
const KIND = { identity: 1, metadata: 2, snapshotMeta: 3, storedSnapshot: 4, chunk: 5, head: 6 };
type Kind = keyof typeof KIND;

/**
 * Encodes a record with its checksum, kind and version; `write` adds the payload. Uses `memory`, or
 * a larger buffer if the record does not fit.
 */
function seal(
  kind: Kind,
  write: (writer: ByteWriter) => unknown,
  memory: Uint8Array = new Uint8Array(64),
  version = VERSION,
): Uint8Array {
  const writer = new ByteWriter(memory.length, memory).u32(0).u8(KIND[kind]).u8(version);
  write(writer);
  const bytes = writer.finish();
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  view.setUint32(0, crc32(bytes.subarray(CHECKSUM_BYTES)), true);
  return bytes;
}

function unseal<T>(
  kind: Kind,
  bytes: Uint8Array,
  read: (reader: ByteReader, version: number) => T,
): T {
  const reader = new ByteReader(bytes);
  if (reader.u32() !== crc32(bytes.subarray(CHECKSUM_BYTES))) {
    throw new MalformedBytesError(`${kind} record fails its checksum`);
  }
  const foundKind = reader.u8();
  if (foundKind !== KIND[kind]) {
    throw new MalformedBytesError(`record of kind ${foundKind} where ${kind} should be`);
  }
  const version = reader.u8();
  const newest = kind === 'identity' ? IDENTITY_WITH_METADATA : VERSION;
  if (version > newest) throw new NewerFormatError(`${kind} record of version`, version, newest);
  if (version < VERSION) throw new MalformedBytesError(`${kind} record of version ${version}`);
  const value = read(reader, version);
  reader.end();
  return value;
}

/**
 * The first record of a store, which a driver writes atomically when it creates the store. It has
 * `metadata` only after a creation with `newMetadata`. The record `metadata` takes precedence.
 */
interface Identity {
  readonly storeId: string;
  readonly metadata: Metadata | undefined;
}

export function encodeIdentity(storeId: string, metadata?: Metadata): Uint8Array {
  if (metadata === undefined) return seal('identity', (writer) => writer.text(storeId));
  const write = (writer: ByteWriter): void => writeMetadata(writer.text(storeId), metadata);
  return seal('identity', write, undefined, IDENTITY_WITH_METADATA);
}

/** @throws MalformedBytesError when the bytes are damaged, like every decoder here. */
export function decodeIdentity(bytes: Uint8Array): Identity {
  return unseal('identity', bytes, (reader, version) => ({
    storeId: reader.text(),
    metadata: version === IDENTITY_WITH_METADATA ? readMetadata(reader) : undefined,
  }));
}

function writeMetadata(writer: ByteWriter, metadata: Metadata): void {
  writer.varint(metadata.term).boolean(metadata.votedFor !== undefined);
  if (metadata.votedFor !== undefined) writer.text(metadata.votedFor);
}

function readMetadata(reader: ByteReader): Metadata {
  return {
    term: reader.varint() as Term,
    votedFor: reader.boolean() ? (reader.text() as NodeId) : undefined,
  };
}

export function encodeMetadata(metadata: Metadata): Uint8Array {
  return seal('metadata', (writer) => writeMetadata(writer, metadata));
}

export function decodeMetadata(bytes: Uint8Array): Metadata {
  return unseal('metadata', bytes, readMetadata);
}

function writeSnapshotMeta(writer: ByteWriter, meta: SnapshotMeta): void {
  writer.varint(meta.index).varint(meta.term).f64(meta.time);
  writer.bytes(encodeMembership(meta.membership));
}

function readSnapshotMeta(reader: ByteReader): SnapshotMeta {
  return {
    index: reader.varint() as LogIndex,
    term: reader.varint() as Term,
    time: reader.f64(),
    membership: decodeMembership(reader.bytes()),
  };
}

export function encodeSnapshotMeta(meta: SnapshotMeta): Uint8Array {
  return seal('snapshotMeta', (writer) => writeSnapshotMeta(writer, meta), new Uint8Array(512));
}

/** A snapshot in a store: `id` identifies its chunks, `size` is in bytes. */
export interface StoredSnapshot {
  readonly id: number;
  readonly size: number;
  readonly meta: SnapshotMeta;
}

export function encodeStoredSnapshot(snapshot: StoredSnapshot): Uint8Array {
  return seal(
    'storedSnapshot',
    (writer) => {
      writer.varint(snapshot.id).varint(snapshot.size);
      writeSnapshotMeta(writer, snapshot.meta);
    },
    new Uint8Array(512),
  );
}

export function decodeStoredSnapshot(bytes: Uint8Array): StoredSnapshot {
  return unseal('storedSnapshot', bytes, (reader) => ({
    id: reader.varint(),
    size: reader.varint(),
    meta: readSnapshotMeta(reader),
  }));
}

const CHUNK_HEADER_BYTES = CHECKSUM_BYTES + 2 + 8 + 4;
/** The bytes of snapshot data in each chunk. The last chunk may have fewer. */
export const CHUNK_BYTES: number = 256 * 1024;
/** The encoded size of a full chunk. */
export const STORED_CHUNK_BYTES: number = CHUNK_HEADER_BYTES + CHUNK_BYTES;

/**
 * Encodes a snapshot chunk with its snapshot id and position, so that a misplaced chunk is detected
 * like a damaged one.
 * @param memory the buffer to encode into; the result is a view of it
 */
export function encodeChunk(
  id: number,
  position: number,
  data: Uint8Array,
  memory: Uint8Array = new Uint8Array(CHUNK_HEADER_BYTES + data.length),
): Uint8Array {
  return seal('chunk', (writer) => writer.f64(id).u32(position).raw(data), memory);
}

/** The data of chunk number `position` of snapshot `id`, as a view. */
export function decodeChunk(id: number, position: number, bytes: Uint8Array): Uint8Array {
  return unseal('chunk', bytes, (reader) => {
    const foundId = reader.f64();
    const foundPosition = reader.u32();
    if (foundId !== id || foundPosition !== position) {
      throw new MalformedBytesError(
        `chunk ${foundPosition} of snapshot ${foundId} where ${position} of ${id} should be`,
      );
    }
    return reader.raw(reader.remaining);
  });
}

/**
 * The `head` record lists what a store must hold. It is stored separately, so that lost data are
 * detected. In an empty log, `last` is one less than `first`.
 */
export interface StoreHead {
  readonly first: number;
  /**
   * The last index. The log may extend beyond it, since appends need not update this record: see
   * `BlockMedium.detectsLostTail`.
   */
  readonly last: number;
  readonly hasMetadata: boolean;
  readonly hasSnapshot: boolean;
}

export function encodeHead(head: StoreHead): Uint8Array {
  return seal('head', (writer) =>
    writer.varint(head.first).varint(head.last).boolean(head.hasMetadata).boolean(head.hasSnapshot),
  );
}

export function decodeHead(bytes: Uint8Array): StoreHead {
  return unseal('head', bytes, (reader) => ({
    first: reader.varint(),
    last: reader.varint(),
    hasMetadata: reader.boolean(),
    hasSnapshot: reader.boolean(),
  }));
}
