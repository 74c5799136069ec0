/** The dependencies of a replica, so that a simulation can provide them. */
import type { BackupStatus } from '../base/index.ts';
import type { Environment, JoinedCluster, OutdatedBy, RaftNode, Survivor } from '../node/index.ts';
import type { NodeId } from '../raft/index.ts';
import type { Offer, OfferResult } from '../transport/index.ts';
import type { GatedHost, GateView, GateWait, LogPosition, Verdict, Yield } from './gate-view.ts';

export interface ReplicaSettings {
  readonly id: string;
  readonly address: string;
  readonly zone: string;
  readonly voters: number;
  readonly clusterName: string;
  /** The option `discover` as the text of a flag; absent for a function. */
  readonly discover?: string | undefined;
  /** The cluster whose data the replica's store holds at the start; '' for none. */
  readonly storedClusterId: string;
  /** See `StoredMember`. */
  readonly soleVoterUpTo?: number | undefined;
  readonly storedLog?: LogPosition | undefined;
  /** Whether only the holders of this service's secret can connect. */
  readonly hasSecret?: boolean;
  /** Whether the option `advertise` names its address. */
  readonly isAdvertised?: boolean;
  /** The cluster in which the replica was a spare before its start; absent or '' for none. */
  readonly formerClusterId?: string;
  readonly electionTimeoutMs?: number;
  /** Present if discovery always returns the same addresses. */
  readonly fixedList?: FixedList | undefined;
  readonly versions: Pick<
    Offer,
    'release' | 'newestLevel' | 'holdsLevel' | 'machines' | 'budget' | 'stage'
  >;
}

export interface FixedList {
  /** Whether the addresses are ports of this machine, which need not all be in use. */
  readonly isLocal: boolean;
}

/** A change of a store on which no node runs. */
export type StoreEdit =
  /** Records the cluster in the empty store of a spare. */
  | { readonly type: 'spare'; readonly clusterId: string }
  /** Keeps any node from starting on the store again. */
  | { readonly type: 'outdated'; readonly by: OutdatedBy }
  /** Changes nothing, but locks the store, which holds the data of a removed member. */
  | { readonly type: 'keep' }
  /** Saves the data beside the backups, and rejects unless the store may be emptied then. */
  | Yield
  /** Begins a successor of this cluster, with the store's data if it has any. */
  | { readonly type: 'recover'; readonly clusterId: string; readonly hasData: boolean };

export type NodeStart =
  /** Writes a seed to the empty store, and becomes the only voter of a new cluster. */
  | { readonly type: 'bootstrap' }
  /** Waits with an empty store, or a kept copy, until the leader replicates the data to it. */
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

/** The state at the end of a store's log. */
export interface StoredState {
  readonly machine: Survivor['machine'];
  readonly clusterId: string;
  readonly node: NodeId;
  readonly index: number;
}

/** The automatic backups of a replica: see `src/backups`. */
export interface ReplicaBackups {
  /** Whether the storage had a backup at the last look. */
  readonly hasBackup: boolean;
  /** The highest record at the last look, unless it is of a copy or another environment. */
  readonly owner: { readonly clusterId: string; readonly members: readonly string[] } | undefined;
  /** False while this replica's node, whenever it leads, rejects writes until the gate agrees. */
  readonly isAdmitted: boolean;
  /** Whether its node leads, but a later cluster may have writes that no backup has. */
  readonly needsRevert: boolean;
  admit(isAdmitted: boolean): void;
  guard(host: GatedHost): void;
  /**
   * Resolves once the gate has decided. A claim that has won is renewed until the node leads, or
   * until `abandonClaim`.
   */
  pass(
    view: () => GateView,
    waits: (wait: GateWait) => void,
    signal: AbortSignal,
  ): Promise<Verdict>;
  abandonClaim(): void;
  /** Notices at once that the node has begun or ceased to lead. */
  followRole(): void;
  /** Saves the state of a cluster that must yield, and resolves to the file's address. */
  saveYielded(state: StoredState): Promise<string>;
  /** Loads the newest backup, if that has more than a survivor, which may have no data. */
  newerThan(
    own: LogPosition | undefined,
  ): Promise<{ machine: Survivor['machine']; file: { readonly index: number } } | undefined>;
  /** For this long, a leader saves each change at once. */
  hurry(forMs: number): void;
  /** Makes this replica's node reject writes whenever it leads, or sends it back to the gate. */
  seal(isSealed: boolean): void;
  /** Saves the state of a sealed node. It retries until the signal aborts, and then rejects. */
  saveLast(isFinal: boolean, signal: AbortSignal): Promise<void>;
  /**
   * Resolves to whether the storage is known to have the final backup of this node's cluster.
   * @param rescues whether to save what this node has applied otherwise, since no leader will
   */
  hasEnded(rescues: boolean): Promise<boolean>;
  status(): BackupStatus | undefined;
  close(): void;
}

export interface ReplicaHost {
  readonly backups?: ReplicaBackups | undefined;
  readonly environment: Environment;
  /** The addresses of all replicas, as far as discovery knows them. */
  discover(): Promise<readonly string[]>;
  /**
   * Sends an offer (this replica's address, versions and state), and calls `done` once,
   * asynchronously, within seconds. Each address gets one offer at a time.
   */
  send(address: string, offer: Offer, done: (result: OfferResult) => void): void;
  /** Starts a node. Like the next two, it is called only while no node runs. */
  startNode(start: NodeStart): HostedNode;
  emptyStore(): Promise<void>;
  editStore(edit: StoreEdit): Promise<void>;
}
