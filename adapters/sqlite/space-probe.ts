/**
 * SQLite reports a full disk as such, but an exceeded quota only as a failed write, without the
 * system's error. So a probe file is written to get that error.
 */
import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { isFull } from '../../src/log-store/index.ts';

const PROBE_BYTES = 64 * 1024;

/** Whether writing a new file beside the database fails for lack of space. */
export function lacksSpace(path: string): boolean {
  const probe = `${path}-probe`;
  try {
    const file = openSync(probe, 'w', 0o600);
    try {
      const written = writeSync(file, Buffer.alloc(PROBE_BYTES));
      return written < PROBE_BYTES;
    } finally {
      closeSync(file);
      rmSync(probe, { force: true });
    }
  } catch (error) {
    return isFull(error);
  }
}
