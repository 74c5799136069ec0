/** Tracks the other nodes: which are connected, at which address, and whose responses count. */
import { abandonedStoreId, isMember, majority, memberOf } from '../../raft/index.ts';
import type { Membership, NodeId } from '../../raft/index.ts';
import type {
  MembersOnRecord,
  PeerIdentity,
  PeerMessage,
  ReleaseIdentity,
  StateBudget,
} from '../../transport/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { bootstrapText } from '../bootstrap/shared-settings.ts';
import { KnownMembers } from './known-members.ts';
import { KnownPositions } from './known-positions.ts';
import type { OwnIdentity } from './own-identity.ts';
import { capped } from './heap-guard.ts';
import { PeerDates } from './peer-dates.ts';
import { PeerAddresses } from './peer-addresses.ts';

/** Responses, and the one request that counts towards a quorum: that for a read index. */
const NEEDS_RECORDED_STORE: ReadonlySet<PeerMessage['type']> = new Set([
  'voteResponse',
  'preVoteResponse',
  'appendResponse',
  'heartbeatResponse',
  'readIndexRequest',
  'readIndexResponse',
  'snapshotChunkResponse',
]);

/**
 * A member that has not responded to its leader for this many election timeouts counts as gone,
 * even if its connection is open.
 */
const SILENT_TIMEOUTS = 5;

export class Peers {
  readonly #options: NodeOptions;
  readonly #self: OwnIdentity;
  /** Returns the current membership; undefined before this node knows its cluster. */
  readonly #membership: () => Membership | undefined;
  /** Peers whose handshake was completed and whose connection is open. */
  readonly #connected = new Map<NodeId, PeerIdentity>();
  /** When each connected peer was last heard from. Messages from an earlier store do not count. */
  readonly #aliveAt = new Map<NodeId, number>();
  /** The time of the last message from any peer, or when the first of them connected. */
  #heardAt: number | undefined = undefined;
  /** Connected peers that have sent messages as the leader. */
  readonly #heard = new Set<NodeId>();
  readonly #addresses: PeerAddresses;
  readonly #known: KnownMembers;
  /** See `Runtime.slackMs`. */
  readonly slackMs: () => number;
  readonly positions: KnownPositions = new KnownPositions();
  /** The release that each peer announced when it last connected. */
  readonly #releases = new Map<NodeId, ReleaseIdentity>();
  readonly #promises = new Map<NodeId, number>();
  readonly #isConnected = (id: NodeId): boolean => this.#connected.has(id);
  /** Each peer's memory budget for the state, as announced when it last connected. */
  readonly #budgets = new Map<NodeId, StateBudget>();
  readonly dates: PeerDates;
  #announced = '';
  /** The cluster id last announced to peers; undefined before the first time. */
  #announcedClusterId: string | undefined;

  constructor(
    options: NodeOptions,
    self: OwnIdentity,
    membership: () => Membership | undefined,
    slackMs: () => number = () => 0,
  ) {
    this.slackMs = slackMs;
    this.#options = options;
    this.dates = new PeerDates(options.environment);
    this.#self = self;
    this.#membership = membership;
    this.#addresses = new PeerAddresses(options.peers, options.environment);
    this.#known = new KnownMembers(options, self.storeId);
  }

  get clusterId(): string {
    return this.#self.clusterId;
  }

  get heap(): OwnIdentity['heap'] {
    return this.#self.heap;
  }

  get release(): ReleaseIdentity {
    return this.#self.release;
  }

  /** Whether a node belongs to this node's cluster, so that its messages are accepted. */
  isOfThisCluster({ clusterId }: PeerIdentity): boolean {
    const own = this.#self.clusterId;
    return clusterId === own || own === '';
  }

  members(): MembersOnRecord {
    return this.#known.onRecord(this.#membership());
  }

  /** Records that this node joins the cluster of `peer`; see `KnownMembers.joins`. */
  joins(peer: PeerIdentity): void {
    this.#known.joins(peer);
  }

  /** The release of a connected peer. */
  releaseOf(id: NodeId): ReleaseIdentity | undefined {
    return this.#connected.has(id) ? this.#releases.get(id) : undefined;
  }

  /** The release of a peer that this process has seen, even if it is away now. */
  lastReleaseOf(id: NodeId): ReleaseIdentity | undefined {
    return this.#releases.get(id);
  }

  /**
   * Whether a majority of the voters is connected, and all connected nodes were started with the
   * same configuration as this one.
   */
  get agree(): boolean {
    const { proposedConfiguration } = this.#self.release;
    const { voters = [], outgoing = [] } = this.#membership() ?? {};
    const present = (id: NodeId): boolean => id === this.#options.id || this.#connected.has(id);
    // Require a connected majority: absent voters may have another configuration.
    for (const ids of [voters, outgoing]) {
      if (ids.length > 0 && ids.filter(present).length < majority(ids.length)) return false;
    }
    return [...this.#connected.values()].every(({ release }) => {
      // A peer without `proposedConfiguration` agrees: its configuration was compared when it
      // connected.
      const theirs = release.proposedConfiguration;
      return theirs === undefined || theirs === proposedConfiguration;
    });
  }

  /**
   * How long a node withholds its vote after hearing a leader, as it last announced; see
   * `StartIdentity.promisedMs`. Kept after it disconnects.
   */
  promisedMs(id: NodeId): number | undefined {
    return this.#promises.get(id);
  }

  get longestPromiseMs(): number {
    return Math.max(0, ...this.#promises.values());
  }

  /** The memory budget for the state of each member that has announced one, this node included. */
  *stateBudgets(): Generator<{ readonly id: NodeId; readonly budget: StateBudget }> {
    const own = this.heap.budget;
    if (own !== undefined) yield { id: this.#options.id, budget: own };
    const membership = this.#membership();
    for (const [id, budget] of this.#budgets) {
      if (membership === undefined || !isMember(membership, id)) continue;
      const capBytes = this.isSilent(id) ? undefined : this.#connected.get(id)?.heapCapBytes;
      yield { id, budget: capped(budget, capBytes) };
    }
  }

  /** Whether a member has not responded to this leader for so long that it must be gone. */
  isSilent(id: NodeId): boolean {
    const { settings } = this.#options;
    const { electionTimeoutMs = settings.electionTimeoutMs } = this.#membership() ?? {};
    const overdueMs = this.silentMs(id) - SILENT_TIMEOUTS * electionTimeoutMs;
    return overdueMs > 0 && overdueMs > this.slackMs();
  }

  /** See `ClusterView.voters`. */
  get voters(): { readonly missing: readonly NodeId[]; readonly needed: readonly NodeId[] } {
    const { voters = [] } = this.#membership() ?? {};
    const isMissing = (id: NodeId): boolean =>
      id !== this.#options.id &&
      (!this.#connected.has(id) || this.isSilent(id) || this.hasLostStore(id));
    const missing = voters.filter(isMissing);
    const present = voters.filter((id) => !missing.includes(id));
    return { missing, needed: present.length <= majority(voters.length) ? present : [] };
  }

  /** The time since the last message of a peer. */
  silentMs(id: NodeId): number {
    return this.#options.environment.now() - (this.#aliveAt.get(id) ?? -Infinity);
  }

  seen(peer: PeerIdentity): void {
    this.#connected.set(peer.id, peer);
    this.#releases.set(peer.id, peer.release);
    this.#promises.set(peer.id, peer.start.promisedMs);
    if (peer.stateBudget === undefined) this.#budgets.delete(peer.id);
    else this.#budgets.set(peer.id, peer.stateBudget);
    this.dates.reported(peer.id, peer.date);
    this.#noteAlive(peer);
    this.#heardAt ??= this.#options.environment.now();
    this.#addresses.seen(peer.id, peer.address);
    this.announce();
  }

  /** Suggests an address to dial for a disconnected member. The handshake verifies its identity. */
  hint(id: NodeId, address: string): void {
    const membership = this.#membership();
    if (membership === undefined || !isMember(membership, id) || this.#connected.has(id)) return;
    this.#addresses.seen(id, address);
    this.announce();
  }

  /** For how long peers have been connected without sending anything. */
  get silentPeersMs(): number {
    return this.#heardAt === undefined ? 0 : this.#options.environment.now() - this.#heardAt;
  }

  /** Records that a message arrived from this peer. */
  alive(peer: PeerIdentity): void {
    this.#heardAt = this.#options.environment.now();
    this.#noteAlive(peer);
  }

  #noteAlive({ id, storeId }: PeerIdentity): void {
    if (this.#connected.get(id)?.storeId !== storeId) return;
    this.#aliveAt.set(id, this.#options.environment.now());
  }

  lost(id: NodeId): void {
    this.#connected.delete(id);
    this.#heard.delete(id);
    this.dates.reported(id, undefined);
    if (this.#connected.size === 0) this.#heardAt = undefined;
  }

  heard(id: NodeId): void {
    this.#heard.add(id);
  }

  /**
   * Whether work may be forwarded to this node as the leader. After a lost connection the leader
   * may have been restarted, so it has to be heard from again first.
   */
  servesAsLeader(id: NodeId): boolean {
    return this.#connected.has(id) && this.#heard.has(id);
  }

  connected(id: NodeId): PeerIdentity | undefined {
    return this.#connected.get(id);
  }

  all(): IterableIterator<PeerIdentity> {
    return this.#connected.values();
  }

  /** Dials disconnected members at their next address, if they have another. */
  tick(): void {
    if (this.#addresses.tick(this.#membership(), this.#isConnected)) this.announce();
  }

  /** Gives the transport the addresses of the nodes to connect to. */
  announce(): void {
    this.#announceCluster();
    const addresses = this.#addresses.current(this.#membership(), this.#isConnected);
    addresses.delete(this.#options.id);
    const text = bootstrapText(addresses);
    if (text === this.#announced) return;
    this.#announced = text;
    this.#options.transport.setPeers(addresses);
  }

  /** When this node's cluster id changes, announces it and drops peers of other clusters. */
  #announceCluster(): void {
    const clusterId = this.#self.clusterId;
    const announced = this.#announcedClusterId;
    this.#announcedClusterId = clusterId;
    if (announced === undefined || announced === clusterId) return;
    for (const [id, peer] of this.#connected) {
      if (peer.clusterId === '' || peer.clusterId === clusterId) continue;
      this.lost(id);
      this.#addresses.forget(id);
    }
    this.#options.transport.identityChanged();
  }

  /**
   * Whether a message counts. A node that lost its disk has forgotten what it acknowledged and whom
   * it voted for, so replies from another store than the one on record are ignored (dragonboat
   * #256). Otherwise an acknowledged write could be lost. Here entry 5 was committed by a and c:
   *
   *     a   1 2 3 4 5   is down
   *     b   1 2 3 4     campaigns, and has its own vote
   *     c   (empty)     was 1 2 3 4 5 before its disk was replaced
   *
   * If the vote of c counted, b would lead with two votes of three, and without entry 5.
   * Likewise c has forgotten its term, so its request for a read could confirm a deposed leader.
   */
  counts(message: PeerMessage, peer: PeerIdentity): boolean {
    return !NEEDS_RECORDED_STORE.has(message.type) || this.#isOnRecord(peer);
  }

  /** Whether a connected member runs on another store than the one on record. */
  hasLostStore(id: NodeId): boolean {
    const peer = this.#connected.get(id);
    return peer !== undefined && !this.#isOnRecord(peer);
  }

  #isOnRecord({ id, storeId }: PeerIdentity): boolean {
    const membership = this.#membership();
    const recorded = membership && memberOf(membership, id)?.storeId;
    if (recorded === undefined || recorded === '' || recorded === storeId) return true;
    // Replies from a store that the cluster has abandoned still count. Its node may not know that
    // yet, and has no vote.
    return recorded === abandonedStoreId(storeId);
  }
}
