import {
  bytesToByteString,
  ByteReader,
  ByteWriter,
  FieldReader,
  FieldWriter,
  MalformedBytesError,
} from '../../base/index.ts';

/** The program that opened a session. */
export interface ClientInfo {
  /** The option `name` of the client; by default the file name of its program. */
  readonly name: string;
  /** The name of the machine on which the client runs. */
  readonly host: string;
  readonly pid: number;
  /**
   * The client's own IP address and port of its connection. Absent for a client in the process of a
   * node.
   */
  readonly address?: string;
}

/** A session's metadata, separated into its parts. */
export interface SessionMetadata {
  /** Absent when the client did not describe itself. */
  readonly client?: ClientInfo;
  /** The metadata that the user gave. */
  readonly metadata: Uint8Array;
}

const MARK = '\0client\0';
const Field = { name: 1, host: 2, pid: 3, address: 4 } as const;

/**
 * Returns the bytes to store as the metadata of a session. The description of its client stands
 * before the metadata that the user gave:
 *
 *     \0client\0 | length and fields of the description | the user's metadata
 *
 * Metadata without this beginning belongs to the user alone. Clients of earlier releases write such
 * metadata, and the registry stores both kinds alike.
 */
export function encodeSessionMetadata({ client, metadata }: SessionMetadata): Uint8Array {
  // User metadata that begins with the mark gets an empty description, so it is not misread as one.
  if (client === undefined && !isMarked(metadata)) return metadata;
  const fields = new FieldWriter();
  if (client !== undefined) {
    fields
      .text(Field.name, client.name)
      .text(Field.host, client.host)
      .number(Field.pid, client.pid);
    if (client.address !== undefined) fields.text(Field.address, client.address);
  }
  const writer = new ByteWriter(MARK.length + metadata.length + 128);
  for (let i = 0; i < MARK.length; i++) writer.u8(MARK.charCodeAt(i));
  return writer.bytes(fields.finish()).raw(metadata).finish();
}

/** Never throws: bytes that are not a valid description count as the user's metadata. */
export function decodeSessionMetadata(stored: Uint8Array): SessionMetadata {
  if (!isMarked(stored)) return { metadata: stored };
  try {
    const reader = new ByteReader(stored, MARK.length);
    const description = reader.bytes();
    const metadata = reader.raw(reader.remaining);
    if (description.length === 0) return { metadata };
    const client = readClient(new FieldReader(description));
    return client === undefined ? { metadata: stored } : { client, metadata };
  } catch (error) {
    if (error instanceof MalformedBytesError) return { metadata: stored };
    throw error;
  }
}

function readClient(fields: FieldReader): ClientInfo | undefined {
  if (!fields.has(Field.name) || !fields.has(Field.host) || !fields.has(Field.pid))
    return undefined;
  const name = fields.text(Field.name);
  const host = fields.text(Field.host);
  const pid = fields.number(Field.pid);
  if (!fields.has(Field.address)) return { name, host, pid };
  return { name, host, pid, address: fields.text(Field.address) };
}

function isMarked(bytes: Uint8Array): boolean {
  return bytes.length >= MARK.length && bytesToByteString(bytes, 0, MARK.length) === MARK;
}
