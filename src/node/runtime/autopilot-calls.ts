import type { ReplicaSummary } from '../../base/index.ts';
import type { Seal } from '../../raft/index.ts';
import type { Offer, Placement } from '../../transport/index.ts';

/** The calls that a replica makes to its node. */
export interface AutopilotCalls {
  /**
   * Handles a replica's offer to join, and returns its assigned role. The replica belongs to this
   * cluster, or to none yet. Returns undefined unless this node leads.
   */
  place(offer: Offer): Placement | undefined;
  /** All replicas; undefined unless this node leads. */
  replicas(): readonly ReplicaSummary[] | undefined;
  /**
   * Reports that a replica of this cluster was found at this address, which the membership may
   * lack.
   */
  peerAt(id: string, address: string): void;
  /** Whether the cluster rejects writes, since it is new or recovered, and has one voter. */
  readonly lacksVoters: boolean;
  /** The seal in this node's log. While it is `closed`, the node accepts no write as the leader. */
  readonly seal: Seal | undefined;
  /**
   * Has this leader write the seal to its log soon, or once the cluster's level has seals. Returns
   * whether there is nothing to wait for.
   */
  setSeal(seal: Seal): boolean;
}
