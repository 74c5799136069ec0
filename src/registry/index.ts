/**
 * The locking registry: the replicated state machine, and the schema of its commands and queries.
 */
export * from './schema/index.ts';
export type { HostedMachine, MachineCall, HostedObserver, MachineSize } from './hosted-machines.ts';
export type { Caller } from './machine-caller.ts';
export type * from './hosted-jobs.ts';
export type * from './hosted-state.ts';
export { OWN_PROGRAM, RejectedCall } from './machine-caller.ts';
export { SnapshotImage } from './snapshot/seed.ts';
export { BLOCK_MARK } from './snapshot/snapshot-format.ts';
export type { OpenSessions } from './authorization/authorization-state.ts';
export { authorize } from './authorization/authorize.ts';
export {
  ADMIN,
  BACKUP,
  NOTHING,
  OPERATE,
  own,
  seeLock,
  type Requirements,
} from './authorization/permissions.ts';
export { READ_ALL, readKey, readRange } from './authorization/raw-key-permissions.ts';
export { commandsInBatch, opensSession } from './schema/codec/command.ts';
export type { LargeRevision, RegistryCounts } from './node-contract.ts';
export type { EventFeed } from './event-feed.ts';
export type { RegistryView } from './registry-view.ts';
export { shedding } from './shedding.ts';
export { RegistryStateMachine } from './state-machine.ts';
export type { Steps } from './steps.ts';
export type { LeaderDates } from './store/leader-dates.ts';
export { valueBytes } from './store/key-version.ts';
export { GUEST, NODE, ROOT, type Rights } from './store/rights.ts';
export { EXCLUSIVE } from './store/lock-queue-entry.ts';
export type { Downtime } from './leader/leases.ts';
