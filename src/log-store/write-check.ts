/** Checks whether a batch fits the log. */
import { invalid } from '../base/index.ts';
import type { LogChange } from './backend.ts';
import type { WriteBatch } from './contract.ts';
import type { Entry } from '../raft/index.ts';

const NO_ENTRIES: readonly Entry[] = [];

/** The bounds of a log. In an empty log, `last` is one less than `first`. */
export interface LogPosition {
  readonly first: number;
  readonly last: number;
  /** Index of the current snapshot, after which an empty log continues; 0 without one. */
  readonly snapshotIndex: number;
}

/** The position of an empty log. */
export function emptyLog(snapshotIndex: number): LogPosition {
  return { first: snapshotIndex + 1, last: snapshotIndex, snapshotIndex };
}

function afterTruncation(log: LogPosition, from: number): LogPosition {
  return from <= log.first ? emptyLog(log.snapshotIndex) : { ...log, last: from - 1 };
}

function afterAppend({ first, last, snapshotIndex }: LogPosition, count: number): LogPosition {
  // Avoid an object spread here: it is slow, and this code runs in every write.
  return { first, last: last + count, snapshotIndex };
}

function afterCompaction(log: LogPosition, through: number): LogPosition {
  return through >= log.last ? emptyLog(log.snapshotIndex) : { ...log, first: through + 1 };
}

/** A checked batch, and the position of the log after it. */
export interface CheckedWrite {
  readonly change: LogChange;
  readonly log: LogPosition;
}

function checkIndex(name: string, index: number): void {
  if (!Number.isSafeInteger(index))
    throw invalid(`${name} ${index} is not a valid log index: give a whole number`);
}

function checkEntries(log: LogPosition, entries: readonly Entry[]): void {
  let expected = log.last + 1;
  for (const entry of entries) {
    if (entry.index !== expected) {
      throw invalid(
        `cannot append to the log: got entry ${entry.index}, expected ${expected}: ` +
          'log indexes must be consecutive',
      );
    }
    expected++;
  }
}

/**
 * Validates a batch against `log`, and drops the parts that have no effect. Returns the remaining
 * change and the log's new bounds, or undefined if nothing remains. Throws `invalid-argument` if
 * the batch would leave a gap, or compact beyond the snapshot.
 */
export function checkWrite(log: LogPosition, batch: WriteBatch): CheckedWrite | undefined {
  const entries = batch.entries ?? NO_ENTRIES;
  let after = log;
  let truncateFrom: number | undefined;
  if (batch.truncateFrom !== undefined) {
    checkIndex('truncateFrom', batch.truncateFrom);
    if (batch.truncateFrom <= after.last && after.first <= after.last) {
      truncateFrom = Math.max(batch.truncateFrom, after.first);
      after = afterTruncation(after, truncateFrom);
    }
  }
  if (entries.length > 0) {
    checkEntries(after, entries);
    after = afterAppend(after, entries.length);
  }
  let compactThrough: number | undefined;
  if (batch.compactThrough !== undefined) {
    checkIndex('compactThrough', batch.compactThrough);
    if (batch.compactThrough > log.snapshotIndex) {
      throw invalid(
        `cannot compact the log through ${batch.compactThrough}: snapshots cover it only ` +
          `through ${log.snapshotIndex}. Save a newer snapshot first`,
      );
    }
    if (batch.compactThrough >= after.first && after.first <= after.last) {
      compactThrough = Math.min(batch.compactThrough, after.last);
      after = afterCompaction(after, compactThrough);
    }
  }
  const { metadata } = batch;
  if (
    metadata === undefined &&
    truncateFrom === undefined &&
    entries.length === 0 &&
    compactThrough === undefined
  ) {
    return undefined;
  }
  return { change: { metadata, truncateFrom, entries, compactThrough }, log: after };
}

/**
 * Converts a range into the write that deletes it. Throws `invalid-argument` for a range in the
 * middle of the log, which would leave a gap.
 */
export function checkDeleteRange(log: LogPosition, from: number, through: number): WriteBatch {
  checkIndex('from', from);
  checkIndex('through', through);
  if (through < from)
    throw invalid(`deleteRange: range ${from} to ${through} ends before it begins`);
  const compacts = from <= log.first && through <= log.snapshotIndex;
  if (compacts) return { compactThrough: through as NonNullable<WriteBatch['compactThrough']> };
  if (through >= log.last) return { truncateFrom: from as NonNullable<WriteBatch['truncateFrom']> };
  throw invalid(
    `deleteRange: range ${from} to ${through} of log ${log.first} to ${log.last} is neither ` +
      `a suffix nor a prefix that the snapshot at ${log.snapshotIndex} covers`,
  );
}
