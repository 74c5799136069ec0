import {
  ByteWriter,
  MalformedBytesError,
  unreachable,
  type ByteReader,
} from '../../../base/index.ts';
import type { RegistryAnswer } from '../query-types.ts';
import type { KeyView, RegistryStats } from '../types.ts';
import type { ByteString, Revision } from '../basics.ts';
import { readLease, writeLease } from '../lease-id.ts';
import { readRefusal, writeRefusal } from './error.ts';
import { openReader, readCount, readOptional, writeOptional, writeVersion } from './format.ts';
import { readShownLimits, writeLimits } from './limits.ts';
import { readLocks, readQueue, writeLocks, writeQueue } from './lock.ts';
import { MachineQueryTag, readMachineReply, writeMachineReply } from './machine.ts';
import { PastAnswerTag, readPastAnswer, writePastAnswer } from './past.ts';
import { readView, writeView } from './record.ts';
import { readRightsAnswer, RightsQueryTag, writeRightsAnswer } from './rights.ts';
import { readSession, readSessions, writeSession } from './session.ts';
import { readTreeAnswer, TreeAnswerTag, writeTreeAnswer } from './tree.ts';

/** These numbers go between server and client: add new ones, never change one. */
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
  ...PastAnswerTag,
  ...TreeAnswerTag,
  ...RightsQueryTag,
  ...MachineQueryTag,
} as const satisfies Record<RegistryAnswer['type'], number>;

/** Encodes what `query` returns. */
export function encodeAnswer(answer: RegistryAnswer): Uint8Array {
  const writer = new ByteWriter();
  writeAnswer(writer, answer);
  return writer.finish();
}

export function writeAnswer(writer: ByteWriter, answer: RegistryAnswer): void {
  writeVersion(writer);
  writer.u8(Tag[answer.type]);
  switch (answer.type) {
    case 'error':
      writeRefusal(writer, answer);
      return;
    case 'get':
      writer.varint(answer.revision).varint(answer.time);
      writeView(writer, answer.view);
      return;
    case 'range':
      writer.varint(answer.revision).varint(answer.time).boolean(answer.more);
      writer.varint(answer.views.length);
      for (const view of answer.views) writeView(writer, view);
      writeOptional(writer, answer.next);
      return;
    case 'lockQueue':
      writer.varint(answer.revision).varint(answer.time).boolean(answer.more);
      writeQueue(writer, answer.queue);
      return;
    case 'lockPlace':
      writer.varint(answer.revision).boolean(answer.held);
      return;
    case 'locks':
      writer.varint(answer.revision).varint(answer.time).boolean(answer.more);
      writeLocks(writer, answer.locks);
      return;
    case 'sessions':
      writer.varint(answer.revision).boolean(answer.more).varint(answer.sessions.length);
      for (const session of answer.sessions) writeSession(writer, session);
      return;
    case 'session':
      writer.varint(answer.revision).boolean(answer.more);
      writeSession(writer, answer.session);
      writeLease(writer, answer.lease);
      writer.varint(answer.names.length);
      for (const name of answer.names) writer.byteString(name);
      return;
    case 'count':
      writeOptional(writer.varint(answer.revision).varint(answer.count), answer.next);
      return;
    case 'stats':
      writeStats(writer, answer.stats);
      return;
    case 'limits':
      writer.varint(answer.revision);
      writeLimits(writer, answer.limits);
      return;
    case 'machine':
      writeMachineReply(writer, answer);
      return;
    case 'rights':
      writeRightsAnswer(writer, answer);
      return;
    case 'tree':
      writeTreeAnswer(writer, answer);
      return;
    case 'pastLocks':
    case 'pastSessions':
    case 'timeline':
    case 'changes':
    case 'authors':
    case 'owners':
      writePastAnswer(writer, answer);
      return;
    default:
      unreachable(answer);
  }
}

function writeStats(writer: ByteWriter, stats: RegistryStats): void {
  writer.varint(stats.revision).varint(stats.compactRevision);
  writer.varint(stats.keys).varint(stats.sessions).varint(stats.time);
}

/** Throws `MalformedBytesError` for anything `encodeAnswer` cannot have made. Values are views. */
export function decodeAnswer(bytes: Uint8Array): RegistryAnswer {
  const reader = openReader(bytes, 'answer');
  const answer = readBody(reader, reader.u8());
  reader.end();
  return answer;
}

function readBody(reader: ByteReader, tag: number): RegistryAnswer {
  if (tag === Tag.error) return readRefusal(reader);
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
      return readTreeAnswer(reader, revision);
    case Tag.rights:
      return readRightsAnswer(reader, revision);
    case Tag.machine:
      return readMachineReply(reader, revision);
    case Tag.stats:
      return { type: 'stats', stats: readStats(reader, revision) };
    case Tag.limits:
      return { type: 'limits', revision, limits: readShownLimits(reader) };
    default:
      return readPastAnswer(reader, tag, revision) ?? unknown(tag);
  }
}

function unknown(tag: number): never {
  throw new MalformedBytesError(`no answer has the number ${tag}`);
}

function readStats(reader: ByteReader, revision: Revision): RegistryStats {
  const compactRevision = reader.varint() as Revision;
  const keys = reader.varint();
  const sessions = reader.varint();
  return { revision, compactRevision, keys, sessions, time: reader.varint() };
}
