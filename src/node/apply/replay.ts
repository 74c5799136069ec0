import { HoldfastError } from '../../base/index.ts';
import { checkComplete, type LogStore } from '../../log-store/index.ts';
import { decodeMembership, FIRST_MACHINE_VERSION } from '../../raft/index.ts';
import type { LogIndex, Membership, SnapshotMeta, Term } from '../../raft/index.ts';
import type { Environment, LogNoteKeeper } from '../runtime/contract.ts';
import { noteIn } from '../runtime/log-note.ts';
import { nextIteration } from '../runtime/runtime.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import { isSeed } from '../bootstrap/seed.ts';
import { EntrySkips } from './entry-skips.ts';
import { MachineCalls } from './machine-calls.ts';
import { restoreFrom, notifyVersions } from '../disk/restore.ts';

const BATCH_BYTES = 4 * 1024 * 1024;

export interface ReplayedLog {
  readonly storeId: string;
  /** The last membership; undefined for a store that never belonged to a cluster. */
  readonly membership: Membership | undefined;
  /** The index of the last entry of the log. */
  readonly index: LogIndex;
  readonly term: Term;
  /** The cluster time of that entry, in ms. */
  readonly time: number;
  /** The version of the state machine that is active there. */
  readonly version: number;
}

interface ReplayOptions {
  /** Gets the data that leaders put into no-op entries. */
  readonly notes?: Pick<LogNoteKeeper, 'read'> | undefined;
  readonly skipEntries?: readonly string[] | undefined;
  /** May reject the open store before anything is replayed. */
  readonly check?: (store: LogStore) => Promise<void>;
}

/**
 * Replays a stopped node's store into a state machine, to the end of the log. It is unknown which
 * of the last entries were committed: all are applied, since dropping them could lose acknowledged
 * writes. Commands are rejected and skipped as on a node. The store stays open.
 */
export async function replayStore(
  store: LogStore,
  machine: StateMachine,
  environment: Environment,
  { notes, skipEntries = [], check }: ReplayOptions,
): Promise<ReplayedLog> {
  const newStoreId = environment.newId();
  const recovered = await store.open({ newStoreId });
  checkComplete(recovered);
  await check?.(store);
  const { storeId, snapshot, lastIndex } = recovered;
  let at: SnapshotMeta | undefined;
  let version = FIRST_MACHINE_VERSION;
  if (snapshot !== undefined) {
    // A bootstrap snapshot is empty, and no state machine reads it.
    at = snapshot.index === 0 ? snapshot : await restoreFrom(store, machine, environment);
    version = notifyVersions(machine, at);
  }
  if (storeId === newStoreId || (at !== undefined && isSeed(at.membership))) {
    const what =
      storeId === newStoreId
        ? 'nothing'
        : 'the result of a restore or recovery: start its cluster, stop this node, and repeat';
    // Delete an empty store that this call created, so that no node starts on it.
    if (storeId === newStoreId) await store.close().then(() => store.destroy());
    throw new HoldfastError('configuration-mismatch', `this store holds ${what}`);
  }
  let membership = at?.membership;
  let index = at?.index ?? (0 as LogIndex);
  let term = at?.term ?? (0 as Term);
  let time = at?.time ?? 0;
  const parts = new EntrySkips(skipEntries, environment, {
    clusterId: () => membership?.clusterId ?? '',
    inheritedIndex: () => lastIndex,
  });
  const calls = new MachineCalls(machine, environment, parts);
  while (index < lastIndex) {
    for (const entry of await store.slice((index + 1) as LogIndex, lastIndex, BATCH_BYTES)) {
      parts.open(entry);
      if (entry.type === 'membership') {
        membership = decodeMembership(entry.data);
        version = notifyVersions(machine, { ...entry, membership });
      } else if (entry.type === 'command') {
        calls.apply([entry], version, false);
        while (calls.isUnfinished) calls.resume(entry);
      } else {
        const note = noteIn(entry);
        if (note !== undefined) notes?.read(note, entry.time, entry.index);
      }
      ({ index, term, time } = entry);
    }
    await nextIteration(environment);
  }
  return { storeId, membership, index, term, time, version };
}
