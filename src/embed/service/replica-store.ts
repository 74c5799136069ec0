/** The store of a service's replica, and what follows from it. */
import { resolve } from 'node:path';
import { HoldfastError } from '../../base/index.ts';
import { MemoryLogStore, type LogStore } from '../../log-store/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { dateNow } from '../../system/index.ts';
import { nodeCode } from '../node-loader.ts';
import type { ResolvedDiscovery } from '../replica/options.ts';
import type { ServiceOptions } from './api.ts';
import { describeData, describeInstance, locationLog, usableStore } from './store-option.ts';

interface ReplicaStore {
  /** Where the data are, for the log. */
  readonly place: string;
  readonly isInMemory: boolean;
  readonly prepare: () => Promise<LogStore>;
}

/** @throws HoldfastError `invalid-argument` */
export function replicaStore(options: ServiceOptions, log: NodeLogger): ReplicaStore {
  const { data, store } = options;
  if (store && typeof store === 'object' && (data === undefined || store.kind === 'memory')) {
    const isInMemory = store.kind === 'memory';
    return { place: describeInstance(store), isInMemory, prepare: async () => store };
  }
  if (data !== undefined) {
    const prepare = async (): Promise<LogStore> => {
      const { ServiceStore } = await nodeCode.load();
      const usable = await usableStore(options, log);
      return await new ServiceStore(resolve(data), usable, locationLog(options, log)).prepare();
    };
    return { place: describeData(data, store), isInMemory: false, prepare };
  }
  if (store === undefined) {
    return { place: 'memory', isInMemory: true, prepare: async () => new MemoryLogStore() };
  }
  const remedy =
    'set HOLDFAST_DATA to a directory for this replica alone, or leave `store` out to use memory';
  throw new HoldfastError('invalid-argument', `store: a replica has no data directory: ${remedy}`);
}

/** Says whether a replica on a disk recovers a lost majority, and which variable decides that. */
export function describeRecovery(discovery: ResolvedDiscovery): string {
  const { isEphemeral, manualRecovery, createUntil } = discovery;
  const waits = 'It does not recover a lost majority by itself';
  if (manualRecovery) return `${waits}, because of HOLDFAST_MANUAL_RECOVERY`;
  if (dateNow() >= createUntil) return `${waits}, since HOLDFAST_CREATE allows no new cluster`;
  if (!isEphemeral)
    return `${waits}: if disks end with their replicas, set HOLDFAST_EPHEMERAL=true`;
  const until = Number.isFinite(createUntil) ? ', until the date in HOLDFAST_CREATE' : '';
  return `It recovers a lost majority by itself, because of HOLDFAST_EPHEMERAL${until}`;
}
