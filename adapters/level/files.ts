/** The files of a LevelDB directory. */

/** Formats a file number as it appears in LevelDB's file names. */
export function numberInName(number: number): string {
  return String(number).padStart(6, '0');
}

/**
 * Whether the error is `ENOENT`. Another process that has the directory open may have just removed
 * the file.
 */
export function isMissing(error: unknown): boolean {
  return Object(error).code === 'ENOENT';
}
