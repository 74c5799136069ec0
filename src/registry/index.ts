/**
 * The locking registry: the replicated state machine, and the language of its commands and queries.
 */
export * from './schema/index.ts';
export type {
  Caller,
  Guest,
  GuestCall,
  GuestObserver,
  GuestReader,
  GuestSize,
} from './hosted-machines.ts';
export { OWN_PROGRAM, RefusedCall } from './hosted-machines.ts';
export { describeDivergence } from './machine-digests.ts';
export { SnapshotImage } from './snapshot/seed.ts';
export type { OpenSessions } from './authorization/authorization-state.ts';
export { judge } from './authorization/authorize.ts';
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
export { joinedIn } from './schema/codec/command.ts';
export { LOGIN_TERMS_LEVEL } from './schema/codec/rights.ts';
export type { LargeRevision, RegistryContext, RegistryCounts } from './node-contract.ts';
export { RegistryStateMachine } from './state-machine.ts';
export type { Steps } from './steps.ts';
export { type EventsSince } from './store/history.ts';
export type { NotedDates } from './store/leader-dates.ts';
export { valueBytes } from './store/key-version.ts';
export { GUEST, NODE, ROOT, type Rights } from './store/rights.ts';
export { EXCLUSIVE } from './store/lock-terms.ts';
