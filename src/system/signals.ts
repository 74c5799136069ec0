/** What the commands and the option `shutdown` share about the signals that end a process. */

/** The signals that ask a node to stop. Service wrappers on Windows send Ctrl-C or Ctrl-Break. */
export const STOP_SIGNALS: readonly NodeJS.Signals[] =
  process.platform === 'win32' ? ['SIGTERM', 'SIGINT', 'SIGBREAK'] : ['SIGTERM', 'SIGINT'];

/**
 * Signals within this time count as one stop request. A signal to a process group arrives twice if
 * a parent such as npx forwards it.
 */
export const SAME_REQUEST_MS = 250;
