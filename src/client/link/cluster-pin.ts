import { descendsFrom, hasSeed, lineageOf } from '../../base/index.ts';
import type { ClientWelcome } from '../../wire/index.ts';
import type { RejectionCode } from './link.ts';
import type { DialFault } from './dial-faults.ts';

const OF_RESTORED_CLUSTER: PinRejection = {
  reason: 'it belongs to a restored cluster, and the original one may still be running',
  code: undefined,
  fault: 'restored-cluster',
};

/** Why the client will not use a node, although the node accepted the connection. */
export interface PinRejection {
  readonly reason: string;
  /** The code of a permanent rejection; undefined when a later attempt may succeed. */
  readonly code: RejectionCode | undefined;
  readonly fault?: DialFault;
}

/**
 * Pins a client to one cluster: the configured one, else the first that has a leader or returns
 * data. While the client is disconnected, another cluster, even one of the same name, may take over
 * a port. The client's sessions, tokens and revisions would be invalid there. A node that has done
 * neither binds no client: it may be what remains of a lost cluster.
 *
 * Without a configured id the pin moves to a *successor*: a cluster of the same name that was
 * restored from one that this client has used, and was bootstrapped after the current one. So the
 * client never returns to an older cluster, and the revisions and fencing tokens that it sees keep
 * growing.
 */
export class ClusterPin {
  /**
   * Whether the pinned cluster seems to be gone. A successor is accepted only then, so that a
   * restored copy on one endpoint does not draw clients away from a working cluster.
   */
  isClusterLost = false;
  /**
   * Whether any later cluster of replicas is a successor, also an empty one. Its tokens follow the
   * date. A service needs that, since its program cannot open a new client.
   */
  followsReplicas = false;
  readonly #isConfigured: boolean;
  #clusterId: string;
  #clusterName: string;
  #hasMetCluster = false;
  /** Ids of the clusters that this client used before it followed a restore. */
  readonly #formerIds: string[] = [];

  /**
   * @param clusterId the required cluster id; '' to accept the first cluster and its successors
   * @param followedName the name of the required cluster, to accept its successors too
   */
  constructor(clusterId: string, followedName?: string) {
    this.#clusterId = clusterId;
    this.#clusterName = followedName ?? '';
    this.#isConfigured = clusterId !== '' && followedName === undefined;
  }

  /** The id of the pinned cluster; '' while there is none. */
  get clusterId(): string {
    return this.#clusterId;
  }

  get isBound(): boolean {
    return this.#clusterId !== '';
  }

  /**
   * Checks the cluster that a node names in its handshake. Returns why the client must not use the
   * node, or undefined if it may.
   * @param binds whether the node has reported a leader or returned data
   */
  check(
    welcome: Pick<ClientWelcome, 'clusterName' | 'clusterId' | 'leaderAddress'>,
    binds: boolean = welcome.leaderAddress !== '',
  ): PinRejection | undefined {
    const { clusterName, clusterId } = welcome;
    if (!this.isBound && binds) [this.#clusterId, this.#clusterName] = [clusterId, clusterName];
    this.#hasMetCluster ||= this.isBound || clusterId !== '';
    // A node without a cluster may join a different one later, which would then get our requests.
    if (clusterId === '' && this.#hasMetCluster)
      return { reason: 'it has not joined a cluster yet', code: undefined };
    if (!this.isBound || clusterId === this.#clusterId) return undefined;
    if (this.#formerIds.includes(clusterId)) {
      const reason = `it belongs to the cluster ${clusterId}, which a restore has replaced`;
      const remedy = "stop that node, and use the new cluster's endpoints";
      return { reason: `${reason} by ${this.#clusterId}: ${remedy}`, code: 'wrong-cluster' };
    }
    if (clusterName === this.#clusterName && this.#isSuccessor(clusterId)) {
      return this.isClusterLost ? undefined : OF_RESTORED_CLUSTER;
    }
    const found = `this is cluster '${clusterName}' with id ${clusterId}`;
    const remedy = 'check the endpoints, or open a new client to use this other cluster';
    const reason = `${found}, not ${this.#clusterId}, which this client is bound to; ${remedy}`;
    return { reason, code: 'wrong-cluster' };
  }

  /**
   * Moves the pin to `clusterId` if that is a successor (restored) cluster, and returns whether it
   * did. Call this after the login, in which the node proves that it has the cluster's data.
   */
  follow(clusterId: string): boolean {
    if (!this.#isSuccessor(clusterId)) return false;
    this.#formerIds.push(this.#clusterId);
    this.#clusterId = clusterId;
    this.isClusterLost = false;
    return true;
  }

  #isSuccessor(clusterId: string): boolean {
    if (this.#isConfigured || !this.isBound) return false;
    const isNew = ![this.#clusterId, ...this.#formerIds].includes(clusterId);
    if (this.followsReplicas && isNew && hasSeed(clusterId)) return true;
    if (lineageOf(clusterId).bootstrappedAt <= lineageOf(this.#clusterId).bootstrappedAt)
      return false;
    return [this.#clusterId, ...this.#formerIds].some((used) => descendsFrom(clusterId, used));
  }
}
