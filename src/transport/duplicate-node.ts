/**
 * Detects two processes that run on copies of one store, because its directory was copied or its
 * host cloned. Both would vote and acknowledge as the same member, so only one may be connected.
 */
import type { Rejection } from '../wire/index.ts';
import type { PeerIdentity } from './contract.ts';

/**
 * Whether two identities have the same node and store id, but come from different process starts.
 * Always false for release 0.1.0, which sends no start id.
 */
export function isSameStore(a: PeerIdentity, b: PeerIdentity): boolean {
  if (a.id !== b.id || a.storeId !== b.storeId) return false;
  return a.start !== undefined && b.start !== undefined && a.start.startId !== b.start.startId;
}

/** Returns the rejection for the duplicate process, which has to stop. */
export function duplicateNodeRejection({ id, storeId, address }: PeerIdentity): Rejection {
  const reason =
    `another process runs on a copy of the store ${storeId} of '${id}', and has taken over. ` +
    `The data of the replaced process, at ${address}, is out of date: empty its data directory, ` +
    'and start it with its peers or --join';
  return { code: 'data-in-use', reason };
}
