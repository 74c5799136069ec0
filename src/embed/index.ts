/** Nodes in this process, with the registry or with your own state machine. */
export { Holdfast, type CheckedOptions } from './holdfast.ts';
export type {
  RegistryNodeOptions,
  ReplicaOptions,
  ServeThreadOptions,
  ServiceOptions,
  StartOptions,
  StateMachineNodeOptions,
  ThreadOptions,
} from './setup/options.ts';
export type { EmbeddedNode, WaitOptions } from './embedded-node.ts';
export type { BackupStorage, StoredFile } from '../backups/index.ts';
export type { AutoBackupOptions } from './setup/backup-options.ts';
export { backupStore } from './backup-store.ts';
export type { StoreBackup, StoreBackupOptions } from './save-store-backup.ts';
export { restoreBackup } from './restore-backup.ts';
export type { RestoredBackup, RestoreOptions } from './restore.ts';
export type { EtcdImport } from './restore-source.ts';
export type { CertificateTexts } from '../transport/index.ts';
export type { SecretOptions } from './setup/ports.ts';
export type { HttpOptions } from './setup/http-options.ts';
export type { LeadingNode, NodeLeadership, LeadershipOptions } from './leaderships.ts';
export type {
  EffectLimits,
  Finish,
  LocalDefinition,
  LocalMachine,
  NodeThread,
} from './local-machines.ts';
export type { StopOptions } from './handle.ts';
export type { HoldfastNode } from './registry-node.ts';
export type { DiscoveryOptions } from './setup/discovery.ts';
export type { HoldfastService, ServiceStatus } from './service/api.ts';
export type { Drain } from './shutdown/drains.ts';
export type { ShutdownOptions } from './shutdown/options.ts';
export type { QueryOptions, StateMachineNode, StateVerifyOptions } from './state-machine-node.ts';
export type { TestJobsOptions } from './testing/test-clock.ts';
export { testJobs, type TestJobs } from './testing/test-jobs.ts';
export { testService, type TestService, type TestServiceOptions } from './testing/test-service.ts';
