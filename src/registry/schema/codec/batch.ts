/**
 * Batches: commands that a client sends together, as one request, one log entry and one response.
 * Each command has its own header, so it is checked, retried and given a result like a single one.
 */
import {
  KIB,
  levelFor,
  MalformedBytesError,
  type ByteReader,
  type ByteWriter,
} from '../../../base/index.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';
import { FIRST_VERSION, openReader, readCount, writeVersion } from './format.ts';

type BatchCommand = Extract<RegistryCommand, { type: 'joined' }>;

/** Commands above this length are not batched, and nodes reject a batch that has one. */
export const MAX_PART_BYTES: number = 4 * KIB;
/** Nodes reject longer batches. Clients put at most 60 KiB of commands into one. */
export const MAX_BATCH_BYTES: number = 128 * KIB;
/** The shortest encoded part: an omitted result, which is only its length byte. */
const MIN_PART_BYTES = 1;
/**
 * The type tag of a batch's response. A batch that is rejected as a whole gets a plain error
 * instead.
 */
const RESULTS = 31;

export const batchForm: CommandForm<BatchCommand> = {
  number: 43,
  level: levelFor('batches'),
  bufferHint: ({ commands }) => lengthOf(commands),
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

export function countParts(reader: ByteReader): number {
  return readCount(reader, MIN_PART_BYTES);
}

export function readParts(reader: ByteReader): readonly Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let left = countParts(reader); left > 0; left--) parts.push(reader.bytes());
  return parts;
}

/** Writes the result of each command in a batch. */
export function writeResults(writer: ByteWriter, results: readonly Uint8Array[]): void {
  writeVersion(writer);
  writeParts(writer.u8(RESULTS), results);
}

/** The results in a response: one for each command of a batch, or else the response itself. */
export function resultsIn(payload: Uint8Array): readonly Uint8Array[] {
  const reader = openReader(payload, 'result', FIRST_VERSION);
  if (reader.u8() !== RESULTS) return [payload];
  const results = readParts(reader);
  reader.end();
  return results;
}

/**
 * Returns the results of a batch of `count` commands, for `decodeResult`. If the whole batch was
 * rejected, each command gets that error. A result that did not fit is empty, and is returned when
 * its command is retried. Throws `MalformedBytesError`.
 */
export function splitResults(payload: Uint8Array, count: number): readonly Uint8Array[] {
  const results = resultsIn(payload);
  if (results[0] === payload) return Array.from({ length: count }, () => payload);
  if (results.length === count) return results;
  throw new MalformedBytesError(`${results.length} results for ${count} commands`);
}
