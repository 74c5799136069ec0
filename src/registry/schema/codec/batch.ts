/**
 * Commands that a client sends together: one request, one entry of the log and one answer for all
 * of them. Each has its own header, so it is checked, repeated and answered like one sent alone.
 */
import { KIB, MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';
import { FIRST_VERSION, openReader, readCount, writeVersion } from './format.ts';

type BatchCommand = Extract<RegistryCommand, { type: 'joined' }>;

/** The level from which on the log may hold joined commands. */
export const BATCHING_LEVEL = 3;
/** Commands above this length are not batched, and nodes reject a batch that has one. */
export const MAX_PART_BYTES: number = 4 * KIB;
/** Nodes reject longer batches. Clients put at most 60 KiB of commands into one. */
export const MAX_BATCH_BYTES: number = 128 * KIB;
/** The length of a result that was left out. */
const MIN_PART_BYTES = 1;
/** The tag of an answer to joined commands. A refusal of all of them has that of an error. */
const RESULTS = 31;

export const batchForm: CommandForm<BatchCommand> = {
  number: 43,
  level: BATCHING_LEVEL,
  bytesOf: ({ commands }) => lengthOf(commands),
  write: (writer, { commands }) => writeParts(writer, commands),
  read: (reader) => ({ type: 'joined', commands: readParts(reader) }),
};

function lengthOf(parts: readonly Uint8Array[]): number {
  let length = 8;
  for (const part of parts) length += 8 + part.length;
  return length;
}

function writeParts(writer: ByteWriter, parts: readonly Uint8Array[]): void {
  writer.varint(parts.length);
  for (const part of parts) writer.bytes(part);
}

export function readParts(reader: ByteReader): readonly Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let left = readCount(reader, MIN_PART_BYTES); left > 0; left--) parts.push(reader.bytes());
  return parts;
}

/** Writes the result of each of the joined commands. */
export function writeResults(writer: ByteWriter, results: readonly Uint8Array[]): void {
  writeVersion(writer);
  writeParts(writer.u8(RESULTS), results);
}

/** The results in an answer: one for each of joined commands, or else the answer itself. */
export function resultsIn(payload: Uint8Array): readonly Uint8Array[] {
  const reader = openReader(payload, 'result', FIRST_VERSION);
  if (reader.u8() !== RESULTS) return [payload];
  const results = readParts(reader);
  reader.end();
  return results;
}

/**
 * Returns the results of `count` joined commands, for `decodeResult`. If they were refused
 * together, each has that refusal. A result is empty if there was no room for it: it comes when its
 * command is sent again. Throws `MalformedBytesError`.
 */
export function splitResults(payload: Uint8Array, count: number): readonly Uint8Array[] {
  const results = resultsIn(payload);
  if (results[0] === payload) return Array.from({ length: count }, () => payload);
  if (results.length === count) return results;
  throw new MalformedBytesError(`${results.length} results for ${count} commands`);
}
