/** Asks for passwords and confirmations on the terminal. */
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { composed } from '../base/index.ts';
import { ExitError, usageError } from './exit.ts';
import { typedSecret, type Secret } from './secret-text.ts';

/** The exit code that shells report for a program ended by Ctrl-C. */
const INTERRUPTED = 130;

/** Prompts for an existing password. */
export async function askPassword(user: string): Promise<Secret> {
  return typedSecret(await ask(`password of ${user}: `));
}

/** Prompts twice, since the input is hidden. */
export async function askNewPassword(user: string): Promise<Secret> {
  const first = typedSecret(await ask(`new password of ${user}: `));
  if (first.text === '') throw usageError('a password has at least one character');
  const second = typedSecret(await ask('the same again: '));
  if (composed(second.text) === composed(first.text)) return first;
  throw usageError('these two passwords differ: nothing was changed');
}

/**
 * Reads a line from the terminal without echo. The prompt goes to stderr, so that stdout can be
 * redirected.
 */
async function ask(question: string): Promise<string> {
  const { stdin, stderr } = process;
  if (!stdin.isTTY) {
    const what = question.replace(/: $/, '');
    const remedy = 'give --password-file FILE, or `-` for standard input';
    throw usageError(`there is no terminal to ask for the ${what}: ${remedy}`);
  }
  const silence = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: stdin, output: silence, terminal: true });
  // Prompt only now that echo is off, so that nothing typed after the prompt is shown.
  stderr.write(question);
  const input = new Promise<string>((resolve, reject) => {
    terminal.once('line', resolve);
    // Treat Ctrl-C (`SIGINT`) and Ctrl-D (`close`) as an interruption.
    for (const end of ['SIGINT', 'close']) {
      terminal.once(end, () => reject(new ExitError(INTERRUPTED)));
    }
  });
  try {
    return await input;
  } finally {
    terminal.close();
    stderr.write('\n');
  }
}

/** Asks for confirmation by `y` or `yes`. Returns false without a terminal. */
export async function agrees(question: string): Promise<boolean> {
  const { stdin, stderr } = process;
  if (!stdin.isTTY) return false;
  const terminal = createInterface({ input: stdin, output: stderr });
  const input = await new Promise<string>((resolve) => {
    terminal.once('close', () => resolve(''));
    terminal.question(question, resolve);
  });
  terminal.close();
  return /^y(?:es)?$/i.test(input.trim());
}
