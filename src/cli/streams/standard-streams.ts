/** Handles file arguments that mean stdin or stdout: `-`, and paths such as /dev/stdout. */
import { fchmodSync, fstatSync, statSync } from 'node:fs';
import { failOnClosedPipe } from './broken-output.ts';
import { usageError } from '../exit.ts';

/**
 * Prepares stdout for binary output: rejects a terminal, makes a closed pipe a failure, and a new
 * file private. `what` names the output, such as `a backup`.
 */
export function expectBytesOnStdout(what: string): void {
  if (process.stdout.isTTY) {
    throw usageError(`${what} is binary data: redirect it to a file or a pipe`);
  }
  failOnClosedPipe(process.stdout);
  makeStdoutPrivate();
}

/**
 * Closes the file of `holdfast ... > FILE` to other users, before it gets the cluster's data. A
 * file that has content, such as a log, is not this command's own, and keeps its mode.
 */
export function makeStdoutPrivate(): void {
  try {
    const stats = fstatSync(NUMBERS.stdout);
    if (stats.isFile() && stats.size === 0) fchmodSync(NUMBERS.stdout, stats.mode & 0o700);
  } catch {
    // The file belongs to another user, who has chosen its mode, or its file system has no modes.
  }
}

const NUMBERS = { stdin: 0, stdout: 1 } as const;

/** Whether a file that the user named is this standard stream. */
export function isStandard(stream: keyof typeof NUMBERS, file: string): boolean {
  if (file === '-') return true;
  try {
    const one = fstatSync(NUMBERS[stream]);
    const other = statSync(file);
    return one.ino !== 0 && one.ino === other.ino && one.dev === other.dev;
  } catch {
    return false;
  }
}
