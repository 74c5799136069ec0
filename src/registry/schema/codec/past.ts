import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { Revision, SessionId } from '../basics.ts';
import type { ClockStep } from '../clock-steps.ts';
import type {
  ChangeType,
  PastResponse,
  PastChange,
  PastQuery,
  PastRevision,
  RevisionTime,
  SessionOwner,
} from '../past-types.ts';
import type { QueueEntryRef } from '../types.ts';
import { causeNumber, causeOf } from './events.ts';
import { readCount, readNumbers, readOptional, writeNumbers, writeOptional } from './format.ts';
import { readLocks, writeLocks } from './lock.ts';
import { readHolder, readRecordBody, writeHolder, writeRecordBody } from './record.ts';
import { readPastSessions, writePastSessions } from './session.ts';

/** These numbers are sent from client to server: add new ones, never change one. */
export const PastQueryTag: { readonly [Type in PastQuery['type']]: number } = {
  pastLocks: 30,
  pastQueue: 31,
  pastSessions: 32,
  timeline: 33,
  changes: 34,
  authors: 35,
  owners: 37,
  grants: 38,
};

/** These numbers are sent from server to client: add new ones, never change one. */
export const PastResponseTag: { readonly [Type in PastResponse['type']]: number } = {
  pastLocks: 30,
  pastSessions: 32,
  timeline: 33,
  changes: 34,
  authors: 35,
  owners: 37,
  grants: 38,
};

/** A type's number is its index here: add new ones at the end. */
const CHANGES: readonly ChangeType[] = [
  'put',
  'delete',
  'locked',
  'waits',
  'unlocked',
  'left',
  'delayed',
];
/** The smallest sizes of an encoded change, revision and `ClockStep`. */
const MIN_CHANGE_BYTES = 7;
const MIN_REVISION_BYTES = 6;
const MIN_STEP_BYTES = 2;

/** Writes a query about past revisions, after its type tag. */
export function writePastQuery(writer: ByteWriter, query: PastQuery): void {
  switch (query.type) {
    case 'pastLocks':
      writeOptional(writer.byteString(query.start), query.end);
      writer.varint(query.revision).varint(query.limit);
      return;
    case 'pastQueue':
      writer.byteString(query.name).varint(query.revision);
      writer.varint(query.after).varint(query.limit);
      return;
    case 'pastSessions':
      writer.varint(query.revision).varint(query.after).varint(query.limit);
      return;
    case 'timeline':
      writer.boolean(query.time !== undefined);
      if (query.time !== undefined) writer.varint(query.time);
      return;
    case 'changes':
      writeOptional(writer.byteString(query.start), query.end);
      writer.varint(query.before).varint(query.after).varint(query.limit);
      return;
    case 'authors':
      writeNumbers(writer, query.revisions);
      return;
    case 'grants':
      writer.varint(query.holders.length);
      for (const holder of query.holders) writeHolder(writer.byteString(holder.name), holder);
      return;
    case 'owners':
      writeNumbers(writer, query.sessions);
      writeNumbers(writer, query.revisions);
  }
}

/** Reads a query about past revisions; undefined if `tag` is of another type. */
export function readPastQuery(reader: ByteReader, tag: number): PastQuery | undefined {
  switch (tag) {
    case PastQueryTag.pastLocks: {
      const start = reader.byteString();
      const end = readOptional(reader);
      const revision = reader.varint() as Revision;
      return { type: 'pastLocks', start, end, revision, limit: reader.varint() };
    }
    case PastQueryTag.pastQueue: {
      const name = reader.byteString();
      const revision = reader.varint() as Revision;
      const after = reader.varint();
      return { type: 'pastQueue', name, revision, after, limit: reader.varint() };
    }
    case PastQueryTag.pastSessions: {
      const revision = reader.varint() as Revision;
      const after = reader.varint();
      return { type: 'pastSessions', revision, after, limit: reader.varint() };
    }
    case PastQueryTag.timeline:
      return { type: 'timeline', time: reader.boolean() ? reader.varint() : undefined };
    case PastQueryTag.changes: {
      const start = reader.byteString();
      const end = readOptional(reader);
      const before = reader.varint() as Revision;
      const after = reader.varint() as Revision;
      return { type: 'changes', start, end, before, after, limit: reader.varint() };
    }
    case PastQueryTag.authors:
      return { type: 'authors', revisions: readNumbers(reader) as Revision[] };
    case PastQueryTag.grants: {
      const length = readCount(reader, 3);
      const read = (): QueueEntryRef => ({ name: reader.byteString(), ...readHolder(reader) });
      return { type: 'grants', holders: Array.from({ length }, read) };
    }
    case PastQueryTag.owners:
      return {
        type: 'owners',
        sessions: readNumbers(reader) as SessionId[],
        revisions: readNumbers(reader) as Revision[],
      };
    default:
      return undefined;
  }
}

/** Writes a response about past revisions, after its type tag. */
export function writePastResponse(writer: ByteWriter, response: PastResponse): void {
  writer.varint(response.revision);
  switch (response.type) {
    case 'pastLocks':
      writeOptional(writer.varint(response.time), response.next);
      writeLocks(writer, response.locks);
      return;
    case 'pastSessions':
      writePastSessions(writer.boolean(response.more), response.sessions);
      return;
    case 'timeline':
      writer.varint(response.knownAfter);
      writeSteps(writer, response.clock);
      writer.varint(response.now).varint(response.found);
      writer.varint(response.oldest.revision).varint(response.oldest.time);
      writer.varint(response.newest.revision).varint(response.newest.time);
      return;
    case 'changes':
      writer.varint(response.knownAfter);
      writeSteps(writer, response.clock);
      writer.varint(response.next).varint(response.revisions.length);
      for (const revision of response.revisions) writeRevision(writer, revision);
      writePastSessions(writer, response.sessions);
      return;
    case 'authors':
      writeNumbers(writer, response.authors);
      writePastSessions(writer, response.sessions);
      return;
    case 'grants':
      writeSteps(writer, response.clock);
      writeNumbers(
        writer,
        response.times.map((time) => (time ?? -1) + 1),
      );
      return;
    case 'owners':
      writer.varint(response.owners.length);
      for (const { id, name } of response.owners) writer.varint(id).byteString(name);
  }
}

/** Reads a response about past revisions; undefined if `tag` is of another type. */
export function readPastResponse(
  reader: ByteReader,
  tag: number,
  revision: Revision,
): PastResponse | undefined {
  switch (tag) {
    case PastResponseTag.pastLocks: {
      const time = reader.varint();
      const next = readOptional(reader);
      return { type: 'pastLocks', revision, time, next, locks: readLocks(reader) };
    }
    case PastResponseTag.pastSessions: {
      const more = reader.boolean();
      return { type: 'pastSessions', revision, more, sessions: readPastSessions(reader) };
    }
    case PastResponseTag.timeline: {
      const knownAfter = reader.varint() as Revision;
      const clock = readSteps(reader);
      const now = reader.varint();
      const found = reader.varint() as Revision;
      const oldest = readRevisionTime(reader);
      const newest = readRevisionTime(reader);
      return { type: 'timeline', revision, knownAfter, clock, now, found, oldest, newest };
    }
    case PastResponseTag.changes: {
      const knownAfter = reader.varint() as Revision;
      const clock = readSteps(reader);
      const next = reader.varint() as Revision;
      const revisions: PastRevision[] = [];
      for (let left = readCount(reader, MIN_REVISION_BYTES); left > 0; left--) {
        revisions.push(readRevision(reader));
      }
      const sessions = readPastSessions(reader);
      return { type: 'changes', revision, knownAfter, clock, next, revisions, sessions };
    }
    case PastResponseTag.authors: {
      const authors = readNumbers(reader) as SessionId[];
      return { type: 'authors', revision, authors, sessions: readPastSessions(reader) };
    }
    case PastResponseTag.grants: {
      const clock = readSteps(reader);
      const times = readNumbers(reader).map((one) => (one === 0 ? undefined : one - 1));
      return { type: 'grants', revision, clock, times };
    }
    case PastResponseTag.owners: {
      const owners: SessionOwner[] = [];
      for (let left = readCount(reader, 2); left > 0; left--) {
        owners.push({ id: reader.varint(), name: reader.byteString() });
      }
      return { type: 'owners', revision, owners };
    }
    default:
      return undefined;
  }
}

function readRevisionTime(reader: ByteReader): RevisionTime {
  const revision = reader.varint() as Revision;
  return { revision, time: reader.varint() };
}

function writeSteps(writer: ByteWriter, steps: readonly ClockStep[]): void {
  writer.varint(steps.length);
  for (const { until, origin } of steps) writer.varint(until).varint(origin);
}

function readSteps(reader: ByteReader): ClockStep[] {
  const steps: ClockStep[] = [];
  for (let left = readCount(reader, MIN_STEP_BYTES); left > 0; left--) {
    const until = reader.varint();
    steps.push({ until, origin: reader.varint() });
  }
  return steps;
}

function writeRevision(writer: ByteWriter, revision: PastRevision): void {
  writer.varint(revision.revision).varint(revision.time).varint(revision.session);
  writer.byteString(revision.node).varint(revision.omitted).varint(revision.changes.length);
  for (const change of revision.changes) writeChange(writer, change);
}

function readRevision(reader: ByteReader): PastRevision {
  const revision = reader.varint() as Revision;
  const time = reader.varint();
  const session = reader.varint() as SessionId;
  const node = reader.byteString();
  const omitted = reader.varint();
  const changes: PastChange[] = [];
  for (let left = readCount(reader, MIN_CHANGE_BYTES); left > 0; left--) {
    changes.push(readChange(reader));
  }
  return { revision, time, session, node, omitted, changes };
}

function writeChange(writer: ByteWriter, change: PastChange): void {
  const { record } = change;
  writer.u8(CHANGES.indexOf(change.type)).u8(causeNumber(change.cause)).byteString(change.key);
  writer.varint(change.session).varint(change.token).byteString(change.reason);
  writer.boolean(record !== undefined);
  if (record !== undefined) writeRecordBody(writer, record);
}

function readChange(reader: ByteReader): PastChange {
  const number = reader.u8();
  const type = CHANGES[number];
  if (type === undefined) throw new MalformedBytesError(`unknown change type ${number}`);
  const cause = causeOf(reader.u8());
  const key = reader.byteString();
  const session = reader.varint() as SessionId;
  const token = reader.varint();
  const reason = reader.byteString();
  const record = reader.boolean() ? readRecordBody(reader, key) : undefined;
  return { type, cause, key, session, token, reason, record };
}
