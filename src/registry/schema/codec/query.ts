import {
  allocateShortLived,
  ByteWriter,
  MalformedBytesError,
  unreachable,
  type ByteReader,
} from '../../../base/index.ts';
import type { RegistryQuery } from '../query-types.ts';
import type { FencingToken } from '../types.ts';
import type { Revision, SessionId } from '../basics.ts';
import { readLease, writeLease } from '../lease-id.ts';
import { openReader, readOptional, writeOptional, writeVersion } from './format.ts';
import { MAX_COMMAND_ITEMS } from './item-limit.ts';
import { MachineQueryTag, readMachineQuery, writeMachineQuery } from './machine.ts';
import { PastQueryTag, readPastQuery, writePastQuery } from './past.ts';
import { readRange, writeRange } from './range.ts';
import { RightsQueryTag } from './rights.ts';
import { readTreeQuery, TreeQueryTag, writeTreeQuery } from './tree.ts';

/** These numbers are sent from client to server: add new ones, never change one. */
const Tag = {
  get: 1,
  range: 2,
  lockQueue: 3,
  sessions: 4,
  stats: 5,
  locks: 6,
  /** A range query with `select`: filters, a sort order or `countOnly`. */
  selection: 7,
  lockPlace: 8,
  limits: 9,
  session: 10,
  ...PastQueryTag,
  ...TreeQueryTag,
  ...RightsQueryTag,
  ...MachineQueryTag,
} as const satisfies Record<RegistryQuery['type'] | 'selection', number>;

/** The initial buffer size for encoding a query, not counting its key. Most queries fit. */
const USUAL_BYTES = 64;

/** Encodes a query for the state machine. */
export function encodeQuery(query: RegistryQuery): Uint8Array {
  const capacity = USUAL_BYTES + (query.type === 'get' ? query.key.length : 0);
  const writer = new ByteWriter(capacity, allocateShortLived(capacity));
  writeVersion(writer);
  const selects = query.type === 'range' && query.select !== undefined;
  writer.u8(selects ? Tag.selection : Tag[query.type]);
  switch (query.type) {
    case 'get':
      writer.byteString(query.key);
      break;
    case 'range':
      if (query.select !== undefined) {
        writeRange(writer, query);
        break;
      }
      writeOptional(writer.byteString(query.start), query.end);
      writer.varint(query.limit).boolean(query.keysOnly).varint(query.revision);
      break;
    case 'lockQueue':
      writer.byteString(query.name).varint(query.after).varint(query.limit);
      break;
    case 'lockPlace':
      writer.byteString(query.name).varint(query.session).varint(query.token);
      break;
    case 'locks':
      writeOptional(writer.byteString(query.start), query.end);
      writer.varint(query.limit);
      break;
    case 'treeHash':
    case 'treeBucket':
    case 'treeKeys':
    case 'resetTree':
      writeTreeQuery(writer, query);
      break;
    case 'pastLocks':
    case 'pastQueue':
    case 'pastSessions':
    case 'timeline':
    case 'changes':
    case 'authors':
    case 'grants':
    case 'owners':
      writePastQuery(writer, query);
      break;
    case 'sessions':
      writer.varint(query.after).varint(query.limit);
      break;
    case 'session':
      writeLease(writer.varint(query.session), query.lease);
      writer.byteString(query.after).varint(query.limit);
      break;
    case 'machine':
      writeMachineQuery(writer, query);
      break;
    case 'rights':
      writer.boolean(query.all);
      break;
    case 'stats':
    case 'limits':
      break;
    default:
      unreachable(query);
  }
  return writer.finish();
}

/** Throws `MalformedBytesError` for bytes that `encodeQuery` cannot have made. */
export function decodeQuery(bytes: Uint8Array): RegistryQuery {
  const reader = openReader(bytes, 'query');
  reader.itemsLeft = MAX_COMMAND_ITEMS;
  const query = readBody(reader, reader.u8());
  reader.end();
  return query;
}

function readBody(reader: ByteReader, tag: number): RegistryQuery {
  switch (tag) {
    case Tag.get:
      return { type: 'get', key: reader.byteString() };
    case Tag.range: {
      const start = reader.byteString();
      const end = readOptional(reader);
      const limit = reader.varint();
      const keysOnly = reader.boolean();
      return { type: 'range', start, end, limit, keysOnly, revision: reader.varint() as Revision };
    }
    case Tag.selection:
      return readRange(reader);
    case Tag.lockQueue: {
      const name = reader.byteString();
      const after = reader.varint();
      return { type: 'lockQueue', name, after, limit: reader.varint() };
    }
    case Tag.lockPlace: {
      const name = reader.byteString();
      const session = reader.varint() as SessionId;
      return { type: 'lockPlace', name, session, token: reader.varint() as FencingToken };
    }
    case Tag.locks: {
      const start = reader.byteString();
      const end = readOptional(reader);
      return { type: 'locks', start, end, limit: reader.varint() };
    }
    case Tag.sessions: {
      const after = reader.varint();
      return { type: 'sessions', after, limit: reader.varint() };
    }
    case Tag.session: {
      const session = reader.varint() as SessionId;
      const lease = readLease(reader);
      const after = reader.byteString();
      return { type: 'session', session, lease, after, limit: reader.varint() };
    }
    case Tag.stats:
      return { type: 'stats' };
    case Tag.limits:
      return { type: 'limits' };
    case Tag.rights:
      return { type: 'rights', all: reader.boolean() };
    case Tag.machine:
      return readMachineQuery(reader);
    default:
      return readTreeQuery(reader, tag) ?? readPastQuery(reader, tag) ?? unknown(tag);
  }
}

/** Whether the query only reads one key; looks at its tag only. */
export function isQuickQuery(bytes: Uint8Array): boolean {
  return bytes[1] === Tag.get;
}

/** Whether the query reads permissions; looks at its tag only. */
export function isRightsQuery(bytes: Uint8Array): boolean {
  return bytes[1] === Tag.rights;
}

/** Whether the query is about the replica's hash tree; looks at its first bytes only. */
export function isTreeQuery(bytes: Uint8Array): boolean {
  try {
    return TREE_QUERIES.has(openReader(bytes, 'query').u8());
  } catch (error) {
    if (error instanceof MalformedBytesError) return false;
    throw error;
  }
}

const TREE_QUERIES: ReadonlySet<number> = new Set(Object.values(TreeQueryTag));

function unknown(tag: number): never {
  throw new UnknownQueryError(`no query has the number ${tag}`);
}

/** Thrown for a query type that this release does not know, such as one of a later release. */
export class UnknownQueryError extends MalformedBytesError {}
