/**
 * Finds the leader, by discovery and by the responses of other replicas, and sends it offers. An
 * offer announces this replica's address, versions and state.
 */
import { messageOf } from '../base/index.ts';
import type { Offer, OfferResponse } from '../transport/index.ts';
import type { BootstrapView } from './bootstrap-rule.ts';
import type { ReplicaHost } from './contract.ts';
import { Neighbors, type Neighbor } from './neighbors.ts';

/** Without a leader, each address is polled this often, and less often if there are many. */
const ASK_MS = 250;
const ASK_MS_PER_ADDRESS = 10;
/**
 * At most this many connections are opened at once, not counting attempts older than `DIAL_MS`.
 * Without a limit, TLS handshakes on busy cores never finished (nine replicas, each dialing
 * eleven).
 */
const MAX_DIALS = 3;
const DIAL_MS = 1_000;
/** After the leader is lost, only the members are polled for this long. */
const MEMBERS_FIRST_MS = 2_000;
const DISCOVER_MS = 1_000;
/** How often a leader scans the discovered addresses for other clusters. */
const FOREIGN_SCAN_MS = 10_000;
const DISCOVERY_TIMEOUT_MS = 10_000;
/**
 * How long an address counts as listed after discovery returned it, since a name service may return
 * only a few random replicas each time. It is shorter than the time for which `Neighbors` remembers
 * an address.
 */
const LISTED_MS = 15_000;

export interface SearchHooks {
  readonly offer: () => Offer;
  /** Returns whether the response is from the leader of this replica's cluster. */
  readonly responded: (response: OfferResponse) => boolean;
}

export class Search {
  readonly neighbors: Neighbors;
  discovered: BootstrapView['discovered'] = { reason: 'it has not responded yet' };
  /** The address of the leader, while it responds as the leader. */
  leader: string | undefined;
  readonly #host: ReplicaHost;
  readonly #hooks: SearchHooks;
  /** When discovery last listed each address. */
  readonly #listedAt = new Map<string, number>();
  #ledAtMs = -Infinity;
  #discoveredAtMs = -Infinity;
  /** The sequence number of the pending call of `discover`; 0 for none. */
  #awaited = 0;
  #discoveries = 0;

  constructor(address: string, host: ReplicaHost, hooks: SearchHooks) {
    this.neighbors = new Neighbors(address);
    this.#host = host;
    this.#hooks = hooks;
  }

  /** Sends an offer to the leader or, while none is known, to the replicas that may know it. */
  offer(members: readonly string[]): void {
    const nowMs = this.#host.environment.now();
    for (const address of members) this.neighbors.heard(address, nowMs);
    // Drop silent addresses before polling. Afterwards they could never be dropped: an address with
    // an offer in flight is kept, and one that times out is polled again at once.
    this.neighbors.forgetSilent(nowMs);
    const leader = this.leader === undefined ? undefined : this.neighbors.get(this.leader);
    if (leader !== undefined) {
      this.#ask(leader);
    } else if (nowMs - this.#ledAtMs < MEMBERS_FIRST_MS) {
      this.#askEach(({ address }) => members.includes(address), ASK_MS);
    } else {
      this.#discover(DISCOVER_MS);
      const pauseMs = Math.max(ASK_MS, ASK_MS_PER_ADDRESS * this.neighbors.all().length);
      this.#askEach(() => true, pauseMs);
    }
  }

  /**
   * On the leader: polls the discovered addresses that send it no offers, to detect other clusters.
   */
  scanForOtherClusters(replicas: readonly string[]): void {
    this.leader = undefined;
    this.#ledAtMs = this.#host.environment.now();
    this.#discover(FOREIGN_SCAN_MS);
    this.#askEach(({ address }) => !replicas.includes(address), FOREIGN_SCAN_MS);
    this.neighbors.forgetSilent(this.#ledAtMs);
  }

  #askEach(isWanted: (neighbor: Neighbor) => boolean, pauseMs: number): void {
    const nowMs = this.#host.environment.now();
    const all = this.neighbors.all();
    const members = new Set(all.flatMap(membersNamedBy));
    const isMember = ({ address }: Neighbor): number => Number(members.has(address));
    const waitedMs = ({ askedAtMs }: Neighbor): number => nowMs - Math.max(askedAtMs, 0);
    // Members are polled first, since one of them leads.
    const due = all
      .filter((one) => !one.isAsked && nowMs - one.askedAtMs >= pauseMs && isWanted(one))
      .toSorted((a, b) => isMember(b) - isMember(a) || waitedMs(b) - waitedMs(a));
    let dials = all.filter((one) => isDialing(one, nowMs)).length;
    for (const neighbor of due) {
      if (hasResponded(neighbor) || ++dials <= MAX_DIALS) this.#ask(neighbor);
    }
  }

  #ask(neighbor: Neighbor): void {
    if (neighbor.isAsked) return;
    const { address } = neighbor;
    const sentAtMs = this.#host.environment.now();
    neighbor.isAsked = true;
    neighbor.askedAtMs = sentAtMs;
    this.#host.send(address, this.#hooks.offer(), (result) => {
      neighbor.isAsked = false;
      neighbor.result = result;
      neighbor.resultAtMs = sentAtMs;
      if (this.leader === address) this.leader = undefined;
      if ('reason' in result) return;
      neighbor.heardAtMs = Math.max(neighbor.heardAtMs, sentAtMs);
      for (const one of result.known) this.neighbors.heard(one.address, sentAtMs - one.silentMs);
      if (!this.#hooks.responded(result)) return;
      this.leader = address;
      this.#ledAtMs = this.#host.environment.now();
    });
  }

  /** Records a result of discovery, and returns the addresses of all recent results. */
  #listed(addresses: readonly string[]): string[] {
    const nowMs = this.#host.environment.now();
    for (const address of addresses) {
      this.neighbors.heard(address, nowMs);
      this.#listedAt.set(address, nowMs);
    }
    for (const [address, atMs] of this.#listedAt) {
      if (nowMs - atMs > LISTED_MS) this.#listedAt.delete(address);
    }
    return [...this.#listedAt.keys()];
  }

  #discover(everyMs: number): void {
    const { environment } = this.#host;
    const sinceMs = environment.now() - this.#discoveredAtMs;
    if (sinceMs < (this.#awaited === 0 ? everyMs : DISCOVERY_TIMEOUT_MS)) return;
    if (this.#awaited !== 0)
      this.discovered = { reason: `no result in ${DISCOVERY_TIMEOUT_MS} ms` };
    const call = ++this.#discoveries;
    this.#awaited = call;
    this.#discoveredAtMs = environment.now();
    const settle = (discovered: Search['discovered']): void => {
      if (this.#awaited !== call) return;
      this.#awaited = 0;
      this.discovered = 'reason' in discovered ? discovered : this.#listed(discovered);
    };
    this.#host.discover().then(settle, (error: unknown) => settle({ reason: messageOf(error) }));
  }
}

function hasResponded({ result }: Neighbor): boolean {
  return result !== undefined && 'id' in result;
}

function isDialing(neighbor: Neighbor, nowMs: number): boolean {
  return neighbor.isAsked && !hasResponded(neighbor) && nowMs - neighbor.askedAtMs < DIAL_MS;
}

function membersNamedBy({ result }: Neighbor): string[] {
  if (result === undefined || 'reason' in result || !result.hasCluster) return [];
  return result.known.map(({ address }) => address);
}
