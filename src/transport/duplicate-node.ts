/**
 * Two processes that run on copies of one store, because its directory was copied or its host
 * cloned. Both would vote and acknowledge as one member, so only one of them may be connected.
 */
import type { Rejection } from '../wire/index.ts';
import type { PeerIdentity } from './contract.ts';

/** Whether two hellos come from different starts of one store. Release 0.1.0 sends no start id. */
export function isSameStore(a: PeerIdentity, b: PeerIdentity): boolean {
  if (a.id !== b.id || a.storeId !== b.storeId) return false;
  return a.start !== undefined && b.start !== undefined && a.start.startId !== b.start.startId;
}

/** The rejection for the process that has to stop. */
export function duplicateNodeRejection({ id, storeId }: PeerIdentity): Rejection {
  const reason =
    `another process runs on a copy of the store ${storeId} of '${id}', and continues: the ` +
    `node runs twice. The data of this process are out of date: empty its data directory`;
  return { code: 'data-in-use', reason };
}
