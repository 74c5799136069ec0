import { randomUUID } from 'node:crypto';
import { whileOpen } from '../log-store/fill/fill-store.ts';
import type { LogStore } from '../log-store/index.ts';
import { protectionIn, type Protection } from '../node/index.ts';

/** Reads with which protection a closed store has last run. */
export function protectionOfStore(store: LogStore): Promise<Protection | undefined> {
  const options = { newStoreId: randomUUID() };
  return whileOpen(store, options, async ({ metadata }) => protectionIn(metadata));
}
