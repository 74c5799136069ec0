/** Names a Unix socket on Linux, however long its path is. */
import type { EventEmitter } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/** The size of `sun_path`. */
const ADDRESS_BYTES = 108;

/** Calls `open` with a path to the same file, which is valid until the result has closed. */
export function withShortPath<T extends EventEmitter>(path: string, open: (path: string) => T): T {
  if (Buffer.byteLength(path) < ADDRESS_BYTES) return open(path);
  const folder = openSync(dirname(path), 'r');
  try {
    return open(`/proc/self/fd/${folder}/${basename(path)}`).once('close', () => closeSync(folder));
  } catch (error) {
    closeSync(folder);
    throw error;
  }
}
