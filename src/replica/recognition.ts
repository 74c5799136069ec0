/**
 * Decides what the response of another replica means for a replica that has a cluster.
 *
 * Reaching a replica proves little: a stale record may list an address that another service has by
 * now, and that service may even have begun with a copy or a backup of this one. So a replica
 * yields only to one that its own discovery lists.
 */
import { replaces } from '../base/index.ts';
import type { NodePosition, OfferResponse } from '../transport/index.ts';

export type Relation =
  /** A replica of the same cluster, or of none yet. */
  | 'peer'
  /** This process, under another address. */
  | 'self'
  /** A process on a copy of this store. This one has to stop, or `inferior-copy`: the other. */
  | 'superior-copy'
  | 'inferior-copy'
  /** A replica of the cluster that has replaced this one. */
  | 'successor'
  /** Like `successor`, but its discovery has not listed this replica yet. */
  | 'possible-successor'
  /** A replica of a cluster that this one has replaced. It is about to stop or to join. */
  | 'ancestor'
  | 'other-cluster'
  /** A replica of another cluster that discovery does not list. */
  | 'unrelated';

export interface OwnIdentity {
  readonly id: string;
  readonly startId: string;
  readonly clusterId: string;
  readonly node: NodePosition | undefined;
}

/** @param isListed whether discovery lists the responder, or another replica of its cluster */
export function relationOf(own: OwnIdentity, other: OfferResponse, isListed: boolean): Relation {
  const { clusterId, startId } = other;
  if (other.id === own.id) {
    // Without a start id the process has ended, and may have left this very store.
    if (startId === undefined || startId === own.startId) return 'self';
    if (clusterId === own.clusterId) {
      if (!isListed) return 'unrelated';
      return yieldsTo(own, startId, other.node) ? 'superior-copy' : 'inferior-copy';
    }
  }
  if (clusterId === '' || clusterId === own.clusterId) return 'peer';
  if (!isListed) return 'unrelated';
  if (replaces(own.clusterId, clusterId)) return 'ancestor';
  if (!replaces(clusterId, own.clusterId)) return 'other-cluster';
  return other.listsSender === true ? 'successor' : 'possible-successor';
}

/**
 * Whether this replica has to stop for another one on a copy of its store. A replica without a node
 * yields to one with a node, and a sole voter to a member of a larger cluster. Between equals the
 * later start yields, unless both have other voters, which then decide.
 */
function yieldsTo(own: OwnIdentity, startId: string, node: NodePosition | undefined): boolean {
  const ownRank = rankOf(own.node);
  const otherRank = rankOf(node);
  if (ownRank !== otherRank) return ownRank < otherRank;
  return ownRank < 2 && own.startId > startId;
}

function rankOf(node: NodePosition | undefined): number {
  return Math.min(2, node?.voters ?? 0);
}
