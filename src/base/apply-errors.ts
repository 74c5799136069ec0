/** Classifies an exception from `apply`: either the command is rejected, or this node stops. */
import { isMadeByPlatform } from './error-origin.ts';
import { HoldfastError } from './errors.ts';
import { isLocalSqliteError } from './sqlite-errors.ts';

/** The properties that show where an exception comes from. Any value can be thrown. */
interface Thrown {
  readonly name?: unknown;
  readonly message?: unknown;
  readonly code?: unknown;
  /** `syscall` and `errno` are set on errors of the operating system. */
  readonly syscall?: unknown;
  readonly errno?: unknown;
  /** The result code of SQLite, in errors of `node:sqlite`. */
  readonly errcode?: unknown;
  readonly cause?: unknown;
}

const SQLITE_NOMEM = 7;
/** The codes of Node.js for a lack of memory, with their messages. */
const MEMORY_CODES: ReadonlyMap<unknown, string> = new Map([
  ['ERR_MEMORY_ALLOCATION_FAILED', 'Failed to allocate memory'],
  ['Z_MEM_ERROR', 'Out of memory'],
]);

/**
 * The exact messages of the `RangeError`s for running out of memory or stack, which have no class
 * or code of their own. Other messages quote data, so these patterns are anchored at both ends.
 */
const RANGE_MESSAGES = [
  /^Array buffer allocation failed$/,
  /^Maximum call stack size exceeded$/,
  // The next two patterns match Bun's messages.
  /^Maximum call stack size exceeded\.$/,
  /^Out of memory$/,
  /^[\w.]+(?:\(\))?: (?:out of memory(?:: .*)?|could not allocate memory)$/i,
];
const REGEXP_MESSAGE =
  /^Invalid regular expression: \/.*: (?:Stack overflow|Maximum call stack size exceeded)$/s;
const CLONE_MESSAGE = 'Data cannot be cloned, out of memory.';

/**
 * Whether an exception from `apply` rejects the command, as it then does on every replica.
 *
 * A state machine is a function of its state and the command, so it throws the same on every
 * replica. Exceptions that come from the process are different: a lack of memory or stack, or a
 * failed system call, affects one replica only. If that replica continued without the entry, it
 * would diverge from the others, and might lead later. So it stops, and applies the entry after a
 * restart.
 *
 * Stopping at every exception would be safer for machines that are not deterministic. But one
 * malformed command, at which `apply` throws a `TypeError` on all replicas, would then stop the
 * whole cluster, and again at every start, since the command is in the log. A machine that can
 * recognise its own rejections can choose the safer way: it throws a `HoldfastError` `internal` for
 * everything else, as the registry does.
 */
export function isRejection(error: unknown): boolean {
  const isReported = someCause(
    error,
    (one) => one instanceof HoldfastError && one.code === 'internal',
  );
  return !isReported && !comesFromProcess(error);
}

/**
 * Whether the process lacked memory or stack, or a system call failed. Users' data can appear in
 * every message and property of an exception, so its class and its origin have to match as well.
 */
export function comesFromProcess(error: unknown): boolean {
  return someCause(
    error,
    (one) => sqliteLacksMemory(one) || (describesProcess(one) && isMadeByPlatform(one)),
  );
}

/**
 * Whether SQLite failed for a reason other than the statement and the data. A program can build
 * some of these errors from a command, so ask only for a machine that may have a database: not for
 * those beside the registry, which take commands from network clients.
 */
export function comesFromDatabase(error: unknown): boolean {
  return someCause(error, (one) => isLocalSqliteError(classOf(one), one));
}

/**
 * Whether the error or one of its causes passes `test`. False if a getter on the error throws,
 * since only user code defines such getters.
 */
function someCause(error: unknown, test: (cause: Thrown) => boolean): boolean {
  try {
    return causes(error).some(test);
  } catch {
    return false;
  }
}

/** Returns the exception and its chain of causes, since state machines may wrap what they catch. */
function causes(error: unknown): Thrown[] {
  const found = new Set<Thrown>();
  // The chain of causes may be circular.
  for (let next = error; isObject(next) && !found.has(next); next = next.cause) found.add(next);
  return [...found];
}

function describesProcess(error: Thrown): boolean {
  const { name, message, code, syscall, errno } = error;
  if (typeof message !== 'string') return false;
  if (typeof syscall === 'string' && errno !== undefined) return true;
  if (MEMORY_CODES.get(code) === message) return true;
  switch (classOf(error)) {
    case 'RangeError':
      return RANGE_MESSAGES.some((pattern) => pattern.test(message));
    case 'SyntaxError':
      return REGEXP_MESSAGE.test(message);
    case 'DOMException':
      return name === 'DataCloneError' && message === CLONE_MESSAGE;
    default:
      return false;
  }
}

/**
 * Whether SQLite ran out of memory. Checked by class and code, since its native drivers leave no
 * frame in a stack trace.
 */
function sqliteLacksMemory(error: Thrown): boolean {
  const { message, code, errcode } = error;
  if (message !== 'out of memory') return false;
  if (classOf(error) === 'SqliteError') return code === 'SQLITE_NOMEM';
  return classOf(error) === 'Error' && code === 'ERR_SQLITE_ERROR' && errcode === SQLITE_NOMEM;
}

/**
 * Returns the name of the value's class, or ''. Parsed data cannot forge it, since they contain no
 * functions.
 */
function classOf(value: object): string {
  if (Object.hasOwn(value, 'constructor')) return '';
  const prototype: { readonly constructor?: unknown } | null = Object.getPrototypeOf(value);
  return typeof prototype?.constructor === 'function' ? prototype.constructor.name : '';
}

function isObject(value: unknown): value is Thrown {
  return typeof value === 'object' && value !== null;
}
