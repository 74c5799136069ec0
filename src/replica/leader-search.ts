/**
 * Finds the leader, by discovery and by the responses of other replicas, and sends it offers. An
 * offer announces this replica's address, versions and state.
 */
import type { Listed, Offer, OfferResponse } from '../transport/index.ts';
import type { ReplicaHost, ReplicaSettings } from './contract.ts';
import { DISCOVER_MS, Listing } from './listing.ts';
import { isVacant, Neighbors, recordResult, responseOf, type Neighbor } from './neighbors.ts';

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
/** How often a leader scans the discovered addresses for other clusters. */
const FOREIGN_SCAN_MS = 10_000;
/** A leader scans every `DISCOVER_MS` for this long after an offer from an unlisted address. */
const QUICK_SCAN_MS = 3_000;
/** A stale record is assumed to end within this time. */
const STALE_MS = 60_000;

export interface SearchHooks {
  readonly offer: () => Offer;
  /** Returns whether the response is from the leader of this replica's cluster. */
  readonly responded: (response: OfferResponse) => boolean;
  /** Called when the replica should act on new results without waiting for its next tick. */
  readonly progressed: () => void;
}

export class Search {
  readonly neighbors: Neighbors;
  readonly listing: Listing;
  /** The address of the leader, while it responds as the leader. */
  leader: string | undefined;
  /** The addresses in the record of the backups. They count as listed, for joining. */
  recorded: readonly string[] = [];
  readonly #settings: ReplicaSettings;
  readonly #host: ReplicaHost;
  readonly #hooks: SearchHooks;
  /** The cluster whose leader has last placed this replica. */
  #placedIn = '';
  #ledAtMs = -Infinity;
  #quickScanUntilMs = -Infinity;

  constructor(settings: ReplicaSettings, host: ReplicaHost, hooks: SearchHooks) {
    this.neighbors = new Neighbors(settings.address);
    this.listing = new Listing(host, (addresses) => {
      for (const address of addresses) this.neighbors.heard(address, host.environment.now());
      if (settings.fixedList !== undefined) hooks.progressed();
    });
    this.#settings = settings;
    this.#host = host;
    this.#hooks = hooks;
  }

  /** Whether discovery lists a replica of this cluster, or did when this one was placed in it. */
  listsCluster(clusterId: string): boolean {
    if (clusterId === '') return false;
    return (
      clusterId === this.#placedIn || this.listsResponder((one) => one.clusterId === clusterId)
    );
  }

  /**
   * Whether a replica without a cluster may join this one. While a record may still be stale, most
   * of the listed replicas that have a cluster, or may have one, must belong to it.
   */
  mayJoin(clusterId: string): boolean {
    if (!this.listsCluster(clusterId)) return false;
    const isSure = this.#settings.fixedList !== undefined || clusterId === this.#placedIn;
    if (isSure || this.#hooks.offer().uptimeMs > STALE_MS) return true;
    const counted = this.neighbors.all().filter((one) => {
      return this.#has(one.address) && (!one.result || responseOf(one)?.clusterId);
    });
    const its = counted.filter((one) => responseOf(one)?.clusterId === clusterId);
    return 2 * its.length > counted.length;
  }

  /** Whether such a response came from an address that discovery has listed since `sinceMs`. */
  listsResponder(test: (response: OfferResponse) => boolean, sinceMs?: number): boolean {
    return this.neighbors.all().some((neighbor) => {
      const response = responseOf(neighbor);
      if (response === undefined || !test(response)) return false;
      const { address } = neighbor;
      return sinceMs === undefined ? this.#has(address) : this.listing.has(address, sinceMs);
    });
  }

  #has(address: string): boolean {
    return this.listing.has(address) || this.recorded.includes(address);
  }

  /**
   * Whether discovery has listed the sender of an offer, under any address, since the sender's
   * start. An earlier record was for another process. If not, it asks discovery again.
   */
  listsSender({ id, address, uptimeMs }: Offer): boolean {
    const nowMs = this.#host.environment.now();
    const sinceMs = this.#settings.fixedList === undefined ? nowMs - uptimeMs : -Infinity;
    if (this.listing.has(address, sinceMs)) return true;
    if (this.listsResponder((one) => one.id === id, sinceMs)) return true;
    this.#quickScanUntilMs = nowMs + QUICK_SCAN_MS;
    this.listing.refresh(DISCOVER_MS);
    return false;
  }

  /**
   * Whether it is certain that no other replica runs, by results that are not older than `sinceMs`.
   * @param replicas the addresses of the replicas that the leader knows
   */
  isAlone(sinceMs: number, replicas: readonly string[] = []): boolean {
    const { id, address, fixedList } = this.#settings;
    if (fixedList === undefined || 'reason' in this.listing.discovered) return false;
    if (replicas.some((one) => one !== address && !this.neighbors.get(one))) return false;
    return this.neighbors.all().every((neighbor) => {
      if (responseOf(neighbor)?.id === id) return true;
      return this.#isLocal && isVacant(neighbor) && neighbor.resultAtMs >= sinceMs;
    });
  }

  /** Sends an offer to the leader or, while none is known, to the replicas that may know it. */
  offer(members: readonly string[]): void {
    const nowMs = this.#host.environment.now();
    for (const address of members) this.neighbors.heard(address, nowMs);
    // Drop silent addresses before polling. Afterwards they could never be dropped: an address with
    // an offer in flight is kept, and one that times out is polled again at once.
    this.neighbors.forgetSilent(nowMs);
    const leader = this.leader === undefined ? undefined : this.neighbors.get(this.leader);
    // An old membership may name the address that this replica has now.
    this.leader = leader?.address;
    if (leader !== undefined) {
      this.#ask(leader);
    } else if (nowMs - this.#ledAtMs < MEMBERS_FIRST_MS) {
      this.#askEach(({ address }) => members.includes(address), ASK_MS);
    } else {
      this.listing.refresh(DISCOVER_MS);
      for (const address of this.recorded) this.neighbors.heard(address, nowMs);
      const pauseMs = Math.max(ASK_MS, ASK_MS_PER_ADDRESS * this.neighbors.all().length);
      this.#askEach(() => true, pauseMs);
    }
  }

  /**
   * On the leader: polls the discovered addresses that send it no offers, to detect other clusters.
   * A leader that is leaving polls at once, since it may turn out to be alone.
   */
  scan(replicas: readonly string[], isLeaving: boolean): void {
    const nowMs = this.#host.environment.now();
    const everyMs = nowMs < this.#quickScanUntilMs ? DISCOVER_MS : FOREIGN_SCAN_MS;
    this.leader = undefined;
    this.#ledAtMs = nowMs;
    this.listing.refresh(everyMs);
    // Only a fresh result counts: another service may have the address of an older one.
    const isUnknown = ({ address, askedAtMs }: Neighbor): boolean =>
      this.listing.hasNewly(address, askedAtMs) && !replicas.includes(address);
    if (isLeaving && this.#isLocal) this.#askEach(() => true, ASK_MS);
    else this.#askEach(isUnknown, ASK_MS);
    this.neighbors.forgetSilent(nowMs);
  }

  get #isLocal(): boolean {
    return this.#settings.fixedList?.isLocal === true;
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
      const isCheap = this.#isLocal || responseOf(neighbor) || isVacant(neighbor);
      if (isCheap || ++dials <= MAX_DIALS) this.#ask(neighbor);
    }
  }

  #listed(neighbor: Neighbor): Listed {
    const { clusterId = '' } = responseOf(neighbor) ?? {};
    const { fixedList, hasSecret } = this.#settings;
    const listed = hasSecret === true ? 'fixed' : 'yes';
    if (fixedList === undefined) return this.mayJoin(clusterId) ? listed : 'no';
    return this.listing.has(neighbor.address) || this.mayJoin(clusterId) ? 'fixed' : 'no';
  }

  #ask(neighbor: Neighbor): void {
    if (neighbor.isAsked) return;
    const { address } = neighbor;
    const offer = { ...this.#hooks.offer(), listed: this.#listed(neighbor) };
    neighbor.isAsked = true;
    neighbor.askedAtMs = this.#host.environment.now();
    this.#host.send(address, offer, (result) => {
      recordResult(neighbor, result);
      if (this.leader === address) this.leader = undefined;
      if ('id' in result) this.#responded(neighbor, offer, result);
      if (this.#isLocal && this.isAlone(-Infinity)) this.#hooks.progressed();
    });
  }

  #responded(neighbor: Neighbor, offer: Offer, response: OfferResponse): void {
    const { address, resultAtMs: sentAtMs } = neighbor;
    const { clusterId, known } = response;
    // The address of another service's replica must be forgotten once discovery has dropped it.
    const isRelated =
      offer.clusterId === ''
        ? !response.hasCluster || this.listsCluster(clusterId)
        : clusterId === offer.clusterId;
    if (isRelated) {
      neighbor.heardAtMs = Math.max(neighbor.heardAtMs, sentAtMs);
      for (const one of known) this.neighbors.heard(one.address, sentAtMs - one.silentMs);
    }
    if (!this.#hooks.responded(response)) return;
    this.leader = address;
    this.#placedIn = clusterId;
    this.#ledAtMs = this.#host.environment.now();
  }
}

function isDialing(neighbor: Neighbor, nowMs: number): boolean {
  return neighbor.isAsked && !responseOf(neighbor) && nowMs - neighbor.askedAtMs < DIAL_MS;
}

function membersNamedBy(neighbor: Neighbor): string[] {
  const response = responseOf(neighbor);
  return response?.hasCluster === true ? response.known.map(({ address }) => address) : [];
}
