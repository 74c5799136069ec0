/** Reads text files as people save them: in UTF-8, or in UTF-16 with a byte order mark. */
import { createReadStream } from 'node:fs';
import { messageOf } from '../../base/index.ts';
import { ExitError, usageError } from '../exit.ts';
import { toUtf8 } from '../import/input-text.ts';

/**
 * Reads a text file. `what` names its purpose in errors, such as `PEM file`.
 * @throws ExitError that names the file
 */
export function readText(file: string, what: string): Promise<string> {
  return decodeText(createReadStream(file), `the ${what} '${file}'`);
}

/**
 * Decodes UTF-8 or UTF-16 input. Invalid UTF-8 becomes U+FFFD instead of an error, since it is
 * harmless inside a file's comments.
 * @throws ExitError that names `source`
 */
export async function decodeText(
  input: AsyncIterable<Buffer> | Iterable<Buffer>,
  source: string,
): Promise<string> {
  try {
    return (await toUtf8(Buffer.concat(await Array.fromAsync(input)))).toString();
  } catch (error) {
    const reason =
      error instanceof ExitError ? 'it is not text in UTF-8: save it as UTF-8' : messageOf(error);
    throw usageError(`cannot read ${source}: ${reason}`);
  }
}
