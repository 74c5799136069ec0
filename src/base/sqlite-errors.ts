/** Recognizes the errors of SQLite's drivers that one replica can get without the others. */

/** The properties by which `better-sqlite3` and `node:sqlite` describe an error. */
interface DriverError {
  readonly message?: unknown;
  readonly code?: unknown;
  /** The extended result code, in errors of `node:sqlite`. */
  readonly errcode?: unknown;
}

/**
 * The primary result codes that follow from a statement and the data. Every other code depends on
 * locks, the disk or memory.
 */
const DATA_CODES = { ERROR: 1, TOOBIG: 18, CONSTRAINT: 19, MISMATCH: 20, RANGE: 25 } as const;
const PRIMARY_NAME = /^SQLITE_([A-Z]+)/;
const PRIMARY_BITS = 0xff;

/** `better-sqlite3` throws these without a code, as while a snapshot iterates on its connection. */
const UNUSABLE_CONNECTION: ReadonlySet<unknown> = new Set([
  'The database connection is not open',
  'This database connection is busy executing a query',
  'This statement is busy executing a query',
]);
const CLOSED_BUILT_IN: ReadonlySet<unknown> = new Set([
  'database is not open',
  'statement has been finalized',
]);

/**
 * Whether SQLite failed for a reason other than the statement and the data. Checked by class and
 * code, since its native drivers leave no frame in a stack trace.
 */
export function isLocalSqliteError(className: string, error: DriverError): boolean {
  const { message, code, errcode } = error;
  if (className === 'SqliteError') {
    const name = typeof code === 'string' ? PRIMARY_NAME.exec(code)?.[1] : undefined;
    return name !== undefined && !Object.hasOwn(DATA_CODES, name);
  }
  // An enumerable `message` was assigned by the program, possibly from a command.
  if (Object.prototype.propertyIsEnumerable.call(error, 'message')) return false;
  if (className === 'TypeError') return UNUSABLE_CONNECTION.has(message);
  if (className !== 'Error') return false;
  if (code === 'ERR_INVALID_STATE') return CLOSED_BUILT_IN.has(message);
  if (code !== 'ERR_SQLITE_ERROR' || typeof errcode !== 'number') return false;
  return !Object.values<number>(DATA_CODES).includes(errcode & PRIMARY_BITS);
}
