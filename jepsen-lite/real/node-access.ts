/** How a run reaches the nodes: over the network, or in their processes. */
import type { HoldfastClient, StatusReport } from '../../src/client/index.ts';

/** The part of a node's status that a run needs. */
export type SeenStatus = Pick<
  StatusReport,
  | 'id'
  | 'address'
  | 'role'
  | 'term'
  | 'commitIndex'
  | 'appliedIndex'
  | 'snapshotIndex'
  | 'lastIndex'
  | 'storeId'
  | 'clusterId'
  | 'members'
  | 'state'
>;

/** The calls that change the membership, or transfer leadership. */
export type MemberChanges = Pick<
  HoldfastClient,
  'transfer' | 'addMember' | 'promote' | 'demote' | 'removeMember'
>;

/** What a comparison of the replicas found. */
export type Comparison =
  | { readonly type: 'equal' }
  /** Some replicas could not be compared yet. */
  | { readonly type: 'open'; readonly why: string }
  | { readonly type: 'diverged'; readonly text: string; readonly nodes: readonly string[] };

export interface NodeAccess {
  /** Resolves to the node's status; undefined if it does not respond. */
  status(id: string): Promise<SeenStatus | undefined>;
  /**
   * Resolves to a client for membership changes. Rejects with a `HoldfastError` if the cluster is
   * unreachable.
   */
  members(): Promise<MemberChanges>;
  /** Makes a node wipe its store and resync. Absent for nodes without the registry. */
  reinstall?(id: string): Promise<void>;
  /** Must be called after a node has moved to a new address. */
  addressesChanged(): void;
  /** Whether these nodes, which are a majority, commit an entry now. */
  serves(ids: readonly string[]): Promise<boolean>;
  /** Compares the replicas of these nodes. */
  compare(ids: readonly string[]): Promise<Comparison>;
  close(): Promise<void>;
}
