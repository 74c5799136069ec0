/** Reads passwords and tokens as editors, shells and terminals deliver them. */
import { statSync } from 'node:fs';
import { decodingFault } from '../base/index.ts';
import { usageError } from './exit.ts';
import { isStandard } from './standard-streams.ts';
import { readStdin } from './stdin.ts';
import { decodeText, readText } from './text-file.ts';

export interface Secret {
  readonly text: string;
  /** For messages, such as `in 'ada.txt'`. */
  readonly origin: string;
  /** Release 0.3.0 kept byte order marks and UTF-16 from standard input: this is what it stored. */
  readonly undecoded: string;
}

/** The bit of a file's mode that makes it world-readable. */
const WORLD_READABLE = 0o004;

/** The only line of a file, or of standard input for `-`. `what` names it, such as `password`. */
export async function secretIn(file: string, what: string): Promise<Secret> {
  const piped = isStandard('stdin', file) ? await readStdin() : undefined;
  const source = piped === undefined ? `'${file}'` : 'standard input';
  const whole = await (piped === undefined
    ? readText(file, `${what} file`)
    : decodeText([piped], `the ${what} in ${source}`));
  const text = withoutMarks(whole).replace(/(?<![\r\n])[\r\n]+$/, '');
  if (text === '') throw usageError(`there is no ${what} in ${source}`);
  if (/[\r\n]/.test(text)) throw usageError(`${source} has several lines: a ${what} has one`);
  if (piped === undefined && isPublic(file)) {
    const remedy = 'run `chmod 600` on it, and make a new one if others use this machine';
    process.stderr.write(`warning: everybody can read the ${what} in '${file}': ${remedy}\n`);
  }
  const undecoded = (piped?.toString() ?? whole).replace(/(?<![\r\n])[\r\n]+$/, '');
  return { text, origin: `in ${source}`, undecoded };
}

/** A password from the prompt, where it may have been pasted with its file's byte order mark. */
export function typedSecret(typed: string): Secret {
  return { text: withoutMarks(typed), origin: 'from the terminal', undecoded: typed };
}

/** PowerShell adds a byte order mark of its own to that of a file that it pipes. */
function withoutMarks(text: string): string {
  return text.replace(/^\ufeff+/, '');
}

/** Windows has other permissions, which Node.js does not show. */
function isPublic(file: string): boolean {
  if (process.platform === 'win32') return false;
  const found = statSync(file, { throwIfNoEntry: false });
  return found?.isFile() === true && (found.mode & WORLD_READABLE) !== 0;
}

/** Explains why the bytes of a password are not the text that was meant; undefined if they are. */
export function encodingFault({ text, origin }: Omit<Secret, 'undecoded'>): string | undefined {
  const fault = text.includes('\0') ? 'has zero bytes' : decodingFault(text);
  if (fault === undefined) return undefined;
  return `the password ${origin} ${fault}: use UTF-8, not a code page such as Windows-1252`;
}

/**
 * Returns a password that is about to be set.
 *
 * @throws ExitError if it was saved in an encoding that cannot be recognised
 */
export function newPasswordOf(secret: Omit<Secret, 'undecoded'>): string {
  const { text, origin } = secret;
  const fault = encodingFault(secret);
  if (fault !== undefined) throw usageError(fault);
  // `echo "secret" > file` in cmd.exe writes both the quotes and a trailing space.
  if (/^\s|\s$|^(["']).*\1$/.test(text)) {
    const rule = 'has spaces or quotes around it, which count as part of it';
    process.stderr.write(`warning: the new password ${origin} ${rule}\n`);
  }
  return text;
}
