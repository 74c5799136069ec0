/** The status of a cluster of identical replicas. */

/**
 * The roles of a replica:
 * - `voter`: holds the data, and votes.
 * - `standby`: holds the data as a learner, so that it can take a vote over at once.
 * - `spare`: holds no data, and is a client of the other replicas.
 */
export const REPLICA_ROLES = ['voter', 'standby', 'spare'] as const;
export type ReplicaRole = (typeof REPLICA_ROLES)[number];

/**
 * The states of a replica, as the leader sees it:
 * - `up`: responds, and is not leaving.
 * - `filling`: responds, and is still receiving the data.
 * - `unreachable`: does not respond to the leader.
 * - `leaving`: was asked to stop, and is handing its role over.
 */
export const REPLICA_STATES = ['up', 'filling', 'unreachable', 'leaving'] as const;
export type ReplicaState = (typeof REPLICA_STATES)[number];

/** One replica, as the leader sees it. */
export interface ReplicaSummary {
  readonly id: string;
  readonly address: string;
  /** The replica's zone; '' if it was started without one. */
  readonly zone: string;
  readonly role: ReplicaRole;
  readonly state: ReplicaState;
}

/** The recovery that began a cluster. Dates are in ms since 1970. */
export interface Recovery {
  /** When the cluster was recovered. */
  readonly date: number;
  /** The last revision that the survivor had. Later writes are lost; all of them if this is 0. */
  readonly keptRevision: number;
  /** The date of the last command that the survivor had; 0 if it is unknown. */
  readonly keptDate: number;
}

/** The role of one replica, and its view of the cluster. */
export interface ReplicaStatus {
  readonly role: ReplicaRole;
  readonly zone: string;
  /** Why the replica is not ready; '' once `start` has resolved. */
  readonly waitsFor: string;
  /** Names another cluster that was found among the discovered addresses; '' if there is none. */
  readonly otherCluster: string;
  /** The target number of voters. */
  readonly wantedVoters: number;
  /** On the leader: all replicas. Elsewhere: the members, as the leader last reported them. */
  readonly replicas: readonly ReplicaSummary[];
  /** Present if the cluster began with a recovery, after an earlier one had lost its majority. */
  readonly recovery?: Recovery;
}

/** A status carries the readiness as its sentence, which is empty only for a ready replica. */
export function isReplicaReady({ waitsFor }: Pick<ReplicaStatus, 'waitsFor'>): boolean {
  return waitsFor === '';
}

/**
 * Whether a cluster rejects writes, since one disk alone would have them. A new or recovered
 * cluster has a sole voter until all wanted voters have the data.
 */
export function lacksVoters(voters: number, wantedVoters: number): boolean {
  return voters === 1 && wantedVoters > 1;
}

export function describeFewVoters(wantedVoters: number): string {
  const remedy =
    'start more replicas, or give all of them HOLDFAST_VOTERS=1. If the others start only once ' +
    'this one has written, set that for the first deploy, and remove it with the next';
  return `the cluster accepts no write before it has ${wantedVoters} voters: ${remedy}`;
}
