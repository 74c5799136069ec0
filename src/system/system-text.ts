import { readFileSync } from 'node:fs';

/** Reads a file as in `/proc`. Returns '' on other systems, or if it is hidden or gone. */
export function systemText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
