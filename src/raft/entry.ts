/** Constructors and helpers for log entries and indexes. */
import type { Entry, EntryType, LogIndex, Term } from './types.ts';

/**
 * Creates a log entry. New and decoded entries are all created here, so that they share one hidden
 * class in V8.
 */
export function makeEntry(
  index: LogIndex,
  term: Term,
  time: number,
  type: EntryType,
  data: Uint8Array,
): Entry {
  return {
    index: asInteger(index),
    term: asInteger(term),
    time,
    type,
    data,
    recorded: undefined,
  };
}

/**
 * Returns the same number in V8's small-integer representation. Decoded numbers, and results
 * computed from them, may be stored as doubles. A single entry with such an index would change the
 * hidden class of all entries, and V8 would migrate each of a million entries when it is read.
 */
function asInteger<N extends number>(value: N): N {
  const integer = value | 0;
  return integer === value ? (integer as N) : value;
}

/** Casts the result of index arithmetic to `LogIndex`. */
export function logIndex(value: number): LogIndex {
  return value as LogIndex;
}

export const NO_INDEX: LogIndex = logIndex(0);
export const NO_TERM: Term = 0 as Term;
export const NO_BYTES: Uint8Array = new Uint8Array(0);

/** Consecutive entries and the size of their data. */
export interface EntryBatch {
  readonly entries: readonly Entry[];
  readonly bytes: number;
}

export function batchOf(entries: readonly Entry[]): EntryBatch {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return { entries, bytes };
}
