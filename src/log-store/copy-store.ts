/** Moves the data of a node from one kind of store to another. */
import { HoldfastError } from '../base/index.ts';
import type { LogIndex, LogStore, RecoveredLog } from './contract.ts';
import { contentOf } from './snapshot-content.ts';

const CHUNK_BYTES = 1024 * 1024;
/**
 * The `newStoreId` for opening the source store. If `open` returns it, the source did not exist.
 */
const NOTHING_STORED = 'nothing was stored';

/**
 * Copies everything that a node needs from one log store to an empty one: identity, vote, snapshot,
 * and the entries after it. Both stores must be closed, and are closed afterwards.
 *
 * Only one of them may be used from then on, so `destroy` the other: two nodes with the same
 * identity, or one that goes back to the older store, could break the cluster's guarantees.
 *
 * @throws HoldfastError `data-directory` when `from` does not exist, or `to` has data already
 *
 * @example
 * const from = new SqliteLogStore({ path: 'data/a.db' });
 * await copyLogStore(from, new FileLogStore({ path: 'data/a-files' }));
 * await from.destroy();
 */
export async function copyLogStore(from: LogStore, to: LogStore): Promise<void> {
  await copyWhileOpen(from, to, async () => undefined);
}

/**
 * Like `copyLogStore`. `whenCopied` runs once the copy is complete and closed, while `from` is
 * still open, so that no other process can use `from` until it has finished.
 */
export async function copyWhileOpen(
  from: LogStore,
  to: LogStore,
  whenCopied: () => Promise<void>,
): Promise<void> {
  const found = await from.open({ newStoreId: NOTHING_STORED });
  if (found.storeId === NOTHING_STORED) {
    // Delete the empty store that this call created, so that no node starts on it.
    await from.close();
    await from.destroy();
    const text = `there is no ${from.kind} store to copy from; check its path`;
    throw new HoldfastError('data-directory', text);
  }
  try {
    await to.open({ newStoreId: found.storeId });
    try {
      await copyInto(from, found, to);
    } finally {
      await to.close();
    }
    await whenCopied();
  } finally {
    await from.close();
  }
}

async function copyInto(from: LogStore, found: RecoveredLog, to: LogStore): Promise<void> {
  if (to.hasData()) {
    const text = `the ${to.kind} store to copy into has data already; give an empty one`;
    throw new HoldfastError('data-directory', text);
  }
  const { metadata, firstIndex, lastIndex } = found;
  const snapshot = await from.openSnapshot();
  if (snapshot !== undefined) await to.saveSnapshot(snapshot.meta, contentOf(snapshot));
  let next = Math.max(firstIndex, (snapshot?.meta.index ?? 0) + 1);
  while (next <= lastIndex) {
    const entries = await from.slice(next as LogIndex, lastIndex, CHUNK_BYTES);
    await to.write({ entries });
    next += entries.length;
  }
  if (metadata.term > 0 || metadata.votedFor !== undefined) await to.storeMetadata(metadata);
}
