/** Chooses the addresses at which this node dials its peers. */
import { backoffMs, type Backoff } from '../../base/index.ts';
import { isMember, type Membership, type NodeId } from '../../raft/index.ts';
import type { Environment } from '../runtime/contract.ts';

/** How long one address is tried before the next. */
const TRY_BACKOFF: Backoff = { firstMs: 1_000, maxMs: 8_000 };

interface Search {
  /** How many addresses have been tried without success. */
  readonly tried: number;
  readonly sinceMs: number;
}

/**
 * A peer has up to three addresses: the one at which it was last seen, the one in this node's peer
 * list, and the one in the membership. Each can be stale. If all nodes have moved at once, only the
 * lists are right; if a node has moved since the lists were written, only the membership is. So
 * while a peer is not connected, its addresses are tried round-robin. The node at an address has to
 * prove with its ids that it is the peer.
 */
export class PeerAddresses {
  readonly #listed: ReadonlyMap<NodeId, string>;
  readonly #environment: Environment;
  readonly #seen = new Map<NodeId, string>();
  /** The progress through the addresses of each disconnected peer that has several. */
  readonly #searches = new Map<NodeId, Search>();

  constructor(listed: ReadonlyMap<NodeId, string>, environment: Environment) {
    this.#listed = listed;
    this.#environment = environment;
  }

  /** Records the address at which a peer was seen, and stops trying its other addresses. */
  seen(id: NodeId, address: string): void {
    this.#seen.set(id, address);
    this.#searches.delete(id);
  }

  forget(id: NodeId): void {
    this.#seen.delete(id);
  }

  /** Returns whether it is time to try the next address of some peer. */
  tick(membership: Membership | undefined, isConnected: (id: NodeId) => boolean): boolean {
    const now = this.#environment.now();
    let isDue = false;
    for (const id of Object.keys(membership?.members ?? {}) as NodeId[]) {
      if (isConnected(id) || this.#of(id, membership).length < 2) {
        this.#searches.delete(id);
        continue;
      }
      const search = this.#searches.get(id) ?? { tried: 0, sinceMs: now };
      const isOver = now - search.sinceMs >= backoffMs(TRY_BACKOFF, search.tried);
      const next = isOver ? { tried: search.tried + 1, sinceMs: now } : search;
      this.#searches.set(id, next);
      isDue ||= isOver;
    }
    return isDue;
  }

  /** The address to connect to for each peer. */
  current(
    membership: Membership | undefined,
    isConnected: (id: NodeId) => boolean,
  ): Map<NodeId, string> {
    const members = Object.keys(membership?.members ?? {}) as NodeId[];
    const addresses = new Map<NodeId, string>();
    for (const id of [...this.#listed.keys(), ...members]) {
      const known = this.#of(id, membership);
      addresses.set(id, known[(this.#searches.get(id)?.tried ?? 0) % known.length]!);
    }
    // A node that is joining knows the members only by their connections.
    const knowsMembers = membership !== undefined && membership.clusterId !== '';
    for (const [id, address] of this.#seen) {
      if (addresses.has(id)) continue;
      // A non-member is kept while it is connected: it may be added soon.
      if (!knowsMembers || isMember(membership, id) || isConnected(id)) addresses.set(id, address);
    }
    return addresses;
  }

  #of(id: NodeId, membership: Membership | undefined): string[] {
    const known = [this.#seen.get(id), this.#listed.get(id), membership?.members[id]?.address];
    return [...new Set(known.filter((address) => address !== undefined))];
  }
}
