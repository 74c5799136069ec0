import { ByteWriter, finish, MalformedBytesError, type ByteReader } from '../../../base/index.ts';
import type { KeyEvent, RevisionEvents } from '../types.ts';
import type { Revision } from '../basics.ts';
import { openReader, readCount, writeVersion } from './format.ts';
import { readRecordBody, writeRecordBody } from './record.ts';

/** A cause's number is its index here: add new ones at the end. */
const CAUSES: readonly KeyEvent['cause'][] = ['request', 'expired', 'sessionEnded', 'broken'];

export function causeNumber(cause: KeyEvent['cause']): number {
  return CAUSES.indexOf(cause);
}

/** Throws `MalformedBytesError` when no cause has the number. */
export function causeOf(number: number): KeyEvent['cause'] {
  const cause = CAUSES[number];
  if (cause === undefined) throw new MalformedBytesError(`unknown event cause ${number}`);
  return cause;
}

const IS_DELETE = 1;
const HAS_PREVIOUS = 2;
const CAUSE_SHIFT = 2;

const EVENTS_PER_STEP = 1024;

/** Encodes whole revisions for a watch, with or without the previous version of each key. */
export function encodeEvents(
  revisions: readonly RevisionEvents[],
  withPrevious = true,
): Uint8Array {
  return finish(encodeEventsInSteps(revisions, withPrevious));
}

/** Like `encodeEvents`, but in steps, since a revision may have very many events. */
export function* encodeEventsInSteps(
  revisions: readonly RevisionEvents[],
  withPrevious: boolean,
): Generator<undefined, Uint8Array, undefined> {
  const writer = new ByteWriter();
  writeVersion(writer);
  writer.varint(revisions.length);
  for (const { revision, events } of revisions) {
    writer.varint(revision).varint(events.length);
    let left = EVENTS_PER_STEP;
    for (const event of events) {
      writeEvent(writer, event, withPrevious);
      if (--left > 0) continue;
      left = EVENTS_PER_STEP;
      yield;
    }
  }
  return writer.finish();
}

function writeEvent(writer: ByteWriter, event: KeyEvent, withPrevious: boolean): void {
  const { record } = event;
  const previous = withPrevious ? event.previous : undefined;
  const kind =
    (event.type === 'delete' ? IS_DELETE : 0) | (previous === undefined ? 0 : HAS_PREVIOUS);
  writer.u8(kind | (causeNumber(event.cause) << CAUSE_SHIFT)).byteString(record.key);
  writeRecordBody(writer, record);
  if (previous !== undefined) writeRecordBody(writer, previous);
}

/**
 * Decodes watch events. Values are views of `bytes`. Throws `MalformedBytesError` for bytes that
 * `encodeEvents` cannot have made.
 */
export function decodeEvents(bytes: Uint8Array): RevisionEvents[] {
  return [...decodeEventsInParts(bytes, Infinity)];
}

/**
 * Like `decodeEvents`, but yields one revision at a time. A revision with more than `max` events
 * is yielded in parts.
 */
export function* decodeEventsInParts(
  bytes: Uint8Array,
  max: number,
): Generator<RevisionEvents, void> {
  const reader = openReader(bytes, 'events');
  for (let left = readCount(reader, 2); left > 0; left--) {
    const revision = reader.varint() as Revision;
    let more = readCount(reader, 9);
    do {
      const events: KeyEvent[] = [];
      for (; more > 0 && events.length < max; more--) events.push(readEvent(reader));
      yield { revision, events };
    } while (more > 0);
  }
  reader.end();
}

function readEvent(reader: ByteReader): KeyEvent {
  const flags = reader.u8();
  const cause = causeOf(flags >>> CAUSE_SHIFT);
  const key = reader.byteString();
  const record = readRecordBody(reader, key);
  const previous = (flags & HAS_PREVIOUS) === 0 ? undefined : readRecordBody(reader, key);
  return { type: (flags & IS_DELETE) === 0 ? 'put' : 'delete', record, previous, cause };
}
