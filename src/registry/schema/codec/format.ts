import {
  ByteReader,
  FIRST_LEVEL,
  MalformedBytesError,
  NewerFormatError,
  type ByteWriter,
} from '../../../base/index.ts';
import type { ByteString } from '../basics.ts';
import { TooManyItemsError } from './item-limit.ts';

/**
 * The first byte of every encoded result, query, response and batch of events, and of commands of
 * level 1. Commands of later levels have a higher one: see `versionOfLevel`.
 */
export const FIRST_VERSION = 5;

/**
 * Returns the version byte of the commands that a level introduces; each level adds 1. A release
 * that does not know the level stops at such a command, instead of rejecting it as malformed and
 * diverging.
 */
export function versionOfLevel(level: number): number {
  return FIRST_VERSION + level - FIRST_LEVEL;
}

export function writeVersion(writer: ByteWriter, version: number = FIRST_VERSION): void {
  writer.u8(version);
}

/**
 * Returns a reader positioned after the version byte at `start`. Throws `NewerFormatError` for a
 * version above `newest`, and `MalformedBytesError` for one that no release wrote.
 */
export function openReader(
  bytes: Uint8Array,
  what: string,
  newest: number = FIRST_VERSION,
  start = 0,
): ByteReader {
  const reader = new ByteReader(bytes, start);
  const version = reader.u8();
  if (version > newest) throw new NewerFormatError(`${what} of format version`, version, newest);
  if (version < FIRST_VERSION) {
    throw new MalformedBytesError(`${what} of format version ${version}, not ${FIRST_VERSION}`);
  }
  return reader;
}

/** Writes a byte string that may be missing. */
export function writeOptional(writer: ByteWriter, text: ByteString | undefined): void {
  writer.boolean(text !== undefined);
  if (text !== undefined) writer.byteString(text);
}

export function readOptional(reader: ByteReader): ByteString | undefined {
  return reader.boolean() ? reader.byteString() : undefined;
}

/**
 * Reads the length of a list. `minBytes` is the smallest size of an item. A length that cannot fit
 * into the remaining bytes, or exceeds `itemsLeft`, is rejected before anything is allocated.
 */
export function readCount(reader: ByteReader, minBytes: number): number {
  const count = reader.varint();
  if (count * minBytes > reader.remaining) {
    throw new MalformedBytesError(`${count} items cannot fit in ${reader.remaining} bytes`);
  }
  reader.itemsLeft -= count;
  if (reader.itemsLeft < 0) throw new TooManyItemsError();
  return count;
}

export function writeNumbers(writer: ByteWriter, numbers: readonly number[]): void {
  writer.varint(numbers.length);
  for (const number of numbers) writer.varint(number);
}

export function readNumbers(reader: ByteReader): number[] {
  const numbers: number[] = [];
  for (let left = readCount(reader, 1); left > 0; left--) numbers.push(reader.varint());
  return numbers;
}
