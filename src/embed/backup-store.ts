/** Backs up the store of a stopped node, for when no running cluster is left. */
import { checkKnownOptions, HoldfastError, optionNames } from '../base/index.ts';
import { nodeCode } from './node-loader.ts';
import type { StoreBackup, StoreBackupOptions } from './save-store-backup.ts';
import { checkMachine } from './setup/machine-option.ts';

const NAMES = optionNames<StoreBackupOptions>({
  store: true,
  file: true,
  force: true,
  clusterName: true,
  machines: true,
  stateMachine: true,
  skipEntries: true,
  log: true,
  logLevel: true,
});

/**
 * Writes a backup of everything that a stopped node's store holds, to the end of its log. Use it
 * when a majority of the nodes is permanently lost: `restoreBackup` creates a new cluster from it.
 *
 * The backup lacks writes that this node never received, though a majority may have acknowledged
 * them. It includes the last writes of the log, though they may never have been acknowledged.
 *
 * @throws HoldfastError `data-in-use` while the node runs; `configuration-mismatch` when the store
 * never belonged to a cluster, or only one of its node and this call has `stateMachine`;
 * `corrupt-data`; `wrong-version` when `machines` lacks one that the cluster uses; `internal` at an
 * entry that cannot be applied; `invalid-argument`; and the errors of `saveBackup`.
 *
 * @example
 * await backupStore({ store: new SqliteLogStore({ path: 'data/a.db' }), file: 'rescued.hfb' });
 */
export async function backupStore(options: StoreBackupOptions): Promise<StoreBackup> {
  checkOptions(options);
  const { saveStoreBackup } = await nodeCode.load();
  return await saveStoreBackup(options);
}

function checkOptions(options: StoreBackupOptions): void {
  checkKnownOptions('backupStore', options, NAMES);
  if (options.stateMachine === undefined) return;
  checkMachine(options.stateMachine);
  if (options.machines === undefined) return;
  const text = '`machines` run beside the registry, which `stateMachine` replaces: give only one';
  throw new HoldfastError('invalid-argument', `backupStore: ${text}`);
}
