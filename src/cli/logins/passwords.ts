/** Asks for passwords and confirmations on the terminal. */
import { openSync } from 'node:fs';
import { createInterface, type Interface } from 'node:readline';
import { ReadStream } from 'node:tty';
import { composed } from '../../base/index.ts';
import { ExitError, usageError } from '../exit.ts';
import { secretIn, typedSecret, type Secret } from './secret-text.ts';
import { isStandard } from '../streams/standard-streams.ts';

/** The exit code that shells report for a program ended by Ctrl-C. */
const INTERRUPTED = 130;
const TERMINAL = process.platform === 'win32' ? String.raw`\\.\CONIN$` : '/dev/tty';

/**
 * The terminal while its echo is off. All prompts of a command share it, so that it keeps the lines
 * that were pasted or typed before their prompt.
 */
let hidden: { readonly terminal: Interface; readonly lines: AsyncIterator<string> } | undefined;
let isNewPasswordExpected = false;

/**
 * Reads a password or token from `file`, or else prompts for it.
 * @param user the owner of a password
 */
export async function readSecret(file: string | undefined, user?: string): Promise<Secret> {
  if (isInFile(file)) return secretIn(file, user === undefined ? 'token' : 'password');
  try {
    return await ask(user === undefined ? 'token' : `password of ${user}`, file);
  } finally {
    if (!isNewPasswordExpected) restoreEcho();
  }
}

/** Reads a new password from `file`, or else prompts twice, since the input is hidden. */
export async function readNewPassword(file: string | undefined, user: string): Promise<Secret> {
  if (isInFile(file)) return secretIn(file, 'password');
  try {
    const first = await ask(`new password of ${user}`, file);
    if (first.text === '') throw usageError('a password must not be empty');
    if (composed((await ask('repeat the password', file)).text) === composed(first.text))
      return first;
    throw usageError('the two passwords differ: nothing was changed');
  } finally {
    restoreEcho();
  }
}

/** Runs a command that logs in and then reads a new password. The echo stays off in between. */
export async function expectingNewPassword(
  file: string | undefined,
  command: () => Promise<void>,
): Promise<void> {
  isNewPasswordExpected = !isInFile(file);
  await command().finally(restoreEcho);
}

/** A terminal is no file: reading it as one would show the secret, and wait for Ctrl-D. */
function isInFile(file: string | undefined): file is string {
  if (file === undefined || file === TERMINAL) return false;
  return !(isStandard('stdin', file) && process.stdin.isTTY);
}

/**
 * Reads a line from the terminal without echo. The prompt goes to stderr, so that stdout can be
 * redirected.
 */
async function ask(what: string, file: string | undefined): Promise<Secret> {
  const { stdin, stderr } = process;
  if (!stdin.isTTY && file !== TERMINAL) {
    const remedy = 'give --password-file FILE, or `-` for standard input';
    throw usageError(`there is no terminal to ask for the ${what}: ${remedy}`);
  }
  hidden ??= hideEcho();
  // Prompt only now that echo is off, so that nothing typed after the prompt is shown.
  hidden.terminal.setPrompt(`${what}: `);
  stderr.write(hidden.terminal.getPrompt());
  const line = await hidden.lines.next();
  stderr.write('\n');
  if (line.done === true) throw new ExitError(INTERRUPTED);
  return typedSecret(line.value);
}

function hideEcho(): NonNullable<typeof hidden> {
  const { stderr, env } = process;
  // Standard input may be a pipe, or may have ended with the command's own input.
  const isUsable = process.stdin.isTTY && !process.stdin.readableEnded;
  const stdin = isUsable ? process.stdin : new ReadStream(openSync(TERMINAL, 'r+'));
  // With TERM=dumb, readline would take Backspace for a character of the password.
  const isDumb = env['TERM'] === 'dumb';
  if (isDumb) delete env['TERM'];
  // Without an output, readline shows nothing. It closes at Ctrl-D.
  const terminal = createInterface({ input: stdin, terminal: true, historySize: 0 });
  if (isDumb) env['TERM'] = 'dumb';
  if (!isUsable) terminal.once('close', () => stdin.destroy());
  // Ctrl-C sends no signal while echo is off, and must also end a login between two prompts.
  terminal.once('SIGINT', () => (restoreEcho(), stderr.write('\n'), process.exit(INTERRUPTED)));
  // Nor does Ctrl-Z. Like a terminal, discard the line and suspend the whole process group.
  terminal.on('SIGTSTP', () => {
    terminal.write(null, { ctrl: true, name: 'u' });
    stdin.setRawMode(false);
    process.kill(0, 'SIGTSTP');
    stdin.setRawMode(true);
    stderr.write(`\n${terminal.getPrompt()}`);
  });
  return { terminal, lines: terminal[Symbol.asyncIterator]() };
}

function restoreEcho(): void {
  hidden?.terminal.close();
  hidden = undefined;
  isNewPasswordExpected = false;
}

/** Asks for confirmation by `y` or `yes`. Returns false without a terminal. */
export async function agrees(question: string): Promise<boolean> {
  const { stdin, stderr } = process;
  if (!stdin.isTTY) return false;
  const terminal = createInterface({ input: stdin, output: stderr });
  const input = await new Promise<string>((resolve) => {
    terminal.once('close', () => resolve(''));
    // Readline pauses when the process returns from Ctrl-Z.
    terminal.on('SIGCONT', () => terminal.resume());
    terminal.question(question, resolve);
  });
  terminal.close();
  return /^y(?:es)?$/i.test(input.trim());
}
