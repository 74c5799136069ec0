/**
 * Detects two processes that run on copies of one store, because its directory was copied or its
 * host cloned. Both would vote and acknowledge as the same member, so only one may be connected.
 */
import type { Rejection } from '../wire/index.ts';
import type { PeerIdentity } from './contract.ts';

/**
 * Whether two identities have the same node and store id, but come from different process starts.
 */
export function isSameStore(a: PeerIdentity, b: PeerIdentity): boolean {
  return a.id === b.id && a.storeId === b.storeId && a.start.startId !== b.start.startId;
}

/** Returns the rejection for the duplicate process, which has to stop. */
export function duplicateNodeRejection({ id, storeId, address }: PeerIdentity): Rejection {
  const reason =
    `two processes run as '${id}', on copies of the store ${storeId}, and one has taken over. ` +
    `The one that stops with data-in-use (it advertises ${address}) is out of date: do not start ` +
    'it on that store again. To use it as a further node, move its data aside, and add it under ' +
    'a new id (`holdfast member add`; a node that uses discovery joins by itself)';
  return { code: 'data-in-use', reason };
}
