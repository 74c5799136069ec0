/** The errors with which the start of a node rejects. */
import { HoldfastError, type ErrorCode, messageOf } from '../../base/index.ts';

/** Throws `aborted` if the signal is already aborted, since it will then emit no further event. */
export function checkNotAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw startError(undefined, signal);
}

const SYSTEM_ERRORS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  EADDRINUSE: ['address-in-use', 'another process is using that port'],
  EADDRNOTAVAIL: ['invalid-argument', 'the option listen is not an address of this machine'],
  ENOTFOUND: ['invalid-argument', 'the host in the option listen is unknown'],
  EACCES: ['data-directory', 'the user of this process lacks permission for this path or port'],
  EPERM: ['data-directory', 'the user of this process lacks permission for this path or port'],
  EROFS: ['data-directory', 'the file system is read-only'],
  ENOENT: ['data-directory', 'there is no such directory'],
  ENOTDIR: ['data-directory', 'part of the path is not a directory'],
  EISDIR: ['data-directory', 'the path is a directory, not a file'],
  ENOSPC: ['disk-full', 'the disk is full'],
};

/**
 * Converts a startup error to a `HoldfastError`, unless it already is one. If `signal` is aborted,
 * returns `aborted` for any error.
 */
export function startError(error: unknown, signal: AbortSignal | undefined): HoldfastError {
  if (signal?.aborted === true) {
    return new HoldfastError('aborted', 'the start was aborted', { cause: error });
  }
  if (error instanceof HoldfastError) return error;
  const message = messageOf(error);
  const errno = String(Object(error).code);
  const known = Object.hasOwn(SYSTEM_ERRORS, errno) ? SYSTEM_ERRORS[errno] : undefined;
  if (known === undefined) return new HoldfastError('internal', message, { cause: error });
  return new HoldfastError(known[0], `${known[1]}: ${message}`, { cause: error });
}
