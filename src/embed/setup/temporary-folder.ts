import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let temporaryRoot: string | undefined;

/** Returns a new folder that is deleted at the exit, so that each test file begins empty. */
export function temporaryFolder(): string {
  if (temporaryRoot === undefined) {
    const root = (temporaryRoot = mkdtempSync(join(tmpdir(), 'holdfast-test-')));
    process.once('exit', () => {
      try {
        rmSync(root, { recursive: true });
      } catch {
        // Windows keeps the files of a store that is still open.
      }
    });
  }
  return mkdtempSync(join(temporaryRoot, 'data-'));
}
