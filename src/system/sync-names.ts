/** Syncs a directory without blocking, which makes the names in it durable. */
import { open } from 'node:fs/promises';
import { lacksDirectorySync } from '../base/index.ts';

export async function syncNames(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    if (!lacksDirectorySync(error)) throw error;
  } finally {
    await directory.close();
  }
}
