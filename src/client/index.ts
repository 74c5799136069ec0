/// <reference types="node" preserve="true" />
/**
 * The network client.
 *
 * ```ts
 * import { connect } from 'holdfast/client';
 *
 * await using client = await connect({ endpoints: ['10.0.0.1:7400', '10.0.0.2:7400'] });
 * await client.registry.put('config/rate', '100');
 * ```
 */
export { connect, statusOf, type HoldfastClient, type NewMember } from './connect.ts';
export { joinToken } from './join-token.ts';
export { inspectBackup, saveBackup, type BackupReport } from './backup/backup-file.ts';
export type { BackupSource } from './backup/backup-source.ts';
export type { BackupMetadata } from '../protocol/index.ts';
export type { CallEvent } from './link/call-events.ts';
export type { EndpointStatus } from './link/probe.ts';
export { systemClientEnvironment, type ClientEnvironment } from './time/environment.ts';
export { PermanentError } from './jobs/run.ts';
export { compare } from './transactions/compares.ts';
export { op } from './transactions/operations.ts';
export { branches } from './transactions/transaction.ts';
export { codecs } from './values/codecs.ts';
export { parseDuration } from './values/arguments.ts';
export type * from './api/access.ts';
export type * from './api/backup.ts';
export type * from './api/common.ts';
export type * from './api/connect.ts';
export type * from './api/elections.ts';
export type * from './api/hash-trees.ts';
export type * from './api/history.ts';
export type * from './api/jobs.ts';
export type * from './api/keys.ts';
export type * from './api/limits.ts';
export type * from './api/locks.ts';
export type * from './api/machine-events.ts';
export type * from './api/machines.ts';
export type * from './api/maps.ts';
export type { StandardSchema } from '../base/standard-schema.ts';
export type * from './api/notices.ts';
export type * from './api/registry.ts';
export type * from './api/session-list.ts';
export type * from './api/sessions.ts';
export type * from './api/tables.ts';
export type * from './api/transactions.ts';
export type * from './api/typed-registry.ts';
export type * from './api/verify.ts';
export type * from './api/watches.ts';
export {
  HoldfastError,
  type Consistency,
  type EntryKey,
  type ErrorCode,
  type Outcome,
  type ReplicaRole,
  type ReplicaState,
  type BackupStatus,
  type ReplicaStatus,
  type ReplicaSummary,
  type Recovery,
  type StateDifference,
  type StateGroup,
  type ErrorFields,
  type ErrorReason,
  type ValueIssue,
} from '../base/index.ts';
export type {
  ClientInfo,
  ClusterPermission,
  EdgeType,
  LockMode,
  NameKind,
  SessionEnd,
  TreeHash,
  Verb,
} from '../registry/schema/index.ts';
export type { MemberStatus, StatusReport } from '../protocol/index.ts';
export type { ClientProgram } from '../wire/index.ts';
