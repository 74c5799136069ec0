/** `-` for a file, and names such as /dev/stdout that lead to the same stream. */
import { fstatSync, statSync } from 'node:fs';
import { failOnClosedPipe } from './broken-output.ts';
import { usageError } from './exit.ts';

/** For binary output that is useless if incomplete. `what` names it, such as `a backup`. */
export function expectBytesOnStdout(what: string): void {
  if (process.stdout.isTTY) {
    throw usageError(`${what} is no text for a terminal: send it to a file or a program`);
  }
  failOnClosedPipe(process.stdout);
}

const NUMBERS = { stdin: 0, stdout: 1 } as const;

/** Whether a file that the user named is this standard stream. */
export function isStandard(stream: keyof typeof NUMBERS, file: string): boolean {
  if (file === '-') return true;
  try {
    const [one, other] = [fstatSync(NUMBERS[stream]), statSync(file)];
    return one.ino !== 0 && one.ino === other.ino && one.dev === other.dev;
  } catch {
    return false;
  }
}
