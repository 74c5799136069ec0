export * from './runtime/contract.ts';
export type { DatedState } from './runtime/dated-state.ts';
export type { OwnState } from './runtime/own-state.ts';
export type { CommandEvent } from './runtime/command-events.ts';
export { pollForLeader } from './calls/poll-for-leader.ts';
export { defaultSettings, NODE_SETTING_TABLE, type NodeSettings } from './runtime/settings.ts';
export type { LogBudget } from './runtime/settings.ts';
export { checkProtection, protectionIn } from './runtime/protection.ts';
export type { PortProtection, Protection } from './runtime/protection.ts';
export { restoreError, restoreFrom } from './disk/restore.ts';
export { replayStore, type ReplayedLog } from './apply/replay.ts';
export { appliedIndexOf, isResumable } from './apply/resume.ts';
export { captureState, type StateCapture } from './snapshots/state-capture.ts';
export { SKIP_TOKEN } from './apply/skip-token.ts';
export { isToBeEmptied } from './members/member-updater.ts';
export { checkNotOutdated, markOutdated, type OutdatedBy } from './members/outdated-store.ts';
export { beginSuccessor, LOST_WRITES, type Survivor } from './bootstrap/take-over.ts';
export { storedAgreement } from './bootstrap/bootstrap-agreement.ts';
export { grewFrom, newClusterId, wasBootstrappedBy } from './bootstrap/shared-settings.ts';
export { NodeLogger } from './runtime/node-logger.ts';
export { bootstrapStatus, createNode, type CreatedNode } from './node.ts';
export {
  EMPTY_SEED_INDEX,
  findSeed,
  isSeed,
  leadOf,
  writeSeed,
  type Seed,
  type SeedOptions,
} from './bootstrap/seed.ts';
export { CallTiming, type CallStages } from './runtime/call-timing.ts';
export type { ClusterView, LeaderSide } from './runtime/leader-side.ts';
export type { ServiceUpgrades } from './runtime/service-upgrades.ts';
export { SlowMachineMonitor } from './runtime/slow-machine.ts';
export * from './runtime/state-machine.ts';
export { systemEnvironment } from './runtime/system-environment.ts';
