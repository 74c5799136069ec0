/** The errors that all stores have in common. */
import { HoldfastError, invalid, throwIfNewer, messageOf, REPLACE_STORE } from '../base/index.ts';
import type { LogIndex } from '../raft/index.ts';
import type { CorruptionDetails } from './contract.ts';

/** The error for damaged data. `cause` has the details. */
export function corruptDataError(
  record: CorruptionDetails['record'],
  found: string,
  index?: number,
): HoldfastError {
  const details: CorruptionDetails =
    index === undefined ? { record } : { record, index: index as LogIndex };
  const location = index === undefined ? record : `${record} ${index}`;
  return new HoldfastError(
    'corrupt-data',
    `the stored ${location} is damaged (${found}). ${REPLACE_STORE}`,
    { cause: details },
  );
}

/**
 * The error for a native driver that was built for another version of Node.js or another machine,
 * or not built at all; undefined for any other error.
 */
export function driverFailure(driver: string, error: unknown): HoldfastError | undefined {
  const text = messageOf(error);
  const isNotLoaded = Object(error).code === NOT_LOADED;
  if (!isNotLoaded && !NOT_BUILT.test(text)) return undefined;
  const what = `the driver ${driver} does not load in Node.js ${process.version}`;
  // Version 13 of SQLite's driver comes compiled. Do not suggest `npm rebuild`: in npm 12 it builds
  // nothing unless the project allows it.
  const remedy =
    driver === 'better-sqlite3'
      ? `run: npm install ${driver}@13`
      : `run: npm run install --prefix node_modules/${driver}`;
  return new HoldfastError('wrong-driver', `${what}: ${remedy} (${text.split('\n')[0]})`, {
    cause: error,
  });
}

const NOT_LOADED = 'ERR_DLOPEN_FAILED';
/**
 * Matches the messages of a driver that is not built. Anchored at the start of a line, since the
 * messages continue with paths, which may contain any text.
 */
const NOT_BUILT =
  /^Could not locate the bindings file|^No native build was found|^NODE_MODULE_VERSION \d+\./m;

const FULL: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT']);

/** Whether the system error means that the disk or the quota is full. */
export function isFull(error: unknown): boolean {
  return FULL.has(Object(error).code);
}

/** The error for a failed write; the system's error becomes `cause`. */
export function writeFailure(kind: string, error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  return new HoldfastError(
    isFull(error) ? 'disk-full' : 'disk-failed',
    `writing to the ${kind} store failed: ${messageOf(error)}`,
    { outcome: 'unknown', cause: error },
  );
}

/** The error for a failed read. It does not imply that the stored data are damaged. */
export function readFailure(kind: string, error: unknown): HoldfastError {
  const remedy = 'check the disk, and see docs/operators/runbooks/triage.md';
  const message = `reading from the ${kind} store failed: ${messageOf(error)}; ${remedy}`;
  return new HoldfastError('disk-failed', message, { cause: error });
}

/**
 * Converts a decoding error into `corrupt-data` for this record. A `HoldfastError` passes
 * unchanged.
 *
 * @throws HoldfastError `wrong-version` if a newer release wrote the record
 */
export function recordFailure(
  record: CorruptionDetails['record'],
  error: unknown,
  index?: number,
): HoldfastError {
  if (error instanceof HoldfastError) return error;
  throwIfNewer(error);
  return corruptDataError(record, messageOf(error), index);
}

/** Runs `read`, and converts its error with `recordFailure`. */
export function readingRecord<T>(
  record: CorruptionDetails['record'],
  read: () => T,
  index?: number,
): T {
  try {
    return read();
  } catch (error) {
    throw recordFailure(record, error, index);
  }
}

/** The error of a read-only `open` that finds no store. `place` is a path, or describes one. */
export function noStoreError(place: string): HoldfastError {
  const text = `there is no log store in ${place}: give the location that its node has used`;
  return new HoldfastError('data-directory', text);
}

export function closedStore(): HoldfastError {
  return new HoldfastError('closed', 'the log store is not open; call open() first');
}

export function readOnlyStore(): HoldfastError {
  return invalid('the log store is open read-only: to write, open it without readOnly');
}
