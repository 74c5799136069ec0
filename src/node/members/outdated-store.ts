/**
 * Marks a store as out of date once a peer has reported that and this node had to stop. Otherwise
 * the store could take part again later, after the peers that detected it have restarted.
 */
import { HoldfastError } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Metadata, NodeId, Term } from '../../raft/index.ts';

/**
 * The code of the peer's rejection. `data-in-use`: another process runs on a copy of the store, and
 * acknowledges writes as this member from then on. `corrupt-data`: the store is an older copy of
 * itself. `wrong-cluster`: a restore has replaced the store's cluster.
 */
export type OutdatedBy = 'data-in-use' | 'corrupt-data' | 'wrong-cluster';

/**
 * The texts that mark a store as out of date. They are written to `votedFor`, which every store
 * persists. No node has such an id.
 */
const MARKS: Readonly<Record<OutdatedBy, string>> = {
  'data-in-use': 'superseded by another process on a copy of this store',
  'corrupt-data': 'older than what this store had acknowledged',
  'wrong-cluster': 'of a cluster that a restore has replaced',
};

const REASONS: Readonly<Record<OutdatedBy, string>> = {
  'data-in-use':
    'this store was copied, and another process has continued with the copy: this one is out of ' +
    'date',
  'corrupt-data':
    'this store is an older copy, put back in place of newer data: it lacks writes that it had ' +
    'acknowledged',
  'wrong-cluster': 'this store belongs to an old cluster, which a restored backup has replaced',
};

export async function markOutdated(store: LogStore, by: OutdatedBy): Promise<void> {
  // In term 0 the second text is the mark of an incomplete copy.
  const term = Math.max(store.getMetadata().term, 1) as Term;
  await store.storeMetadata({ term, votedFor: MARKS[by] as NodeId });
}

/**
 * Checks that the store was not marked as out of date.
 * @throws HoldfastError `corrupt-data`
 */
export function checkNotOutdated({ votedFor }: Metadata): void {
  for (const by of Object.keys(MARKS) as OutdatedBy[]) {
    if (votedFor !== MARKS[by]) continue;
    const how =
      by === 'data-in-use'
        ? 'If the other process still runs, add this node under a new id. Otherwise start it'
        : 'Start the node';
    const remedy =
      `Move this store aside. ${how} with an empty store and either all members in --peers, or ` +
      '--join (neither if it uses discovery): it then resyncs from the leader. If you need the ' +
      'old data, `backupStore` or `holdfast recover` makes a backup of it';
    throw new HoldfastError('corrupt-data', `${REASONS[by]}. ${remedy}`);
  }
}
