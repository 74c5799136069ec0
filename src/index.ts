/// <reference types="node" preserve="true" />
/**
 * Holdfast is a Raft key-value store with locks, which you embed in your Node.js processes.
 *
 * ```ts
 * import { Holdfast } from 'holdfast';
 *
 * const node = Holdfast.service('shop');
 * const { registry } = node;
 * await node.start();
 *
 * await registry.lock('runs'); // Callers take turns, in all processes.
 * try {
 *   const record = await registry.get('runs');
 *   const count = Number(record?.text() ?? 0) + 1;
 *   await registry.put('runs', String(count), { ttl: '1h' });
 *   await registry.persist('runs'); // Removes the TTL.
 *   console.log(`run ${count}`);
 * } finally {
 *   await registry.unlock('runs');
 * }
 *
 * await node.stop();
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
export type { LogFields, Logger, StateEntry } from './base/index.ts';
export { defaultLimits, type RegistryLimits } from './registry/index.ts';

/*
 * Log stores. `FileLogStore` and `MemoryLogStore` need no driver. To write your own, implement
 * `ByteStore`, and pass it to `logStoreOn`. `holdfast/conformance` checks the result.
 */
export {
  BackedLogStore,
  BlockBackend,
  copyLogStore,
  corruptDataError,
  dataDirectoryError,
  decodeRecord,
  dumpLog,
  encodeRecord,
  FileLogStore,
  lockDirectory,
  logStoreOn,
  makeDirectory,
  MemoryLogStore,
  syncDirectory,
  verifyBlock,
  verifyChunk,
  verifyRecord,
  type BasicBlockMedium,
  type BasicLogStore,
  type Block,
  type BlockChange,
  type BlockMedium,
  type ByteStore,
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
