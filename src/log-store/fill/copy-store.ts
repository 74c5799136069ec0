/** Moves the data of a node from one kind of store to another. */
import { HoldfastError } from '../../base/index.ts';
import type { LogStore, RecoveredLog } from '../contract.ts';
import { fillStore, notAsWritten, whileOpen } from './fill-store.ts';
import { checkComplete, isBlank, markOf } from './incomplete.ts';
import { contentIn, readContent, sizeOf, type StoreContent } from './store-content.ts';

/** The `newStoreId` for opening the source. A blank store with this id did not exist before. */
const NOTHING_STORED = 'nothing was stored';

/**
 * Copies everything that a node needs from one log store to an empty one: identity, vote, snapshot,
 * and the entries after it. Both stores must be closed, and are closed afterwards.
 *
 * The copy is all or nothing. It resolves once `to` has been opened again and compared with `from`.
 * If it fails or is killed, no node starts on a part of the data; call it again. It also resolves
 * if `to` is a complete copy already.
 *
 * Only one of the stores may be used from then on, so `destroy` the other: two nodes with the same
 * identity, or one that goes back to the older store, could break the cluster's guarantees.
 *
 * @throws HoldfastError `data-directory` when `from` does not exist, or `to` has other data;
 * `corrupt-data` when `from` is incomplete itself, or `to` does not return what was written; and
 * the errors of the stores
 *
 * @example
 * const from = new SqliteLogStore({ path: 'data/a.db' });
 * await copyLogStore(from, new FileLogStore({ path: 'data/a-files' }));
 * await from.destroy();
 */
export async function copyLogStore(from: LogStore, to: LogStore): Promise<void> {
  const remedy = await copyWhileOpen(from, to);
  if (remedy === undefined) return;
  const text = `the ${to.kind} store to copy into has data already: ${remedy}`;
  throw new HoldfastError('data-directory', text);
}

/** These run while the source is open, so that no other process can use it meanwhile. */
interface CopySteps {
  /** Gets the size of the data before anything is written. */
  readonly before?: (totalBytes: number) => void;
  /** Gets the size of each part that is read for the copy. */
  readonly progress?: (bytes: number) => void;
  /** Runs once the copy is complete and closed. */
  readonly after?: () => Promise<void>;
}

/** Like `copyLogStore`, but resolves to a remedy if `to` has other data. */
export async function copyWhileOpen(
  from: LogStore,
  to: LogStore,
  steps: CopySteps = {},
): Promise<string | undefined> {
  const outcome = await whileOpen(from, { newStoreId: NOTHING_STORED }, async (found) => {
    if (found.storeId === NOTHING_STORED && isBlank(found)) return NOTHING_STORED;
    checkComplete(found, `the ${from.kind} store to copy from`);
    steps.before?.(await sizeOf(from, found));
    const remedy = await copyInto(from, found, to, steps);
    if (remedy === undefined) await steps.after?.();
    return remedy;
  });
  if (outcome !== NOTHING_STORED) return outcome;
  // Delete the empty store that this call created, so that no node starts on it.
  await from.destroy();
  const text = `there is no ${from.kind} store to copy from; check its path`;
  throw new HoldfastError('data-directory', `${text}. An earlier copy may have deleted it`);
}

/** Fills `to`, unless it has data. Resolves to a remedy if it is no copy of `from` afterwards. */
async function copyInto(from: LogStore, found: RecoveredLog, to: LogStore, steps: CopySteps) {
  const { storeId, metadata } = found;
  const content = (): StoreContent => contentIn(from, found, steps.progress);
  const isFilled = await fillStore(to, { operation: 'copy', storeId, metadata, content });
  return await whileOpen(to, { newStoreId: storeId, newMetadata: markOf('copy') }, async (copy) => {
    const { term, votedFor } = copy.metadata;
    const isSameMember =
      copy.storeId === storeId && term === metadata.term && votedFor === metadata.votedFor;
    // `fillStore` has compared everything but its last write, that of the term and the vote.
    if (isFilled && !isSameMember) throw notAsWritten(to);
    const isSame = async (): Promise<boolean> =>
      (await readContent(contentIn(to, copy))) === (await readContent(content()));
    if (isFilled || (isSameMember && (await isSame()))) return undefined;
    const [source, target] = [`the source (${from.kind})`, `the target (${to.kind})`];
    if (isLater(copy, found)) return `the node last ran on ${target}: keep that, not ${source}`;
    if (isLater(found, copy)) return `${target} is an older copy: move it away, and repeat`;
    return `delete neither, and find out whether the node last ran on ${source} or ${target}`;
  });
}

const lastTerm = (log: RecoveredLog): number => (log.termRuns.at(-1) ?? log.snapshot)?.term ?? 0;

/** Whether `one` is a later state of the same store: its log is ahead, and its term not behind. */
function isLater(one: RecoveredLog, other: RecoveredLog): boolean {
  const log = lastTerm(one) - lastTerm(other) || one.lastIndex - other.lastIndex;
  return one.storeId === other.storeId && log > 0 && one.metadata.term >= other.metadata.term;
}
