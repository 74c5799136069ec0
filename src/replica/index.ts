/** One of many identical processes: finds or bootstraps its cluster, and follows the leader. */
export type { FixedList, HostedNode, NodeStart, ReplicaHost, ReplicaSettings } from './contract.ts';
export type { ReplicaBackups, StoredState, StoreEdit } from './contract.ts';
export type { Seal } from '../raft/index.ts';
export { WITHOUT_PEERS } from './gate-view.ts';
export type { GatedHost, GateView, GateWait, LogPosition, Verdict, Yield } from './gate-view.ts';
export { IdleStore, type StoreOwner } from './idle-store.ts';
export { NEEDS_REVERT } from './notices.ts';
export { chooseOrigin, writeOrigin, type Origin, type OriginFacts } from './origin.ts';
export { isOpeningStore, obstacleAmong, survivorsOf, type Obstacle } from './outage.ts';
export { Replica } from './replica.ts';
export {
  checkUnsealed,
  endOf,
  membershipsOf,
  OWN_SEED_ADDRESS,
  writeEmptySeed,
  readStoredMember,
} from './stored-member.ts';
export type { StoredMember } from './stored-member.ts';
