/** Handles file arguments that mean stdin or stdout: `-`, and paths such as /dev/stdout. */
import { fstatSync, statSync } from 'node:fs';
import { failOnClosedPipe } from './broken-output.ts';
import { usageError } from './exit.ts';

/**
 * Prepares stdout for binary output: rejects a terminal, and makes a closed pipe a failure. `what`
 * names the output, such as `a backup`.
 */
export function expectBytesOnStdout(what: string): void {
  if (process.stdout.isTTY) {
    throw usageError(`${what} is binary data: redirect it to a file or a pipe`);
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
