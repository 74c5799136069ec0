import { constants, fdatasync, write } from 'node:fs';

/**
 * The open flag for synchronous writes. With it a write returns once its bytes are on the disk, so
 * a pool thread is woken once, not twice. Only on Linux is it known to flush the drive's cache as
 * `fdatasync` does; elsewhere it is 0.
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
    // A full disk may silently write only part of the bytes, and fail at the next call.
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
