/** The work of `backupStore`, which is loaded with the code of a node. */
import { HoldfastError, WrongProgramError } from '../base/index.ts';
import { saveBackup } from '../client/index.ts';
import { NodeLogger, systemEnvironment, type NodeId, type StateMachine } from '../node/index.ts';
import { encodeBackup } from '../protocol/index.ts';
import { readStoredMachine, readStoredRegistry, type ServerOptions } from '../server/index.ts';
import { guardedMachine } from './guarded-machine.ts';

export interface StoreBackupOptions extends Pick<ServerOptions, 'log' | 'logLevel'> {
  /** The store of a stopped node. It is closed again afterwards. */
  readonly store: ServerOptions['store'];
  /** The file to write. */
  readonly file: string;
  /** Overwrite the file if it exists. */
  readonly force?: boolean;
  /** The name of the cluster, which a store does not record; `holdfast` by default. */
  readonly clusterName?: string;
  /** The cluster's state machines beside the registry, as its nodes were started with them. */
  readonly machines?: NonNullable<ServerOptions['machines']>;
  /**
   * For a node that was started with `stateMachine`: a new, empty one, in which the state is built.
   * Do not give it the node's own database.
   */
  readonly stateMachine?: StateMachine;
  /** The tokens of commands or timers in the log that cannot be applied, as in `Holdfast.start`. */
  readonly skipEntries?: readonly string[];
}

export interface StoreBackup {
  /** The id of the cluster that the node belonged to. */
  readonly clusterId: string;
  /** The id of the node. */
  readonly node: string;
  /** The node's address in the stored membership. */
  readonly address: string;
  /** The ids of all members in the stored membership. */
  readonly members: readonly string[];
  /**
   * The term of the last log entry; `index` is that entry's index. Of several surviving stores,
   * restore the most up-to-date one: highest term first, then highest index. It has every write
   * that any of them knows to be acknowledged. Do not choose by `revision`.
   */
  readonly term: number;
  readonly index: number;
  /** 0 for a machine in place of the registry. */
  readonly revision: number;
  /** The size of the backup file, in bytes. */
  readonly bytes: number;
}

export async function saveStoreBackup(options: StoreBackupOptions): Promise<StoreBackup> {
  const { store, file, stateMachine, force = false, clusterName = 'holdfast' } = options;
  let stored: Awaited<ReturnType<typeof readStoredRegistry>> | undefined;
  try {
    const environment = systemEnvironment(new NodeLogger(options));
    stored = await (stateMachine === undefined
      ? readStoredRegistry(options, environment)
      : readStoredMachine(options, guardedMachine(stateMachine), environment));
    const { storeId, membership, revision, term, index, time, chunks } = stored;
    const members = Object.entries(membership?.members ?? {});
    const self = members.find(([, member]) => member.storeId === storeId);
    if (membership === undefined || self === undefined) {
      const text =
        'this store holds no data of a cluster: there is nothing to back up. Check its path';
      throw new HoldfastError('configuration-mismatch', text);
    }
    const [node, { address }] = self;
    const { clusterId } = membership;
    const origin = {
      clusterName,
      clusterId,
      node: node as NodeId,
      revision,
      index,
      clusterTime: time,
    };
    const machineVersion = stateMachine && stored.version;
    const backup = encodeBackup({ ...origin, savedAt: Date.now() }, chunks, machineVersion);
    const bytes = await saveBackup(backup, file, { force });
    const ids = members.map(([id]) => id);
    return { clusterId, node, address, members: ids, term, index, revision, bytes };
  } catch (error) {
    if (!(error instanceof WrongProgramError)) throw error;
    const remedy = 'give `backupStore` the same `machines` option that the nodes start with';
    throw new HoldfastError('wrong-version', `${error.lack}: ${remedy}`, { cause: error });
  } finally {
    await store.close();
    await stored?.end?.();
  }
}
