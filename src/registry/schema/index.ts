/**
 * The schema that clients, servers and the log share: the registry's types, the keys of its
 * records, and the encoding of commands, queries and responses. Clients and the protocol import no
 * other part of the registry.
 */
export * from './codec/index.ts';
export { ANY_TOKEN } from './codec/fence.ts';
export type * from './basics.ts';
export { COMMON_NAME_PREFIX, GUEST, NODE, ROOT } from './built-in-rights.ts';
export { decodeSessionMetadata, encodeSessionMetadata, type ClientInfo } from './client-info.ts';
export * from './clock-steps.ts';
export {
  CLUSTER_LIMIT_TABLE,
  defaultLimits,
  MAX_TXN_DEPTH,
  type RegistryLimits,
} from './cluster-limits.ts';
export * from './job-requests.ts';
export * from './job-types.ts';
export { derivedLease, leaseWith, NO_LEASE } from './lease-id.ts';
export { checkNamedLimits, limitsAt, resolveLimits } from './limits.ts';
export * from './machine-kinds.ts';
export type * from './machine-types.ts';
export * from './timer-record.ts';
export { decodeMapOptions } from './map-definition.ts';
export type * from './map-types.ts';
export * from './past-types.ts';
export type * from './put-types.ts';
export type * from './query-types.ts';
export { QUEUE_KEY_PREFIX, parseQueueKey, queueEntryKey, queueKey } from './lock-queue-keys.ts';
export {
  suffixAfterName,
  entryEdgePrefix,
  eventsEnd,
  eventsKey,
  FIRST_CLIENT_KEY,
  isReserved,
  KIND_LENGTH,
  MAP_PREFIX,
  MAX_NAME_BYTES,
  mapEntryPrefix,
  mapKey,
  mapMarkKey,
  mapRangeEnd,
  nameIn,
  datedTimerKey,
  deadLetterKey,
  eventOrderKey,
  machineOfEvents,
  timerKey,
  noticeKey,
  noticePrefix,
  NUMBER_DIGITS,
  entryOfEdge,
  reservedKind,
  type ReservedKind,
  TABLE_PREFIX,
  tableEntryPrefix,
  tableInKey,
  tableKey,
  TREE_SESSIONS,
} from './reserved-keys.ts';
export { findNamed, isOwnName, NameIndex } from './name-lookup.ts';
export type * from './rights-types.ts';
export type * from './snapshot-types.ts';
export type * from './table-types.ts';
export {
  compareTrees,
  TreeNotComparable,
  type KeyDifference,
  type TreeDifference,
} from './tree-compare.ts';
export * from './tree-types.ts';
export type * from './types.ts';
export * from './opening-types.ts';
