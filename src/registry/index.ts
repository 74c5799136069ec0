/**
 * The locking registry: the replicated state machine, and the language of its commands and queries.
 */
export * from './language/index.ts';
export type { Caller, Guest, GuestCall, GuestObserver, GuestReader, GuestSize } from './guest.ts';
export { OWN_PROGRAM, RefusedCall } from './guest.ts';
export { describeDivergence } from './machine-digests.ts';
export { SnapshotImage } from './snapshot/seed.ts';
export type { OpenSessions } from './needs/circumstances.ts';
export { judge } from './needs/judge.ts';
export { ADMIN, BACKUP, NOTHING, OPERATE, own, seeLock, type Requirements } from './needs/need.ts';
export { READ_ALL, readKey, readRange } from './needs/raw-keys.ts';
export { joinedIn } from './language/codec/command.ts';
export { LOGIN_TERMS_LEVEL } from './language/codec/rights.ts';
export type { LargeRevision, RegistryContext, RegistryCounts } from './replica.ts';
export { RegistryStateMachine } from './state-machine.ts';
export type { Steps } from './steps.ts';
export { type EventsSince } from './store/history.ts';
export type { NotedDates } from './store/noted-dates.ts';
export { valueBytes } from './store/key-version.ts';
export { GUEST, NODE, ROOT, type Rights } from './store/rights.ts';
export { EXCLUSIVE } from './store/lock-terms.ts';
