/**
 * Fills a store, all or nothing. The store is marked as incomplete from its creation until its
 * content has been written and read back. One atomic write then replaces the mark by the real term
 * and vote. Only methods of the `LogStore` contract are used, so this works for every store.
 */
import { HoldfastError } from '../../base/index.ts';
import type { LogStore, Metadata, OpenOptions, RecoveredLog } from '../contract.ts';
import { isBlank, leftIncompleteBy, markedBy, markOf, type FillOperation } from './incomplete.ts';
import { contentIn, readContent, type StoreContent } from './store-content.ts';

export interface Filling {
  readonly operation: FillOperation;
  /** The id for a new store. An existing store keeps its own, unless it is to be a copy. */
  readonly storeId: string;
  /** The term and the vote of the complete store. */
  readonly metadata: Metadata;
  /** Returns the content for the store with this id. Reads nothing yet. */
  content(storeId: string): StoreContent;
}

/**
 * Fills a store that is absent, blank or incomplete, and resolves to true. Resolves to false, and
 * changes nothing, if the store has data. The store must be closed, and is closed afterwards.
 * @throws HoldfastError `corrupt-data` if the store returns other data than it was given;
 * `data-directory` if it cannot be emptied; and the errors of the store
 */
export async function fillStore(store: LogStore, filling: Filling): Promise<boolean> {
  const options = { newStoreId: filling.storeId, newMetadata: markOf(filling.operation) };
  let outcome = await writeMarked(store, options, filling);
  if (outcome.type === 'has-data') return false;
  if (outcome.type === 'unfit') {
    await store.destroy();
    outcome = await writeMarked(store, options, filling);
  }
  if (outcome.type !== 'written') {
    const problem = `the ${store.kind} store kept its former id or data after destroy`;
    const remedy = 'correct its `destroy` method, or pass a store that does not exist yet';
    throw new HoldfastError('data-directory', `${problem}; ${remedy}`);
  }
  const { storeId, digest } = outcome;
  // Open the store again, so that the comparison reads what a node will read.
  await whileOpen(store, options, async (found) => {
    if (markedBy(found.metadata) === undefined) throw notAsWritten(store);
    const isSame =
      found.storeId === storeId && (await readContent(contentIn(store, found))) === digest;
    if (!isSame) throw notAsWritten(store);
    await store.storeMetadata(filling.metadata);
  });
  return true;
}

/** `unfit`: the store has no data to keep, but an id or a snapshot that no write can replace. */
type Outcome =
  | { readonly type: 'has-data' | 'unfit' }
  | { readonly type: 'written'; readonly storeId: string; readonly digest: string };

/**
 * Marks the store, and writes the content. An incomplete store is overwritten in place if possible:
 * `destroy` would remove the mark, and a node could then start as a new one.
 */
async function writeMarked(
  store: LogStore,
  options: OpenOptions,
  filling: Filling,
): Promise<Outcome> {
  const { operation } = filling;
  let isNewAndUnmarked = false;
  const write = async (found: RecoveredLog): Promise<Outcome> => {
    if (!isBlank(found) && leftIncompleteBy(found) === undefined) return { type: 'has-data' };
    const { storeId, snapshot, firstIndex, lastIndex } = found;
    const content = filling.content(storeId);
    const hasOtherId = storeId !== filling.storeId;
    const hasNewerSnapshot = (snapshot?.index ?? -1) > (content.snapshot?.index ?? -1);
    if ((hasOtherId && operation === 'copy') || hasNewerSnapshot) return { type: 'unfit' };
    isNewAndUnmarked = isBlank(found) && !hasOtherId;
    if (markedBy(found.metadata) !== operation) await store.storeMetadata(markOf(operation));
    isNewAndUnmarked = false;
    if (firstIndex <= lastIndex) await store.write({ truncateFrom: firstIndex });
    // Free the space of the former snapshot first: the disk may have room for only one.
    if (snapshot !== undefined) await store.saveSnapshot(snapshot, noChunks());
    return { type: 'written', storeId, digest: await readContent(content, store) };
  };
  try {
    return await whileOpen(store, options, write);
  } catch (error) {
    // A node would start on it, with the identity of the source and none of its data.
    if (isNewAndUnmarked) await store.destroy().catch(() => undefined);
    throw error;
  }
}

async function* noChunks(): AsyncGenerator<Uint8Array> {}

/** The error for a store that has acknowledged writes, and returns something else. */
export function notAsWritten({ kind }: LogStore): HoldfastError {
  const problem = `the ${kind} store does not return the data that were written to it`;
  const remedy =
    'keep the original, and check the disk (test a custom store with holdfast/conformance)';
  return new HoldfastError('corrupt-data', `${problem}: ${remedy}`);
}

/** Opens a store, runs `work`, and closes the store. */
export async function whileOpen<T>(
  store: LogStore,
  options: OpenOptions,
  work: (found: RecoveredLog) => Promise<T>,
): Promise<T> {
  const found = await store.open(options);
  const working = work(found);
  // The error of `work` names the cause, so that of `close` must not replace it.
  await working.then(
    () => store.close(),
    () => store.close().catch(() => undefined),
  );
  return await working;
}
