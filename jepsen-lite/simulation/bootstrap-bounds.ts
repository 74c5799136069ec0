/**
 * Decides which disks may be lost during bootstrap. Some initial members may have agreed on the
 * cluster already, relying on all disks, while others have not learned of it. Therefore a majority
 * has to keep its first disks until the bootstrap is complete.
 */
import type { Fault } from '../faults/fault.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';

export class BootstrapBounds {
  readonly #cluster: SimulatedCluster;
  #isOver = false;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  get #initialMembers(): SimulatedHost[] {
    return [...this.#cluster.hosts.values()].slice(0, this.#cluster.configuration.nodes);
  }

  /** Whether some initial member has never been seen in a cluster. */
  get isUnderWay(): boolean {
    if (this.#isOver) return false;
    this.#isOver = this.#initialMembers.every(
      ({ membership, node }) => (membership ?? node?.briefStatus().membership) !== undefined,
    );
    return !this.#isOver;
  }

  /** Counts the faults that occur during bootstrap. */
  note({ type }: Fault): void {
    if (!this.isUnderWay) return;
    const { sometimes } = this.#cluster;
    if (type === 'partition') sometimes.met('foundingCut');
    if (type === 'crash' || type === 'powerLoss') sometimes.met('foundingRestart');
    if (type === 'wipe') sometimes.met('foundingDiskLost');
  }

  /** The reason why this node's disk must not be lost now. */
  lossSkipReason({ id }: SimulatedHost): string | undefined {
    const initialMembers = this.#initialMembers;
    const others = initialMembers.filter((one) => one.id !== id);
    const lost = others.filter(({ disk, disksLost }) => disksLost > 0 || disk.mayBeDamaged);
    if (2 * (lost.length + 1) < initialMembers.length) return undefined;
    return 'no majority of the disks that were there at first would be left';
  }
}
