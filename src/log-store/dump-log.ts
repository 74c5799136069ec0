/** `dumpLog`: reads the store of a stopped node. */
import { invalid } from '../base/index.ts';
import type { LogDump, LogStore } from './contract.ts';

/**
 * Reads the id, the term and vote, the snapshot's metadata and all entries of a closed store, as a
 * node would find them. It opens the store with `readOnly`, so it creates and repairs nothing.
 *
 * @throws HoldfastError `data-directory` if there is no store, `data-in-use` while a node has it
 * open, and `corrupt-data` if it is damaged
 *
 * @example
 * const { entries } = await dumpLog(new FileLogStore({ path: 'data/a' }));
 * for (const { index, term, type } of entries) console.log(index, term, type);
 */
export async function dumpLog(store: LogStore): Promise<LogDump> {
  if (typeof Object(store).dump !== 'function') {
    throw invalid('dumpLog takes a log store, such as new FileLogStore({ path })');
  }
  await store.open({ newStoreId: 'read-only', readOnly: true });
  try {
    return await store.dump();
  } finally {
    await store.close();
  }
}
