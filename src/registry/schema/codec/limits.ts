import {
  FIRST_LEVEL,
  MalformedBytesError,
  NewerFormatError,
  type ByteReader,
  type ByteWriter,
} from '../../../base/index.ts';
import {
  CLUSTER_LIMIT_TABLE,
  INITIAL_LIMITS,
  isUnused,
  LIMIT_NAMES,
  type RegistryLimits,
} from '../cluster-limits.ts';
import { readCount } from './format.ts';

/**
 * Writes the number of limits, then each value. All are whole numbers, as `resolveLimits` checks.
 * Trailing limits that older releases do not know are omitted while they have their initial values.
 */
export function writeLimits(writer: ByteWriter, limits: RegistryLimits): void {
  let count = LIMIT_NAMES.length;
  while (isUnused(LIMIT_NAMES[count - 1]!, limits)) count--;
  writer.varint(count);
  for (const name of LIMIT_NAMES.slice(0, count)) writer.varint(limits[name]);
}

/**
 * Returns the lowest cluster level whose log may hold these limits, as `writeLimits` encodes them.
 */
export function levelOfLimits(limits: RegistryLimits): number {
  return levelOf(LIMIT_NAMES.filter((name) => !isUnused(name, limits)));
}

/** Like `levelOfLimits`, for `writeSomeLimits`. */
export function levelOfSomeLimits(limits: Partial<RegistryLimits>): number {
  return levelOf(LIMIT_NAMES.filter((name) => limits[name] !== undefined));
}

function levelOf(names: readonly (keyof RegistryLimits)[]): number {
  return Math.max(FIRST_LEVEL, ...names.map((name) => CLUSTER_LIMIT_TABLE[name].level));
}

/**
 * Reads the limits of a command or a snapshot; `limitsFault` checks them. Throws `NewerFormatError`
 * when there is a limit that only a later release can enforce.
 */
export function readLimits(reader: ByteReader): RegistryLimits {
  const count = reader.varint();
  if (count > LIMIT_NAMES.length)
    throw new NewerFormatError('number of limits', count, LIMIT_NAMES.length);
  return readNamed(reader, count);
}

/** Reads the limits in a response, and skips those that only a later release knows. */
export function readShownLimits(reader: ByteReader): RegistryLimits {
  const count = readCount(reader, 1);
  const limits = readNamed(reader, count);
  for (let at = LIMIT_NAMES.length; at < count; at++) reader.varint();
  return limits;
}

/**
 * Reads the first `count` limits. The rest, which an older release did not write, get initial
 * values.
 */
function readNamed(reader: ByteReader, count: number): RegistryLimits {
  const limits: Record<keyof RegistryLimits, number> = { ...INITIAL_LIMITS };
  for (const name of LIMIT_NAMES.slice(0, count)) limits[name] = reader.varint();
  return limits;
}

/** Writes the number of limits, then the index in `LIMIT_NAMES` and the value of each. */
export function writeSomeLimits(writer: ByteWriter, limits: Partial<RegistryLimits>): void {
  const named = LIMIT_NAMES.filter((name) => limits[name] !== undefined);
  writer.varint(named.length);
  for (const name of named) writer.varint(LIMIT_NAMES.indexOf(name)).varint(limits[name]!);
}

export function readSomeLimits(reader: ByteReader): Partial<RegistryLimits> {
  const limits: Partial<Record<keyof RegistryLimits, number>> = {};
  for (let left = readCount(reader, 2); left > 0; left--) {
    const position = reader.varint();
    const name = LIMIT_NAMES[position];
    if (name === undefined) throw new MalformedBytesError(`no limit has the number ${position}`);
    limits[name] = reader.varint();
  }
  return limits;
}
