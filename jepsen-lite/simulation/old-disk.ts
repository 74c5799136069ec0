/**
 * Replaces a disk by an earlier copy of itself. The node cannot distinguish that copy from its own
 * disk. A cluster therefore survives this only if a leader detects the rollback and rejects the
 * node, or if nothing depends on the lost data: the vote and the membership are the same, and all
 * other nodes hold everything that the disk held.
 */
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import type { DiskImage } from './disk.ts';

/** A copy of a disk, with the node's last durable index (`through`) and membership at that time. */
export interface OldDisk {
  readonly image: DiskImage;
  readonly through: number;
  /** The highest index that the copy may hold, including entries whose writes were in progress. */
  readonly reached: number;
  readonly membership: string;
}

/** The data that a node has to recover before another disk may be lost. */
interface Regaining {
  readonly id: string;
  readonly storeId: string;
  readonly through: number;
}

export class OldDisks {
  readonly #cluster: SimulatedCluster;
  #regaining: Regaining[] = [];
  /** The stores that were rolled back. */
  readonly #reverted = new Set<string>();
  readonly #rollbacks = new Map<string, number>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** Nodes that have not recovered all their former data yet. */
  get regaining(): readonly string[] {
    const { log } = this.#cluster;
    this.#regaining = this.#regaining.filter(({ id, storeId, through }) => {
      // A replaced store needs no tracking: the cluster refills it automatically.
      return this.#cluster.at(id).storeId === storeId && log.lastDurable(id) < through;
    });
    return this.#regaining.map(({ id }) => id);
  }

  /** How often a copy has replaced the node's disk. */
  rollbacksOf(id: string): number {
    return this.#rollbacks.get(id) ?? 0;
  }

  /** Copies the node's disk as it is now. */
  keep(host: SimulatedHost): OldDisk {
    const through = this.#cluster.log.lastDurable(host.id);
    const reached = Math.max(through, host.node?.raft.status().lastIndex ?? Infinity);
    return { image: host.disk.keepImage(), through, reached, membership: membershipOf(host) };
  }

  /** Whether the node runs on a store that was rolled back, so that other nodes may reject it. */
  hasReverted({ storeId }: SimulatedHost): boolean {
    return this.#reverted.has(storeId);
  }

  /**
   * Returns the reason why the copy must not replace the node's disk now. `isKnown` says that a
   * leader would detect the rollback and reject the node.
   */
  skipReason(host: SimulatedHost, old: OldDisk, isKnown: boolean): string | undefined {
    const { image, through, membership } = old;
    // With an outdated membership, the node could be elected by former voters, or by itself alone.
    if (host.membershipIndex > through || membershipOf(host) !== membership) {
      return 'its membership differs';
    }
    const { log, hosts } = this.#cluster;
    const { records } = host.disk.image;
    for (const name of ['identity', 'metadata'] as const) {
      if (isKnown && name === 'metadata') return undefined;
      if (records.get(name) !== image.records.get(name)) return `its ${name} differs`;
    }
    const lacking = [...hosts.keys()].find((id) => id !== host.id && !log.holdsAll(id, host.id));
    return lacking === undefined ? undefined : `${lacking} lacks entries that it holds`;
  }

  /** Replaces the disk of a node that is down. */
  putBack({ id, disk, storeId }: SimulatedHost, { image }: OldDisk): void {
    const { log, sometimes } = this.#cluster;
    this.#reverted.add(storeId);
    this.#rollbacks.set(id, this.rollbacksOf(id) + 1);
    this.#regaining.push({ id, storeId, through: log.lastDurable(id) });
    disk.replace(image);
    log.forget(id);
    sometimes.met('oldDisk');
  }
}

/** The node's active membership, as text for a comparison. */
function membershipOf({ node, membership }: SimulatedHost): string {
  return JSON.stringify(node?.raft.status().membership ?? membership);
}
