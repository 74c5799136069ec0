import {
  MalformedBytesError,
  unreachable,
  type ByteReader,
  type ByteWriter,
} from '../../../base/index.ts';
import type {
  ConnectionId,
  EdgeRequest,
  EdgeType,
  TableCommand,
  TableResult,
} from '../table-types.ts';
import type { ByteString, Revision, SessionId } from '../basics.ts';
import { readCount } from './format.ts';
import { MAX_COMMAND_ITEMS } from './item-limit.ts';
import { readRecord, writeRecord } from './record.ts';
import type { CommandForms } from './command-form.ts';

/** These numbers go on the wire and into snapshots: add new ones, never change one. */
export const TableResultTag: {
  readonly [Type in TableResult['type']]: number;
} = {
  table: 6,
  stored: 7,
  connections: 8,
};

/** A type's number in the log and in records is its index here: add new ones at the end. */
export const EDGE_TYPES: readonly EdgeType[] = ['link', 'forward_link', 'backward_link', 'monitor'];

export function edgeNumber(edge: EdgeType): number {
  return EDGE_TYPES.indexOf(edge);
}

/** Throws `MalformedBytesError` when no edge type has the number. */
export function edgeOf(number: number): EdgeType {
  const edge = EDGE_TYPES[number];
  if (edge === undefined) throw new MalformedBytesError(`no edge type has the number ${number}`);
  return edge;
}

export const tableForms: CommandForms<TableCommand> = {
  openTable: {
    number: 13,
    write(writer, { table, linked }) {
      writer.byteString(table).boolean(linked);
    },
    read(reader) {
      const table = reader.byteString();
      return { type: 'openTable', table, linked: reader.boolean() };
    },
  },
  dropTable: {
    number: 14,
    write(writer, { table }) {
      writer.byteString(table);
    },
    read: (reader) => ({ type: 'dropTable', table: reader.byteString() }),
  },
  tableStore: {
    number: 15,
    bufferHint: (command) => bytesOfRef(command) + command.value.length,
    write(writer, command) {
      writeRef(writer, command);
      writer.bytes(command.value).boolean(command.connect !== undefined);
      if (command.connect !== undefined) writeEdge(writer, command.connect);
    },
    read(reader) {
      const ref = readRef(reader);
      const value = reader.bytes();
      const connect = reader.boolean() ? readEdge(reader) : undefined;
      return { type: 'tableStore', ...ref, value, connect };
    },
  },
  tableErase: {
    number: 16,
    bufferHint: bytesOfRef,
    write: writeRef,
    read: (reader) => ({ type: 'tableErase', ...readRef(reader) }),
  },
  tableConnect: {
    number: 17,
    bufferHint: bytesOfRef,
    write(writer, command) {
      writeRef(writer, command);
      writeEdge(writer, command);
    },
    read: (reader) => ({ type: 'tableConnect', ...readRef(reader), ...readEdge(reader) }),
  },
  tableDisconnect: {
    number: 18,
    bufferHint: bytesOfRef,
    write(writer, command) {
      writeRef(writer, command);
      writer.varint(command.peer).varint(command.connection);
    },
    read(reader) {
      const ref = readRef(reader);
      const peer = reader.varint() as SessionId;
      return { type: 'tableDisconnect', ...ref, peer, connection: readConnection(reader) };
    },
  },
  tableDisconnectAll: {
    number: 19,
    bufferHint: bytesOfRef,
    write(writer, command) {
      writeRef(writer, command);
      writer.varint(command.peer);
    },
    read(reader) {
      const ref = readRef(reader);
      return { type: 'tableDisconnectAll', ...ref, peer: reader.varint() as SessionId };
    },
  },
  acknowledgeNotices: {
    maxItems: ({ maxSessionEdges }) => Math.max(MAX_COMMAND_ITEMS, maxSessionEdges),
    number: 20,
    bufferHint: ({ connections }) => connections.length * 8,
    write(writer, { session, connections }) {
      writer.varint(session);
      writeConnections(writer, connections);
    },
    read(reader) {
      const session = reader.varint() as SessionId;
      return { type: 'acknowledgeNotices', session, connections: readConnections(reader) };
    },
  },
};

/** Names an entry of a table. */
interface EntryRef {
  readonly table: ByteString;
  readonly key: ByteString;
}

function bytesOfRef({ table, key }: EntryRef): number {
  return table.length + key.length;
}

function writeRef(writer: ByteWriter, { table, key }: EntryRef): void {
  writer.byteString(table).byteString(key);
}

function readRef(reader: ByteReader): EntryRef {
  const table = reader.byteString();
  return { table, key: reader.byteString() };
}

function writeEdge(writer: ByteWriter, { edge, peer }: EdgeRequest): void {
  writer.u8(edgeNumber(edge)).varint(peer);
}

function readEdge(reader: ByteReader): EdgeRequest {
  const edge = edgeOf(reader.u8());
  return { edge, peer: reader.varint() as SessionId };
}

function readConnection(reader: ByteReader): ConnectionId {
  return reader.varint() as ConnectionId;
}

function writeConnections(writer: ByteWriter, connections: readonly ConnectionId[]): void {
  writer.varint(connections.length);
  for (const connection of connections) writer.varint(connection);
}

function readConnections(reader: ByteReader): ConnectionId[] {
  const connections: ConnectionId[] = [];
  for (let left = readCount(reader, 1); left > 0; left--) connections.push(readConnection(reader));
  return connections;
}

/** Writes a table result, after its type tag. */
export function writeTableResult(writer: ByteWriter, result: TableResult): void {
  writer.varint(result.revision);
  switch (result.type) {
    case 'table':
      writer.boolean(result.existed);
      return;
    case 'stored':
      writer.boolean(result.stored).boolean(result.connection !== undefined);
      if (result.connection !== undefined) writer.varint(result.connection);
      writeRecord(writer, result.record);
      return;
    case 'connections':
      writeConnections(writer, result.connections);
      return;
    default:
      unreachable(result);
  }
}

/** Reads a table result, after its type tag and revision; undefined if `tag` is of another type. */
export function readTableResult(
  reader: ByteReader,
  tag: number,
  revision: Revision,
): TableResult | undefined {
  switch (tag) {
    case TableResultTag.table:
      return { type: 'table', revision, existed: reader.boolean() };
    case TableResultTag.stored: {
      const stored = reader.boolean();
      const connection = reader.boolean() ? readConnection(reader) : undefined;
      return { type: 'stored', revision, stored, connection, record: readRecord(reader) };
    }
    case TableResultTag.connections:
      return { type: 'connections', revision, connections: readConnections(reader) };
    default:
      return undefined;
  }
}
