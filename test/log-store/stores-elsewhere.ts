/** Stores that keep their data outside the directory that they are given, as on a server. */
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { FileLogStore } from '../../src/log-store/index.ts';
import type { LogStore, WriteBatch } from '../../src/log-store/index.ts';

export const module: URL = new URL(import.meta.url);

/** Returns where the data of `directory` are. The variable also reaches the suite's processes. */
export function dataOf(directory: string): string {
  return join(process.env['TEST_STORE_SERVER']!, basename(directory));
}

export function createElsewhere(directory: string): LogStore {
  return new FileLogStore({ path: dataOf(directory) });
}

/** Leaves a small file in the directory, as a store with a lock file or a mark does. */
export function createWithNote(directory: string): LogStore {
  writeFileSync(join(directory, 'note'), dataOf(directory));
  return createElsewhere(directory);
}

class VotelessStore extends FileLogStore {
  override write({ metadata, ...rest }: WriteBatch): Promise<void> {
    return super.write({ ...rest, metadata: metadata && { ...metadata, votedFor: undefined } });
  }
}

export function createVoteless(directory: string): LogStore {
  return new VotelessStore({ path: dataOf(directory) });
}
