/** Writes the state with which a new cluster begins, for a replica and for one machine. */
import type { AutoBackups } from '../../backups/index.ts';
import type { BackupSource } from '../../client/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Environment } from '../../node/index.ts';
import {
  OWN_SEED_ADDRESS,
  writeEmptySeed,
  writeOrigin,
  type Origin,
  type StoreOwner,
} from '../../replica/index.ts';
import { restoreForReplica } from '../restore.ts';

export interface StoreWriter extends StoreOwner {
  readonly backups: AutoBackups | undefined;
  readonly restore: string | undefined;
  /** Opens the backup that `restore` names. By default that is a file. */
  readonly openRestore?: (given: string) => Promise<BackupSource>;
  readonly emptyState: () => AsyncIterable<Uint8Array>;
}

export function writeFirstState(
  store: LogStore,
  { id, clusterName, backups, restore, openRestore, emptyState }: StoreWriter,
  environment: Environment,
): Promise<Origin> {
  const facts = { hasBackup: backups?.hasBackup === true, hasFile: restore !== undefined };
  return writeOrigin(facts, {
    backup: () => backups?.writeSeed(store, id),
    file: async () => {
      const file = (await openRestore?.(restore!)) ?? restore!;
      await restoreForReplica({ file, store, id, clusterName, peers: { [id]: OWN_SEED_ADDRESS } });
    },
    empty: () => writeEmptySeed(store, { id, clusterName }, emptyState(), environment),
  });
}
