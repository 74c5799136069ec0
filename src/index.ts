/// <reference types="node" preserve="true" />
/**
 * Holdfast: Raft consensus in your process, driving a locking registry over the log store you
 * choose.
 *
 * ```ts
 * import { Holdfast } from 'holdfast';
 * import { SqliteLogStore } from 'holdfast/adapters/sqlite';
 *
 * await using node = await Holdfast.start({
 *   id: 'a',
 *   peers: { a: '10.0.0.1:7400', b: '10.0.0.2:7400', c: '10.0.0.3:7400' },
 *   store: new SqliteLogStore({ path: 'data/a.db' }),
 * });
 * await node.registry.put('config/rate', '100', { ttl: '10m' });
 * await node.registry.withLock('jobs/nightly', { wait: '5s' }, async ({ token, signal }) => {
 *   await runNightlyJob({ fencingToken: token, signal });
 * });
 * ```
 */
export * from './embed/index.ts';
export * from './machine/index.ts';
export * from './client/index.ts';
export {
  formatMetrics,
  METRICS_CONTENT_TYPE,
  type Labels,
  type Metric,
  type MetricType,
  type Sample,
} from './metrics/index.ts';
export { DEFAULT_SERVICE_LIMITS, type ServerTls, type ServiceLimits } from './server/index.ts';
export {
  defaultSettings,
  type AppliedCommand,
  type ApplyContext,
  type BasicStateMachine,
  type CommandEvent,
  type ComparedMember,
  type EntryParts,
  type Environment,
  type LeaderSide,
  type LogLevel,
  type MachineMemory,
  type MachinePerformance,
  type MachineRepair,
  type MachineServerHooks,
  type MachineVersioning,
  type MachineVersionStatus,
  type NodeSettings,
  type NodeStatus,
  type SnapshotContext,
  type SnapshotFailure,
  type StateMachine,
  type StateVerification,
} from './node/index.ts';
export type { StateEntry } from './base/index.ts';
export { defaultLimits, type RegistryLimits } from './registry/index.ts';

/*
 * Log stores. `FileLogStore` and `MemoryLogStore` need no driver. To write your own, implement
 * `BlockMedium`, and wrap it: `new BackedLogStore(new BlockBackend(medium))`.
 * `holdfast/conformance` checks the result.
 */
export {
  BackedLogStore,
  BlockBackend,
  copyLogStore,
  corruptData,
  corruptDataError,
  dataDirectoryError,
  decodeRecord,
  encodeRecord,
  FileLogStore,
  lockDirectory,
  makeDirectory,
  MemoryLogStore,
  syncDirectory,
  unusablePlace,
  verifyBlock,
  verifyChunk,
  verifyRecord,
  type BasicBlockMedium,
  type BasicLogStore,
  type Block,
  type BlockChange,
  type BlockMedium,
  type CorruptionDetails,
  type DirectoryLock,
  type FileLogStoreOptions,
  type KeyRange,
  type LogBackend,
  type LogChange,
  type LogDump,
  type LogStore,
  type LogStoreMaintenance,
  type LogStoreShortcuts,
  type LogStoreState,
  type MediumPerformance,
  type MediumTailCheck,
  type OpenOptions,
  type OwnershipCheck,
  type RecordName,
  type RecoveredLog,
  type SnapshotReader,
  type StoredRecord,
  type StoredSnapshot,
  type StoredState,
  type WriteBatch,
} from './log-store/index.ts';
export type {
  Entry,
  EntryType,
  LogIndex,
  Member,
  Membership,
  Metadata,
  NodeId,
  SnapshotMeta,
  Term,
  TermRun,
} from './raft/index.ts';
