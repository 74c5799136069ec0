/** Writes the state with which a new cluster begins, for a replica and for one machine. */
import type { AutoBackups } from '../../backups/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Environment } from '../../node/index.ts';
import {
  OWN_SEED_ADDRESS,
  writeEmptySeed,
  writeOrigin,
  type Origin,
  type StoreOwner,
} from '../../replica/index.ts';
import { sourceOfRestore } from '../find-backup.ts';
import { restoreForReplica } from '../restore.ts';
import { emptyRegistry, replayingInto } from '../../server/index.ts';
import type { NodeSetup } from '../setup/setup.ts';

export interface Founder extends StoreOwner {
  readonly backups: AutoBackups | undefined;
  readonly restore: string | undefined;
  readonly emptyState: () => AsyncIterable<Uint8Array>;
}

/** What a process needs to write to its store while no node runs on it. */
export function founderOf(
  { server, restore }: NodeSetup,
  backups: AutoBackups | undefined,
  environment: Environment,
): Founder {
  const newMachine = () => replayingInto(emptyRegistry(server), environment);
  const emptyState = () => emptyRegistry({ ...server, machines: [] }).snapshot();
  return { ...server, restore, backups, newMachine, emptyState };
}

export function writeFirstState(
  store: LogStore,
  { id, clusterName, backups, restore, emptyState }: Founder,
  environment: Environment,
): Promise<Origin> {
  const facts = { hasBackup: backups?.hasBackup === true, hasFile: restore !== undefined };
  return writeOrigin(facts, {
    backup: () => backups?.writeSeed(store, id),
    file: async () => {
      const file = await sourceOfRestore(restore!, environment);
      await restoreForReplica({ file, store, id, clusterName, peers: { [id]: OWN_SEED_ADDRESS } });
    },
    empty: () => writeEmptySeed(store, { id, clusterName }, emptyState(), environment),
  });
}
