import {
  ByteWriter,
  MalformedBytesError,
  unreachable,
  type ByteReader,
} from '../../../base/index.ts';
import type { QueryResponse } from '../query-types.ts';
import type { KeyView, RegistryStats } from '../types.ts';
import type { ByteString, Revision } from '../basics.ts';
import { readLease, writeLease } from '../lease-id.ts';
import { readRegistryError, writeRegistryError } from './error.ts';
import { openReader, readCount, readOptional, writeOptional, writeVersion } from './format.ts';
import { readShownLimits, writeLimits } from './limits.ts';
import { readLocks, readQueue, writeLocks, writeQueue } from './lock.ts';
import { MachineQueryTag, readMachineReply, writeMachineReply } from './machine.ts';
import { PastResponseTag, readPastResponse, writePastResponse } from './past.ts';
import { readView, writeView } from './record.ts';
import { readRightsResponse, RightsQueryTag, writeRightsResponse } from './rights.ts';
import { readSession, readSessions, writeSession } from './session.ts';
import { readTreeResponse, TreeResponseTag, writeTreeResponse } from './tree.ts';

/** These numbers are sent from server to client: add new ones, never change one. */
const Tag = {
  error: 0,
  get: 1,
  range: 2,
  lockQueue: 3,
  sessions: 4,
  stats: 5,
  locks: 6,
  count: 7,
  lockPlace: 8,
  limits: 9,
  session: 10,
  ...PastResponseTag,
  ...TreeResponseTag,
  ...RightsQueryTag,
  ...MachineQueryTag,
} as const satisfies Record<QueryResponse['type'], number>;

/** Encodes what `query` returns. */
export function encodeQueryResponse(response: QueryResponse): Uint8Array {
  const writer = new ByteWriter();
  writeQueryResponse(writer, response);
  return writer.finish();
}

// oxlint-disable-next-line max-lines-per-function -- one case for each response
export function writeQueryResponse(writer: ByteWriter, response: QueryResponse): void {
  writeVersion(writer);
  writer.u8(Tag[response.type]);
  switch (response.type) {
    case 'error':
      writeRegistryError(writer, response);
      return;
    case 'get':
      writer.varint(response.revision).varint(response.time);
      writeView(writer, response.view);
      return;
    case 'range':
      writer.varint(response.revision).varint(response.time).boolean(response.more);
      writer.varint(response.views.length);
      for (const view of response.views) writeView(writer, view);
      writeOptional(writer, response.next);
      return;
    case 'lockQueue':
      writer.varint(response.revision).varint(response.time).boolean(response.more);
      writeQueue(writer, response.queue);
      return;
    case 'lockPlace':
      writer.varint(response.revision).boolean(response.held);
      return;
    case 'locks':
      writer.varint(response.revision).varint(response.time).boolean(response.more);
      writeLocks(writer, response.locks);
      return;
    case 'sessions':
      writer.varint(response.revision).boolean(response.more).varint(response.sessions.length);
      for (const session of response.sessions) writeSession(writer, session);
      return;
    case 'session':
      writer.varint(response.revision).boolean(response.more);
      writeSession(writer, response.session);
      writeLease(writer, response.lease);
      writer.varint(response.names.length);
      for (const name of response.names) writer.byteString(name);
      return;
    case 'count':
      writeOptional(writer.varint(response.revision).varint(response.count), response.next);
      return;
    case 'stats':
      writeStats(writer, response.stats);
      return;
    case 'limits':
      writer.varint(response.revision);
      writeLimits(writer, response.limits);
      return;
    case 'machine':
      writeMachineReply(writer, response);
      return;
    case 'rights':
      writeRightsResponse(writer, response);
      return;
    case 'tree':
      writeTreeResponse(writer, response);
      return;
    case 'pastLocks':
    case 'pastSessions':
    case 'timeline':
    case 'changes':
    case 'authors':
    case 'grants':
    case 'owners':
      writePastResponse(writer, response);
      return;
    default:
      unreachable(response);
  }
}

function writeStats(writer: ByteWriter, stats: RegistryStats): void {
  writer.varint(stats.revision).varint(stats.compactRevision);
  writer.varint(stats.keys).varint(stats.sessions).varint(stats.time);
}

/**
 * Decodes a query response. Values are views of `bytes`. Throws `MalformedBytesError` for bytes
 * that `encodeQueryResponse` cannot have made.
 */
export function decodeQueryResponse(bytes: Uint8Array): QueryResponse {
  const reader = openReader(bytes, 'answer');
  const response = readBody(reader, reader.u8());
  reader.end();
  return response;
}

function readBody(reader: ByteReader, tag: number): QueryResponse {
  if (tag === Tag.error) return readRegistryError(reader);
  const revision = reader.varint() as Revision;
  switch (tag) {
    case Tag.get:
      return { type: 'get', revision, time: reader.varint(), view: readView(reader) };
    case Tag.range: {
      const time = reader.varint();
      const more = reader.boolean();
      const views: KeyView[] = [];
      for (let left = readCount(reader, 1); left > 0; left--) views.push(readView(reader));
      return { type: 'range', revision, time, views, more, next: readOptional(reader) };
    }
    case Tag.lockQueue: {
      const time = reader.varint();
      const more = reader.boolean();
      return { type: 'lockQueue', revision, time, queue: readQueue(reader), more };
    }
    case Tag.lockPlace:
      return { type: 'lockPlace', revision, held: reader.boolean() };
    case Tag.locks: {
      const time = reader.varint();
      const more = reader.boolean();
      return { type: 'locks', revision, time, locks: readLocks(reader), more };
    }
    case Tag.sessions: {
      const more = reader.boolean();
      return { type: 'sessions', revision, sessions: readSessions(reader), more };
    }
    case Tag.session: {
      const more = reader.boolean();
      const session = readSession(reader);
      const lease = readLease(reader);
      const names: ByteString[] = [];
      for (let left = readCount(reader, 1); left > 0; left--) names.push(reader.byteString());
      return { type: 'session', revision, session, lease, names, more };
    }
    case Tag.count:
      return { type: 'count', revision, count: reader.varint(), next: readOptional(reader) };
    case Tag.tree:
      return readTreeResponse(reader, revision);
    case Tag.rights:
      return readRightsResponse(reader, revision);
    case Tag.machine:
      return readMachineReply(reader, revision);
    case Tag.stats:
      return { type: 'stats', stats: readStats(reader, revision) };
    case Tag.limits:
      return { type: 'limits', revision, limits: readShownLimits(reader) };
    default:
      return readPastResponse(reader, tag, revision) ?? unknown(tag);
  }
}

function unknown(tag: number): never {
  throw new MalformedBytesError(`unknown query response type ${tag}`);
}

function readStats(reader: ByteReader, revision: Revision): RegistryStats {
  const compactRevision = reader.varint() as Revision;
  const keys = reader.varint();
  const sessions = reader.varint();
  return { revision, compactRevision, keys, sessions, time: reader.varint() };
}
