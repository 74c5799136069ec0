/**
 * Tracks nodes that restart with an older copy of their disk. The leader must reject such a node if
 * the node had acknowledged entries to it that the copy lacks. That is required only while it still
 * leads and can be reached. Otherwise no node can detect the rollback, so the operator replaces the
 * disk before the node may vote.
 */
import type { PeerMessage } from '../../src/transport/index.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedNode } from './node.ts';
import type { SimulatedHost } from './host.ts';

/** A leader, and the last entry that a store has acknowledged to it in its term. */
interface Witness {
  readonly leader: SimulatedNode;
  readonly term: number;
  readonly storeId: string;
  through: number;
}

const CHECKS_PER_TIMEOUT = 50;
/**
 * The election timeouts that the leader gets to reject the node, before the disk is replaced. This
 * must end before the node may vote: one timeout after its restart, by a clock that may run fast.
 */
const MAX_WAIT_TIMEOUTS = 0.5;

export class OlderCopies {
  readonly #cluster: SimulatedCluster;
  /** Ends the node, and gives it an empty disk. */
  readonly #replaceDisk: (host: SimulatedHost) => void;
  /** The last leader that each node has acknowledged entries to. */
  readonly #witnesses = new Map<string, Witness>();
  readonly #watched = new Set<string>();

  constructor(cluster: SimulatedCluster, replaceDisk: (host: SimulatedHost) => void) {
    this.#cluster = cluster;
    this.#replaceDisk = replaceDisk;
    cluster.onDelivered = (message) => this.#delivered(message);
  }

  /**
   * Nodes that run on an older copy of their disk, and have been neither rejected nor wiped yet.
   */
  get unnoticed(): readonly string[] {
    return [...this.#watched];
  }

  #delivered(message: PeerMessage): void {
    if (message.type !== 'appendResponse' || message.result.type !== 'accepted') return;
    const { from, to, term, result } = message;
    const leader = this.#cluster.hosts.get(to)?.node;
    const { storeId } = this.#cluster.at(from);
    if (leader === undefined) return;
    const known = this.#witnesses.get(from);
    const isSame = known?.leader === leader && known.term === term && known.storeId === storeId;
    if (isSame) known.through = Math.max(known.through, result.matchIndex);
    else this.#witnesses.set(from, { leader, term, storeId, through: result.matchIndex });
  }

  /** The leader that must reject the node if its log ends at `last`; undefined if none must. */
  witnessOf(host: SimulatedHost, last: number): Witness | undefined {
    const witness = this.#witnesses.get(host.id);
    if (witness === undefined || witness.storeId !== host.storeId) return undefined;
    return witness.through > last && this.#isAtWork(witness, host) ? witness : undefined;
  }

  /**
   * Whether the leader that received the node's acknowledgements still leads, and the node can
   * reach it.
   */
  #isAtWork({ leader, term }: Witness, { id, node }: SimulatedHost): boolean {
    const { network, world } = this.#cluster;
    if (this.#cluster.leader() !== leader || leader.id === id) return false;
    if (leader.briefStatus().term !== term) return false;
    // A later leader has reached the node first, and replicates the missing entries to it.
    if ((node?.briefStatus().term ?? 0) > term) return false;
    const isCut = network.isCut(id, leader.id) || network.isCut(leader.id, id);
    return !isCut && leader.incarnation.stalledUntil <= world.now + network.options.retryMs;
  }

  /**
   * Polls a node that has just started on an older copy. Reports a violation if the leader accepts
   * it, and replaces its disk if the leader does not reject it in time.
   */
  watch(host: SimulatedHost, witness: Witness): void {
    const { id, node } = host;
    const { world, violations, configuration } = this.#cluster;
    const { electionTimeoutMs = 1_000 } = configuration.settings;
    let startedMs = Infinity;
    const check = (): void => {
      if (!this.#watched.has(id)) return;
      const { leader } = witness;
      if (host.node === node && node?.isConnectedTo(leader.id) === true) {
        const text = `${leader.id} let ${id} take part with an older copy of its disk`;
        violations.report('older-copy', `${text}, though it knew better`, [id, leader.id]);
        return;
      }
      if (node?.isStarted === true) startedMs = Math.min(startedMs, world.now);
      const isLate = world.now - startedMs > MAX_WAIT_TIMEOUTS * electionTimeoutMs;
      if (host.node !== node || isLate || !this.#isAtWork(witness, host)) {
        this.#watched.delete(id);
        this.#replaceDisk(host);
        return;
      }
      world.after(electionTimeoutMs / CHECKS_PER_TIMEOUT, check);
    };
    this.#watched.add(id);
    check();
  }

  /** Records that the node was rejected. */
  noticed(id: string): void {
    this.#watched.delete(id);
  }
}
