/**
 * The mark of a store that is being filled, or whose filling was interrupted. It takes the place of
 * the vote, which every store persists and replaces atomically, and its term is 0.
 */
import { HoldfastError } from '../../base/index.ts';
import { NO_TERM, type Metadata, type NodeId } from '../../raft/index.ts';
import type { RecoveredLog } from '../contract.ts';

/** The operations that fill a store. In `bootstrap` a replica writes a new cluster's state. */
export type FillOperation = 'copy' | 'restore' | 'bootstrap';

/**
 * No node has such an id. The mark of a copy is the text with which a node marks an outdated store
 * in a later term, so that releases 0.2.0 to 0.4.0 reject a partial log too.
 */
const MARKS: Readonly<Record<FillOperation, string>> = {
  copy: 'older than what this store had acknowledged',
  restore: 'being filled by a restore',
  bootstrap: 'being filled by the bootstrap of a replica',
};

const REMEDIES: Readonly<Record<FillOperation, string>> = {
  copy:
    'copying another store into it was interrupted: repeat that copy with copyLogStore, and ' +
    'keep its source until that has succeeded',
  restore: 'restoring a backup into it was interrupted: repeat that restore, then start the node',
  bootstrap:
    'a program that uses `discover` was interrupted while it created a cluster in it. It holds ' +
    'no acknowledged writes: start that program again, or empty the store for another use',
};

/** The cluster id in the snapshot with which releases up to 0.4.0 marked a restore in progress. */
export const FORMER_RESTORE_MARK = 'unfinished seed';

export function markOf(operation: FillOperation): Metadata {
  return { term: NO_TERM, votedFor: MARKS[operation] as NodeId };
}

/** Returns the operation whose mark a store has, if any. */
export function markedBy({ term, votedFor }: Metadata): FillOperation | undefined {
  const operations = Object.keys(MARKS) as FillOperation[];
  return term === NO_TERM ? operations.find((one) => MARKS[one] === votedFor) : undefined;
}

/** Returns the operation that has left a store incomplete, in this release or an earlier one. */
export function leftIncompleteBy({ metadata, snapshot }: RecoveredLog): FillOperation | undefined {
  const hasFormerMark = snapshot?.membership.clusterId === FORMER_RESTORE_MARK;
  return markedBy(metadata) ?? (hasFormerMark ? 'restore' : undefined);
}

/**
 * Checks an opened store before its data are used.
 * @throws HoldfastError `corrupt-data` with the remedy, if the store is incomplete
 */
export function checkComplete(recovered: RecoveredLog, name = 'this store'): void {
  const operation = leftIncompleteBy(recovered);
  if (operation === undefined) return;
  throw new HoldfastError('corrupt-data', `${name} is incomplete, since ${REMEDIES[operation]}`);
}

/** Whether a store has no snapshot, no entries, no term, and no mark. */
export function isBlank({ snapshot, lastIndex, metadata }: RecoveredLog): boolean {
  const isEmpty = snapshot === undefined && lastIndex === 0 && metadata.term === NO_TERM;
  return isEmpty && markedBy(metadata) === undefined;
}
