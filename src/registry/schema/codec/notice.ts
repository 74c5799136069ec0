import { ByteReader, ByteWriter, MalformedBytesError, unreachable } from '../../../base/index.ts';
import type { ConnectionId, DisconnectReason, SessionEnd, TableNotice } from '../table-types.ts';
import type { SessionId } from '../basics.ts';
import { edgeNumber, edgeOf } from './table.ts';

/**
 * The first byte of a notice. Notices are stored, so their version does not follow that of
 * commands.
 */
const NOTICE_VERSION = 1;

/** These numbers are stored in records: add new ones, never change one. */
const ReasonTag = {
  exit: 1,
  erased: 2,
  noentry: 3,
  tableDown: 4,
} as const satisfies Record<DisconnectReason['type'], number>;

/** A reason's number in stored records is its index here: add new ones at the end. */
const ENDS: readonly (SessionEnd | 'dropped')[] = [
  'closed',
  'expired',
  'exit',
  'unknown',
  'dropped',
];

/** Reused for every notice, since removing a large table creates very many. */
const writer = new ByteWriter();

/** Encodes the value of a notice's record. The bytes are valid until the next call. */
export function encodeNotice(notice: TableNotice): Uint8Array {
  writer
    .reset()
    .u8(NOTICE_VERSION)
    .boolean(notice.type === 'exit')
    .u8(edgeNumber(notice.edge));
  writer.byteString(notice.table).byteString(notice.key);
  writer.varint(notice.peer).varint(notice.connection);
  writeReason(notice.reason);
  return writer.finish();
}

function writeReason(reason: DisconnectReason): void {
  writer.u8(ReasonTag[reason.type]);
  switch (reason.type) {
    case 'exit':
      writer.varint(reason.peer).u8(ENDS.indexOf(reason.why));
      return;
    case 'erased':
      writer.varint(reason.by);
      return;
    case 'noentry':
      return;
    case 'tableDown':
      writer.u8(ENDS.indexOf(reason.why));
      return;
    default:
      unreachable(reason);
  }
}

/**
 * Decodes the value of a notice's record. Throws `MalformedBytesError` for bytes that
 * `encodeNotice` cannot have made.
 */
export function decodeNotice(bytes: Uint8Array): TableNotice {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== NOTICE_VERSION) {
    throw new MalformedBytesError(`notice of format version ${version}, not ${NOTICE_VERSION}`);
  }
  const type = reader.boolean() ? 'exit' : 'down';
  const edge = edgeOf(reader.u8());
  const table = reader.byteString();
  const key = reader.byteString();
  const peer = reader.varint() as SessionId;
  const connection = reader.varint() as ConnectionId;
  const reason = readReason(reader);
  reader.end();
  return { type, table, edge, peer, key, connection, reason };
}

function readReason(reader: ByteReader): DisconnectReason {
  const tag = reader.u8();
  switch (tag) {
    case ReasonTag.exit: {
      const peer = reader.varint() as SessionId;
      const why = readEnd(reader);
      if (why === 'dropped') throw new MalformedBytesError('invalid session end type');
      return { type: 'exit', peer, why };
    }
    case ReasonTag.erased:
      return { type: 'erased', by: reader.varint() as SessionId };
    case ReasonTag.noentry:
      return { type: 'noentry' };
    case ReasonTag.tableDown:
      return { type: 'tableDown', why: readEnd(reader) };
    default:
      throw new MalformedBytesError(`unknown notice type ${tag}`);
  }
}

function readEnd(reader: ByteReader): SessionEnd | 'dropped' {
  const number = reader.u8();
  const end = ENDS[number];
  if (end === undefined) throw new MalformedBytesError(`unknown session end type ${number}`);
  return end;
}
