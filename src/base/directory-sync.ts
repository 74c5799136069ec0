/** The errors that Windows and some network file systems return for the sync of a directory. */
const UNSUPPORTED: ReadonlySet<unknown> = new Set(['EPERM', 'EINVAL']);

/**
 * Whether syncing a directory failed only because the file system does not support it. Its own
 * journal then makes file names durable.
 */
export function lacksDirectorySync(error: unknown): boolean {
  return UNSUPPORTED.has(Object(error).code);
}
