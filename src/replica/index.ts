/** One of many identical processes: finds or bootstraps its cluster, and follows the leader. */
export type { HostedNode, NodeStart, ReplicaHost, ReplicaSettings } from './contract.ts';
export { Replica } from './replica.ts';
export { StoreLock } from './store-lock.ts';
export { OWN_SEED_ADDRESS, writeEmptySeed, readStoredMember } from './stored-member.ts';
