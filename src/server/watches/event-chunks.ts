/**
 * Splits revisions into messages of limited size. Each message is encoded once, however many
 * watches receive it.
 */
import {
  encodeEventsInSteps,
  valueBytes,
  type KeyRecord,
  type RevisionEvents,
} from '../../registry/index.ts';

/** Whole revisions that are sent in one message. */
export interface EventChunk {
  readonly revisions: readonly RevisionEvents[];
  /** The last revision in the chunk. */
  readonly through: number;
  /** Whether events include the previous records. */
  readonly withPrevious: boolean;
  /** The approximate length when encoded. */
  readonly bytes: number;
  /**
   * The encoded events, shared by all watches. Undefined before encoding, or if they are too large.
   */
  payload: Uint8Array | undefined;
  /** The generator of an encoding in progress. `isEncoded` is set when it has finished. */
  encoding: Iterator<undefined, Uint8Array | undefined, undefined> | undefined;
  isEncoded: boolean;
}

/** The approximate size of an event beside keys and values. */
const EVENT_OVERHEAD_BYTES = 64;

/**
 * Splits revisions into chunks. A chunk ends with the revision that brings it to the target size,
 * so a revision is never split.
 */
export function splitChunks(
  revisions: readonly RevisionEvents[],
  withPrevious: boolean,
  chunkBytes: number,
): EventChunk[] {
  const chunks: EventChunk[] = [];
  let from = 0;
  let bytes = 0;
  revisions.forEach((revision, i) => {
    bytes += revisionBytes(revision, withPrevious);
    if (bytes < chunkBytes && i < revisions.length - 1) return;
    chunks.push(chunkOf(revisions.slice(from, i + 1), withPrevious, bytes));
    from = i + 1;
    bytes = 0;
  });
  return chunks;
}

/**
 * Creates a chunk that is not encoded yet.
 * @param bytes the sum of `revisionBytes` over the revisions
 */
export function chunkOf(
  revisions: readonly RevisionEvents[],
  withPrevious: boolean,
  bytes: number,
): EventChunk {
  const through = revisions.at(-1)!.revision;
  const unencoded = { payload: undefined, encoding: undefined, isEncoded: false };
  return { revisions, through, withPrevious, bytes, ...unencoded };
}

/**
 * Encodes the chunk, which takes one call unless it has very many events. Returns false while there
 * is more to encode. A chunk that exceeds `maxBytes` even without the previous records gets no
 * payload. Only a single revision with very many changes can be that large, such as the end of a
 * session.
 */
export function encodeChunk(chunk: EventChunk, maxBytes: number): boolean {
  if (chunk.isEncoded) return true;
  chunk.encoding ??= encodingOf(chunk, maxBytes);
  const step = chunk.encoding.next();
  if (step.done !== true) return false;
  chunk.payload = step.value;
  chunk.encoding = undefined;
  chunk.isEncoded = true;
  return true;
}

function* encodingOf(
  { revisions, withPrevious }: EventChunk,
  maxBytes: number,
): Generator<undefined, Uint8Array | undefined, undefined> {
  let payload = yield* encodeEventsInSteps(revisions, withPrevious);
  if (payload.length > maxBytes && withPrevious) {
    payload = yield* encodeEventsInSteps(revisions, false);
  }
  return payload.length > maxBytes ? undefined : payload;
}

export function revisionBytes(revision: RevisionEvents, withPrevious: boolean): number {
  let bytes = 0;
  for (const { record, previous } of revision.events) {
    bytes += EVENT_OVERHEAD_BYTES + recordBytes(record);
    if (withPrevious && previous !== undefined) bytes += recordBytes(previous);
  }
  return bytes;
}

function recordBytes(record: KeyRecord): number {
  return record.key.length + valueBytes(record);
}
