import { writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { setImmediate } from './timers.ts';

const STDERR = 2;
const ignore = (): void => undefined;

let redirected: ((line: string) => void) | undefined;

/** Gives all later lines of this thread to `print`. */
export function redirectStderr(print: (line: string) => void): void {
  redirected = print;
}

/** Prints a line to standard error. A broken pipe does not end the process. */
export function printToStderr(line: string): void {
  if (redirected !== undefined) return redirected(line);
  if (!isMainThread) {
    // Write directly: a worker's `console` goes through the main thread, which may be blocked.
    try {
      writeSync(STDERR, `${line}\n`);
    } catch {
      // Drop the line: standard error cannot be written.
    }
    return;
  }
  // `console` swallows only the stream's first error. Ignore later ones too, or they would end the
  // process.
  if (!process.stderr.listeners('error').includes(ignore)) {
    process.stderr.on('error', ignore);
    setImmediate(() => process.stderr.off('error', ignore));
  }
  console.error('%s', line);
}
