/** Reads passwords and tokens as editors, shells and terminals deliver them. */
import { statSync } from 'node:fs';
import { decodingFault } from '../../base/index.ts';
import { usageError } from '../exit.ts';
import { isUnmarkedUtf16 } from '../import/not-text.ts';
import { isStandard } from '../streams/standard-streams.ts';
import { readStdin } from '../streams/stdin.ts';
import { decodeText, readText } from '../streams/text-file.ts';

export interface Secret {
  readonly text: string;
  /** Where the secret came from, for messages, such as `in 'ada.txt'`. */
  readonly origin: string;
  /**
   * The secret as release 0.3.0 read it, which kept byte order marks and did not decode UTF-16 from
   * standard input. The cluster may have stored this form.
   */
  readonly undecoded: string;
}

/** The bit of a file's mode that makes it world-readable. */
const WORLD_READABLE = 0o004;

/**
 * Reads a one-line secret from a file, or from standard input for `-`. `what` names the secret in
 * messages, such as `password`.
 */
export async function secretIn(file: string, what: string): Promise<Secret> {
  const piped = isStandard('stdin', file) ? await readStdin() : undefined;
  const source = piped === undefined ? `'${file}'` : 'standard input';
  const origin = `in ${source}`;
  if (piped !== undefined && isUnmarkedUtf16(piped)) {
    // Only a password that release 0.3.0 has stored matches this: see `encodingFault`.
    const undecoded = withoutLineEnds(piped.toString());
    return { text: undecoded, origin, undecoded };
  }
  const whole = await (piped === undefined
    ? readText(file, `${what} file`)
    : decodeText([piped], `the ${what} in ${source}`));
  const text = withoutLineEnds(withoutMarks(whole));
  if (text === '') throw usageError(`there is no ${what} in ${source}`);
  if (/[\r\n]/.test(text))
    throw usageError(`${source} has several lines: a ${what} must be a single line`);
  if (piped === undefined && isPublic(file)) {
    const remedy = 'run `chmod 600` on it, and replace it if other users share this machine';
    process.stderr.write(`warning: everybody can read the ${what} in '${file}': ${remedy}\n`);
  }
  return { text, origin, undecoded: withoutLineEnds(piped?.toString() ?? whole) };
}

function withoutLineEnds(text: string): string {
  return text.replace(/(?<![\r\n])[\r\n]+$/, '');
}

/** Wraps a password from the prompt, and removes a byte order mark that was pasted with it. */
export function typedSecret(typed: string): Secret {
  return { text: withoutMarks(typed), origin: 'from the terminal', undecoded: typed };
}

/**
 * Removes all leading byte order marks. There can be two, since PowerShell adds its own when it
 * pipes a file.
 */
function withoutMarks(text: string): string {
  return text.replace(/^\ufeff+/, '');
}

/**
 * Whether a file is world-readable. Always false on Windows, where Node.js does not report the real
 * permissions.
 */
function isPublic(file: string): boolean {
  if (process.platform === 'win32') return false;
  const found = statSync(file, { throwIfNoEntry: false });
  return found?.isFile() === true && (found.mode & WORLD_READABLE) !== 0;
}

/**
 * Returns an error message if a password seems to be in the wrong encoding; otherwise undefined.
 */
export function encodingFault({ text, origin }: Omit<Secret, 'undecoded'>): string | undefined {
  const fault = text.includes('\0') ? 'has zero bytes' : decodingFault(text);
  if (fault === undefined) return undefined;
  return `the password ${origin} ${fault}: use UTF-8, not a code page such as Windows-1252`;
}

/**
 * Validates a new password, and returns its text.
 * @throws ExitError if it was saved in an encoding that cannot be recognised
 */
export function newPasswordOf(secret: Omit<Secret, 'undecoded'>): string {
  const { text, origin } = secret;
  const fault = encodingFault(secret);
  if (fault !== undefined) throw usageError(fault);
  // `echo "secret" > file` in cmd.exe writes both the quotes and a trailing space.
  if (/^\s|\s$|^(["']).*\1$/.test(text)) {
    const rule = 'has spaces or quotes around it, which count as part of it';
    const remedy = 'if that is not intended, set it again without them';
    process.stderr.write(`warning: the new password ${origin} ${rule}; ${remedy}\n`);
  }
  return text;
}
