/** What the commands and the option `shutdown` share about the signals that end a process. */

/**
 * Signals within this time count as one stop request. A signal to a process group arrives twice if
 * a parent such as npx forwards it.
 */
export const SAME_REQUEST_MS = 250;
