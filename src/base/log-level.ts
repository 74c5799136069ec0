/** How important a line of a node's log is. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** The log levels, from the least to the most important. */
export const LOG_LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** What a line of the log is about. A `Logger` receives these beside the text. */
export interface LogFields {
  readonly queue?: string;
  /** The id of a job. */
  readonly job?: string;
  /** The name of a lock or an election. */
  readonly lock?: string;
  readonly machine?: string;
  /** The id of an effect. */
  readonly effect?: string;
  /** What was thrown. A `Logger` gets its `name`, `message`, `code` and `stack`. */
  readonly error?: unknown;
  /** How many earlier lines of the same kind were left out. */
  readonly suppressed?: number;
}

/** A logger for the option `log`, such as that of pino or winston, or `console`. */
export interface Logger {
  debug(line: string): unknown;
  info(line: string): unknown;
  warn(line: string): unknown;
  error(line: string): unknown;
  /** Returns a logger that adds the fields. Without it, they are the argument after the line. */
  child?(fields: LogFields): Logger;
}
