/** What a replica takes from outside, so that a simulation can provide it. */
import type { Environment, JoinedCluster, RaftNode } from '../node/index.ts';
import type { Offer, OfferResult } from '../transport/index.ts';

export interface ReplicaSettings {
  readonly id: string;
  readonly address: string;
  readonly zone: string;
  readonly voters: number;
  /** The date until which it may bootstrap a cluster, in ms since 1970. It may be infinite. */
  readonly createUntil: number;
  /** The cluster whose data its store holds at the start; '' for none. */
  readonly storedClusterId: string;
  readonly versions: Pick<Offer, 'release' | 'newestLevel' | 'holdsLevel' | 'machines'>;
}

export type NodeStart =
  /** Plants a seed in the empty store, and becomes the only voter of a new cluster. */
  | { readonly type: 'bootstrap' }
  /** Waits with an empty store until the leader fills it. */
  | { readonly type: 'join'; readonly cluster: JoinedCluster }
  /** Continues on a store that holds data. */
  | { readonly type: 'resume' };

/** A node that starts or runs. If it fails, the host calls `Replica.fail`. */
export interface HostedNode {
  /** Undefined for a moment after the call of `startNode`. */
  readonly raft: RaftNode | undefined;
  /** Closes the store in the end. A node that was removed need not save its state. */
  stop(isRemoved: boolean): Promise<void>;
}

export interface ReplicaHost {
  readonly environment: Environment;
  /** The addresses of all replicas, as far as discovery knows them. */
  discover(): Promise<readonly string[]>;
  /** Calls `done` once, later, and within seconds. One offer at a time is sent to each address. */
  send(address: string, offer: Offer, done: (result: OfferResult) => void): void;
  /** Called while no node runs, like `emptyStore`. */
  startNode(start: NodeStart): HostedNode;
  emptyStore(): Promise<void>;
}
