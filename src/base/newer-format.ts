import { HoldfastError } from './errors.ts';
import { RELEASE } from './cluster-levels.ts';
import { MalformedBytesError } from './malformed-bytes.ts';
import { recognizeInAllCopies } from './copies.ts';

/**
 * The bytes are valid, but were written by a newer release. They must neither be skipped nor
 * reported as damaged. From the network they are rejected like other malformed bytes; in a store
 * they stop the node, see `needsNewerRelease`.
 */
export class NewerFormatError extends MalformedBytesError {
  /** The first release that can read the data, if the data name it. */
  readonly release: string | undefined;

  constructor(what: string, found: number, known: number, release?: string) {
    super(`${what} ${found}, but release ${RELEASE} knows only up to ${known}`);
    this.name = 'NewerFormatError';
    this.release = release;
  }
}
recognizeInAllCopies(NewerFormatError, 'NewerFormatError');

/** The error for stored data of a newer release. The data are not damaged. */
export function needsNewerRelease(error: NewerFormatError): HoldfastError {
  const { release } = error;
  const needed =
    release === undefined ? `a release after ${RELEASE}` : `Holdfast ${release} or later`;
  const remedy = `start this node with ${needed}`;
  const message = `the data was written by a newer release (${error.message}): ${remedy}`;
  return new HoldfastError('wrong-version', `${message}. Nothing was changed`, { cause: error });
}

/** Rethrows a `NewerFormatError` as `wrong-version`; does nothing for other errors. */
export function throwIfNewer(error: unknown): void {
  if (error instanceof NewerFormatError) throw needsNewerRelease(error);
}
