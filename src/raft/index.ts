export * from './contract.ts';
export * from './types.ts';
export { makeEntry, NO_BYTES, NO_INDEX, NO_TERM } from './entry.ts';
export {
  emptyMembership,
  initialMembership,
  bootstrapSnapshot,
  abandonedStoreId,
  hasStore,
  isJoint,
  isMember,
  isVoter,
  levelOf,
  FIRST_MACHINE_VERSION,
  machineVersionOf,
  memberOf,
  raisesVersions,
  sameMembership,
} from './membership.ts';
export { decodeMembership, encodeMembership } from './membership-codec.ts';
export { majority } from './quorum.ts';
export { Raft } from './raft.ts';
