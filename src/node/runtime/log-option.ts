/** Passes a line to the option `log`, which is a function or a logger. */
import { messageOf, type LogFields, type Logger, type LogLevel } from '../../base/index.ts';

export type LogOption = ((level: LogLevel, line: string) => void) | Logger;

/** Returns the result of the user's code, which may be a promise that rejects. */
export function callLog(
  log: LogOption,
  level: LogLevel,
  line: string,
  fields?: LogFields,
): unknown {
  if (typeof log === 'function') return log(level, line);
  if (typeof log[level] !== 'function') {
    throw new TypeError('it must be a function, or have the methods debug, info, warn and error');
  }
  if (fields === undefined) return log[level](line);
  const plain = 'error' in fields ? { ...fields, error: plainError(fields.error) } : fields;
  // pino takes fields before the line and winston after it, but `child` is the same in both.
  if (log.child !== undefined) return log.child(plain)[level](line);
  return Reflect.apply(log[level], log, [line, plain]);
}

/** The JSON of an `Error` lacks its message and stack, and may hold a request's credentials. */
function plainError(error: unknown): object {
  const message = messageOf(error);
  if (!(error instanceof Error)) return { message };
  const { name, stack, code }: NodeJS.ErrnoException = error;
  return { name, message, ...(code !== undefined && { code }), stack };
}
