/** The messages between replicas that discover each other: the offer, and its response. */
import type { ReplicaSummary } from '../base/index.ts';
import type { StateBudget } from './contract.ts';

/**
 * Whether a replica's discovery lists the cluster of its offer's recipient, so that it would join
 * that cluster. `fixed`: the leader's discovery need not list the sender in turn, since that has a
 * constant list, or the service's secret.
 */
export type Listed = 'no' | 'yes' | 'fixed';

/**
 * A replica's announcement of itself and its state. It is sent to the leader, or to any replica
 * while the sender knows no leader.
 */
export interface Offer {
  readonly id: string;
  readonly address: string;
  /** The id of the replica's cluster; '' while it belongs to none. */
  readonly clusterId: string;
  readonly zone: string;
  readonly uptimeMs: number;
  /** How long the replica has been ready; absent until it is ready. */
  readonly readyMs?: number | undefined;
  /**
   * Whether the replica stays or leaves. `late`: it is leaving, and most of its time for the
   * hand-over has passed.
   */
  readonly state: 'up' | 'leaving' | 'late';
  /**
   * The progress of a leaving replica with backups. `draining`: its program still makes calls.
   * `due`: it is about to end, so a final backup cannot wait.
   */
  readonly stop?: 'draining' | 'due' | undefined;
  /** Whether the replica has followed `Placement.closing`. */
  readonly isSealed?: boolean | undefined;
  /** From a leaving replica that has led: the replicas that it has seen leave. */
  readonly left?: readonly string[] | undefined;
  /** Whether the replica runs a node that has caught up with the committed log. */
  readonly isFilled: boolean;
  /** Whether the replica's node cannot write to its store, as with a full disk. */
  readonly hasStoreFailed?: boolean | undefined;
  readonly release: string;
  readonly newestLevel: number;
  readonly holdsLevel: boolean;
  /** The newest version that the replica supports of each of its state machines. */
  readonly machines: readonly (readonly [name: string, version: number])[];
  readonly listed?: Listed | undefined;
  /** Whether the replica leads, and only looks for other clusters. */
  readonly isLeader?: boolean | undefined;
  /** Absent in development, and from release 0.8.0. Production admits no test. */
  readonly stage?: 'production' | 'test' | undefined;
  /** The memory that the replica has for the state. */
  readonly budget?: StateBudget | undefined;
  /**
   * Present if the sender is an operator's command, and no replica. With the id of the recipient's
   * cluster, the recipient replaces that cluster by a new one. With '' it only responds.
   */
  readonly abandon?: string | undefined;
  /** Whether that command is `init`, which lets a recipient without a cluster bootstrap one. */
  readonly init?: boolean | undefined;
}

/** The leader's decision about the replica that made an offer. */
export interface Placement {
  /** The voters and standbys. A replica that finds itself in this list runs a node. */
  readonly members: readonly ReplicaSummary[];
  /** A committed log index from which on the replica is not a member; 0 if there is none. */
  readonly removedAt: number;
  /** What an orchestrator must wait for before it stops another replica; '' if nothing. */
  readonly waitsFor: string;
  /** Why the replica cannot hold the data, in human-readable form; '' if it can. */
  readonly lacks: string;
  /** Whether it lacks memory, and not a level or a machine version. */
  readonly lacksMemory?: boolean | undefined;
  readonly wantedVoters: number;
  /** Whether the replica, which is leaving, may end now although it stays a voter. */
  readonly keepsVote?: boolean | undefined;
  /** All replicas stop. `sealed`: none may accept a write. `saved`: the final backup exists. */
  readonly closing?: 'sealed' | 'saved' | undefined;
}

/** An address at which a replica may run. */
export interface KnownAddress {
  readonly address: string;
  /** The time since the address last responded, or since it was discovered. */
  readonly silentMs: number;
}

/** The state of the node that a replica runs. */
export interface NodePosition {
  readonly isLeader: boolean;
  /** The number of voters in its newest membership; 0 until the node has opened its store. */
  readonly voters: number;
  /** The term and the index of its last log entry. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The id of its store. */
  readonly storeId?: string | undefined;
  /** The sets of voters, of each of which an election needs a majority. Absent on a leader. */
  readonly electorates?: readonly (readonly Voter[])[] | undefined;
}

export interface Voter {
  readonly id: string;
  readonly address: string;
  readonly storeId: string;
}

export interface OfferResponse {
  readonly id: string;
  readonly address: string;
  /**
   * Whether the responder belongs to a cluster or is bootstrapping one, even if it does not know
   * the cluster's id yet.
   */
  readonly hasCluster: boolean;
  readonly clusterId: string;
  /** The members of the responder's cluster. If it has no cluster: all other addresses it knows. */
  readonly known: readonly KnownAddress[];
  /**
   * The leader's decision about the offering replica. Only a leader sends it, and only to a replica
   * of its own cluster or without a cluster.
   */
  readonly placement?: Placement | undefined;
  /** Identifies the process. That of an earlier start sorts first. Absent once it has ended. */
  readonly startId?: string | undefined;
  /** Whether the responder's discovery has listed the sender since the sender's start. */
  readonly listsSender?: boolean | undefined;
  /** Whether the responder may bootstrap, since `holdfast init` has asked it to. */
  readonly mayCreate?: boolean | undefined;
  /** Absent if the responder has no data. */
  readonly node?: NodePosition | undefined;
  /** The address of the leader that the responder knows. */
  readonly leader?: string | undefined;
  /** Why the responder is not ready. Only an operator's command gets it. */
  readonly waitsFor?: string | undefined;
}

/** Why an offer got no response. */
export interface OfferFailure {
  readonly reason: string;
  /**
   * Whether a process listens at the address but rejects offers, as a node with fixed peers does.
   */
  readonly isRejected: boolean;
  /** Whether no process listens at the address, or one with another `clusterName`. */
  readonly isVacant?: boolean;
  /** The option in which the process at the address differs, or in the case of `tls` may differ. */
  readonly differsIn?: 'clusterName' | 'tls' | undefined;
}

export type OfferResult = OfferResponse | OfferFailure;
