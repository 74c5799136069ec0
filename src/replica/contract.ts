/** The dependencies of a replica, so that a simulation can provide them. */
import type { Environment, JoinedCluster, RaftNode } from '../node/index.ts';
import type { Offer, OfferResult } from '../transport/index.ts';

export interface ReplicaSettings {
  readonly id: string;
  readonly address: string;
  readonly zone: string;
  readonly voters: number;
  /**
   * The date until which the replica may bootstrap a cluster, in ms since 1970. May be infinite.
   */
  readonly createUntil: number;
  /** The cluster whose data the replica's store holds at the start; '' for none. */
  readonly storedClusterId: string;
  readonly versions: Pick<Offer, 'release' | 'newestLevel' | 'holdsLevel' | 'machines'>;
}

export type NodeStart =
  /** Writes a seed to the empty store, and becomes the only voter of a new cluster. */
  | { readonly type: 'bootstrap' }
  /** Waits with an empty store until the leader replicates the data to it. */
  | { readonly type: 'join'; readonly cluster: JoinedCluster }
  /** Continues on a store that holds data. */
  | { readonly type: 'resume' };

/** A node that starts or runs. If it fails, the host calls `Replica.fail`. */
export interface HostedNode {
  /** The Raft node; briefly undefined after `startNode` returns. */
  readonly raft: RaftNode | undefined;
  /** Stops the node and closes the store. A node that was removed need not save its state. */
  stop(isRemoved: boolean): Promise<void>;
}

export interface ReplicaHost {
  readonly environment: Environment;
  /** The addresses of all replicas, as far as discovery knows them. */
  discover(): Promise<readonly string[]>;
  /**
   * Sends an offer (this replica's address, versions and state), and calls `done` once,
   * asynchronously, within seconds. Each address gets one offer at a time.
   */
  send(address: string, offer: Offer, done: (result: OfferResult) => void): void;
  /** Starts a node. Like `emptyStore`, it is called only while no node runs. */
  startNode(start: NodeStart): HostedNode;
  emptyStore(): Promise<void>;
}
