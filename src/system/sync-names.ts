/** Syncs files and directories without blocking. */
import { fsync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import { lacksDirectorySync } from '../base/index.ts';

/** Like `handle.sync()`, which only throws under Yarn's Plug'n'Play. */
export function syncHandle(handle: FileHandle): Promise<void> {
  return promisify(fsync)(handle.fd);
}

/** Makes the names in a directory durable. */
export async function syncNames(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await syncHandle(directory);
  } catch (error) {
    if (!lacksDirectorySync(error)) throw error;
  } finally {
    await directory.close();
  }
}
