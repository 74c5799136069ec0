/** How important a line of a node's log is. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** The log levels, from the least to the most important. */
export const LOG_LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];
