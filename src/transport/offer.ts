/** The offer, the only request between replicas that discover each other, and its response. */
import type { ReplicaSummary } from '../base/index.ts';

/** A replica offers itself to the leader, or to any replica while it knows no leader. */
export interface Offer {
  readonly id: string;
  readonly address: string;
  /** '' while the replica belongs to no cluster. */
  readonly clusterId: string;
  readonly zone: string;
  readonly uptimeMs: number;
  /** How long the replica has been ready; absent before that. */
  readonly readyMs?: number | undefined;
  /** `late`: the replica is leaving, and most of its time for the hand-over has passed. */
  readonly state: 'up' | 'leaving' | 'late';
  /** The replica runs a node that has applied what is committed. */
  readonly isFilled: boolean;
  /** The replica's node cannot write, as with a full disk. */
  readonly hasStoreFailed?: boolean | undefined;
  readonly release: string;
  readonly newestLevel: number;
  readonly holdsLevel: boolean;
  /** The newest version of each of its state machines. */
  readonly machines: readonly (readonly [name: string, version: number])[];
}

/** The leader's decision about the replica that made an offer. */
export interface Placement {
  /** The voters and standbys. A replica that is among them runs a node. */
  readonly members: readonly ReplicaSummary[];
  /** A committed log index from which on the replica is not a member; 0 if there is none. */
  readonly removedAt: number;
  /** Why an orchestrator must not stop another replica yet; '' if it may. */
  readonly waitsFor: string;
  /** The level or machine version that the replica lacks, in human-readable form; '' for none. */
  readonly lacks: string;
  readonly wantedVoters: number;
}

/** An address at which a replica may run. */
export interface KnownAddress {
  readonly address: string;
  /** The time since it last responded or was discovered. */
  readonly silentMs: number;
}

export interface OfferResponse {
  readonly id: string;
  readonly address: string;
  /** The responder belongs to a cluster, or is bootstrapping one, whose id it may not know yet. */
  readonly hasCluster: boolean;
  readonly clusterId: string;
  /** The members of its cluster. Without a cluster: all other addresses that it knows. */
  readonly known: readonly KnownAddress[];
  /** Only the leader has one, for replicas of its own cluster and those without a cluster. */
  readonly placement?: Placement | undefined;
}

/** Why an offer got no response. */
export interface OfferFailure {
  readonly reason: string;
  /** A process is there, but accepts no offers: a node with fixed peers, for instance. */
  readonly isRejected: boolean;
}

export type OfferResult = OfferResponse | OfferFailure;
