/** One of many identical processes: finds or bootstraps its cluster, and follows the leader. */
export type { FixedList, HostedNode, NodeStart, ReplicaHost, ReplicaSettings } from './contract.ts';
export type { LogPosition, ReplicaBackups, StoreEdit } from './contract.ts';
export { IdleStore, type StoreOwner } from './idle-store.ts';
export { isOpeningStore, obstacleAmong, survivorsOf, type Obstacle } from './outage.ts';
export { Replica } from './replica.ts';
export { OWN_SEED_ADDRESS, writeEmptySeed, readStoredMember } from './stored-member.ts';
export type { StoredMember } from './stored-member.ts';
