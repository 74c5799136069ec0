/** Reads the passwords of several users from a file. */
import { unlessThrows } from '../../base/index.ts';
import { usageError } from '../exit.ts';
import { readText } from '../streams/text-file.ts';

/**
 * Reads a JSON object that maps users to passwords.
 * @throws ExitError that never quotes the file's content, since it holds secrets
 */
export async function readPasswordList(file: string): Promise<Record<string, string>> {
  const text = await readText(file, 'password file');
  const found = unlessThrows((): unknown => JSON.parse(text));
  const isObject = typeof found === 'object' && found !== null && !Array.isArray(found);
  if (isObject && Object.values(found).every((one) => typeof one === 'string' && one !== '')) {
    return found as Record<string, string>;
  }
  const form = 'JSON that maps users to their passwords, such as {"root": "secret"}';
  throw usageError(`--passwords: '${file}' has to hold ${form}`);
}
