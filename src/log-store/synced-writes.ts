import { constants, fdatasync, write } from 'node:fs';

/**
 * The open flag that makes each write durable before it returns. This takes one call in the thread
 * pool instead of two, for write and `fdatasync`. It is 0 outside Linux, where `O_DSYNC` is not
 * known to flush the drive's cache.
 */
export const SYNCED_WRITES: number = process.platform === 'linux' ? constants.O_DSYNC : 0;

/**
 * Resolves when all bytes are written and, if `syncs`, durable. With `syncs`, the file must have
 * been opened with `SYNCED_WRITES`.
 */
export function writeAll(
  file: number,
  bytes: Uint8Array,
  at: number,
  syncs: boolean,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const synced = (error: Error | null): void => (error === null ? resolve() : reject(error));
    // Continue after a short write: a nearly full disk may take only part of the bytes, and report
    // the error at the next call.
    const writeFrom = (done: number): void => {
      write(file, bytes, done, bytes.length - done, at + done, (error, count) => {
        if (error !== null) reject(error);
        else if (done + count < bytes.length) writeFrom(done + count);
        else if (syncs && SYNCED_WRITES === 0) fdatasync(file, synced);
        else resolve();
      });
    };
    writeFrom(0);
  });
}

export function syncFile(file: number): Promise<void> {
  return new Promise((resolve, reject) => {
    fdatasync(file, (error) => (error === null ? resolve() : reject(error)));
  });
}
