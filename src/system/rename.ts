/**
 * Renames that wait on Windows, which rejects a rename while another program has the file open.
 * Virus scanners and the search index open each new file for a moment.
 */
import { renameSync as renameOnceSync } from 'node:fs';
import { rename as renameOnce } from 'node:fs/promises';
import { setTimeout } from './timers.ts';

const BUSY: ReadonlySet<unknown> = new Set(['EPERM', 'EACCES', 'EBUSY']);
const PAUSE_MS = 50;
const MAX_RETRIES = 100;

function throwUnlessBusy(error: unknown, retries: number): void {
  const isBusy = process.platform === 'win32' && BUSY.has(Object(error).code);
  if (!isBusy || retries === MAX_RETRIES) throw error;
}

export async function rename(from: string, to: string): Promise<void> {
  for (let retries = 0; ; retries++) {
    try {
      return await renameOnce(from, to);
    } catch (error) {
      throwUnlessBusy(error, retries);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}

export function renameSync(from: string, to: string): void {
  for (let retries = 0; ; retries++) {
    try {
      return renameOnceSync(from, to);
    } catch (error) {
      throwUnlessBusy(error, retries);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS);
    }
  }
}
