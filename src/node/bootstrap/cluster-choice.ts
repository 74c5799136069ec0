/** Decides which existing cluster a node without data joins. */
import type { PeerIdentity } from '../../transport/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';

/**
 * How long to wait for a second cluster to connect before joining the first. Longer than any node
 * waits before it redials a member.
 */
const OTHERS_MS = 1_500;

export interface ChoiceHooks {
  /** Joins the cluster of this peer. */
  readonly choose: (peer: PeerIdentity) => void;
  readonly after: (delayMs: number, callback: () => void) => void;
}

/**
 * A node with a peer list joins only the cluster of a listed peer. A node without a list joins a
 * cluster whose membership names it. There may be two of them: an old one that knows the node with
 * a former store, and a new one to which it was just added, which knows no store yet. The new one
 * is preferred.
 */
export class ClusterChoice {
  readonly #options: NodeOptions;
  readonly #storeId: string;
  readonly #hooks: ChoiceHooks;
  #candidate: PeerIdentity | undefined;

  constructor(options: NodeOptions, storeId: string, hooks: ChoiceHooks) {
    this.#options = options;
    this.#storeId = storeId;
    this.#hooks = hooks;
  }

  /** Called when a peer that belongs to a cluster has connected. */
  seen(peer: PeerIdentity): void {
    const { peers, joins, environment } = this.#options;
    if (joins !== undefined) {
      if (peer.clusterId === joins.clusterId) this.#hooks.choose(peer);
      return;
    }
    if (peers.has(peer.id)) {
      this.#warnIfUnknownTo(peer);
      this.#hooks.choose(peer);
      return;
    }
    if (peers.size > 0) {
      const text = `${peer.id} belongs to the cluster ${peer.clusterId}, but is not in this node's`;
      const remedy = `to join that cluster, list ${peer.id}. Otherwise look for a wrong address`;
      environment.log('warn', `${text} peer list: ${remedy}`);
      return;
    }
    if (this.#isAwaitedBy(peer)) {
      this.#hooks.choose(peer);
      return;
    }
    if (this.#candidate === undefined) {
      this.#hooks.after(OTHERS_MS, () => this.#hooks.choose(this.#candidate!));
    }
    this.#candidate = peer;
  }

  /**
   * Warns that the peer's cluster does not know this node, for instance because the peer was
   * started without its list. This node then waits until it is added.
   */
  #warnIfUnknownTo({ id: peer, clusterId, start }: PeerIdentity): void {
    if (start.listenerStoreId !== undefined) return;
    const { id, address, environment } = this.#options;
    const text = `${peer} belongs to the cluster ${clusterId}, which does not list ${id}`;
    const remedy = `add it there as ${id}=${address}, or correct the peer lists`;
    environment.log('warn', `${text}: ${remedy} (see \`holdfast member add\`)`);
  }

  #isAwaitedBy({ start }: PeerIdentity): boolean {
    const known = start.listenerStoreId;
    return known === '' || known === this.#storeId;
  }
}
