/** A node without data either bootstraps a cluster with its peers, or joins an existing one. */
import { HoldfastError, messageOf } from '../../base/index.ts';
import { initialMembership, bootstrapSnapshot, memberOf } from '../../raft/index.ts';
import type { LogIndex, Member, NodeId, SnapshotMeta } from '../../raft/index.ts';
import type { PeerIdentity } from '../../transport/index.ts';
import { ClusterChoice } from './cluster-choice.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import {
  agreementAsVote,
  agreementText,
  isUnanimous,
  offeredAgreement,
  proposedAgreement,
  storesSeen,
  type BootstrapAgreement,
} from './bootstrap-agreement.ts';
import { bootstrapTerms, newClusterId, shownDigest } from './shared-settings.ts';
import { EMPTY_SEED_INDEX, bootstrapIndex, type Seed } from './seed.ts';

const DISAGREEMENT_MS = 1_000;
/**
 * The minimum delay before a node proposes again, as when two nodes see different store ids for a
 * third.
 */
const NEW_PROPOSAL_MS = 200;
const ASK_AGAIN_MS = 3_000;

/**
 * The bootstrap record: the first snapshot of a new cluster. It follows from the peer list, the
 * store ids and the seed, so it is the same on every initial member.
 */
export function bootstrapRecord(
  clusterName: string,
  peers: ReadonlyMap<NodeId, string>,
  { storeIds, index }: Pick<BootstrapAgreement, 'storeIds' | 'index'>,
  seed: Seed | undefined,
): SnapshotMeta {
  const voters = [...peers.keys()].toSorted();
  const members = voters.map((id): [NodeId, Member] => {
    return [id, { address: peers.get(id)!, storeId: storeIds.get(id)! }];
  });
  const clusterId = newClusterId(clusterName, storeIds, seed, index);
  const membership = initialMembership(clusterId, Object.fromEntries(members));
  const empty = bootstrapSnapshot(membership);
  return seed === undefined ? empty : { ...empty, index, time: seed.time };
}

export type BootstrapOutcome =
  /** The node stores this bootstrap record (the cluster's first snapshot), then starts Raft. */
  | {
      readonly type: 'record';
      readonly record: SnapshotMeta;
      readonly how: string;
      /** The member that sent the record; undefined for a new cluster. */
      readonly from?: PeerIdentity;
    }
  /**
   * The cluster exists, and no longer has its first snapshot (the bootstrap record): its leader
   * will send a newer one.
   */
  | { readonly type: 'join'; readonly from: PeerIdentity; readonly how: string }
  | { readonly type: 'refused'; readonly error: HoldfastError };

export interface BootstrapNode {
  readonly storeId: string;
  readonly seed: Seed | undefined;
  /**
   * Whether the node may bootstrap a cluster. False if it was stopped while joining an existing
   * one.
   */
  readonly mayBootstrap: boolean;
  /** The agreement this node had stored when it was stopped. */
  readonly agreed: BootstrapAgreement | undefined;
  /** Reconnects to all peers, so that each side sends its current state. */
  readonly reconnect: () => void;
}

/**
 * Waits until all initial members have agreed on the same stores, or a peer already belongs to a
 * cluster. Either way the node learns its role: it is a member if the record names its own store
 * id. Otherwise it is new or has lost its disk, and neither votes nor campaigns until the leader
 * has made it a learner and promoted it.
 */
export class Bootstrap {
  readonly #options: NodeOptions;
  readonly #self: BootstrapNode;
  readonly #terms: string;
  readonly #settle: (outcome: BootstrapOutcome) => void;
  readonly #choice: ClusterChoice;
  readonly #met = new Map<NodeId, PeerIdentity>();
  /** Peers that have ever connected, so that each is logged only once despite reconnects. */
  readonly #known = new Set<NodeId>();
  #agreed: BootstrapAgreement | undefined;
  #isAgreeing = false;
  #isProposing = false;
  #settled = false;
  /** Functions that cancel the pending timers. */
  readonly #timers = new Set<() => void>();

  constructor(
    options: NodeOptions,
    self: BootstrapNode,
    settle: (outcome: BootstrapOutcome) => void,
  ) {
    this.#options = options;
    this.#self = self;
    this.#agreed = self.agreed;
    this.#terms = bootstrapTerms(options.peers, self.seed?.digest);
    this.#settle = settle;
    this.#choice = new ClusterChoice(options, self.storeId, {
      choose: (peer) => this.#joinExisting(peer),
      after: (delayMs, callback) => this.#after(delayMs, callback),
    });
  }

  /** The initial members that have not connected yet. */
  missing(): NodeId[] {
    const { id, peers } = this.#options;
    return [...peers.keys()].filter((peer) => peer !== id && !this.#met.has(peer));
  }

  /** The stored bootstrap agreement as text, which this node sends to its peers; '' for none. */
  get agreement(): string {
    return this.#agreed === undefined ? '' : agreementText(this.#agreed);
  }

  begin(): void {
    this.#askAgainLater();
    this.#advance();
  }

  /**
   * Reconnects periodically. A node that its peers cannot dial would otherwise never learn that
   * their state has changed.
   */
  #askAgainLater(): void {
    this.#after(ASK_AGAIN_MS, () => {
      this.#self.reconnect();
      this.#askAgainLater();
    });
  }

  /**
   * Sets a timer that is cancelled when the bootstrap ends, so that it does not keep the process
   * alive.
   */
  #after(delayMs: number, callback: () => void): void {
    const cancel = this.#options.environment.setTimer(delayMs, () => {
      this.#timers.delete(cancel);
      callback();
    });
    this.#timers.add(cancel);
  }

  peerSeen(peer: PeerIdentity): void {
    if (this.#settled) return;
    if (peer.clusterId !== '') {
      this.#choice.seen(peer);
      return;
    }
    if (!this.#options.peers.has(peer.id)) return;
    if (peer.foundingPeers !== this.#terms) return;
    this.#met.set(peer.id, peer);
    if (!this.#known.has(peer.id)) this.#meet(peer.id);
    this.#advance();
  }

  #meet(id: NodeId): void {
    this.#known.add(id);
    const missing = this.missing();
    if (missing.length === 0) return;
    this.#options.environment.log('info', `connected to ${id}, waiting for ${missing.join(', ')}`);
  }

  peerLost(id: NodeId): void {
    this.#met.delete(id);
  }

  /**
   * Ends the bootstrap and cancels its timers. Called when the node stops or the outcome is known.
   */
  abandon(): void {
    this.#settled = true;
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
  }

  disagreement(text: string): void {
    const error = new HoldfastError('configuration-mismatch', text);
    // The peers must see the mismatch too, so this node keeps responding to them for a while.
    this.#after(DISAGREEMENT_MS, () => this.#end({ type: 'refused', error }));
  }

  #advance(mayPropose = this.#isFirst): void {
    const { id, peers } = this.#options;
    const { storeId, mayBootstrap, seed } = this.#self;
    if (this.#settled || this.#isAgreeing || !peers.has(id) || !mayBootstrap) return;
    const index = bootstrapIndex(seed, this.#options.environment);
    const initialMember = { id, storeId, peers, agreed: this.#agreed, met: this.#met, index };
    if (isUnanimous(initialMember)) {
      this.#bootstrap(this.#agreed!);
      return;
    }
    // Release 0.1.0 has no agreements: it bootstraps once all its peers have connected.
    const cannotAgree = [...this.#met.values()].some(({ start }) => start === undefined);
    if (peers.size === 1 || cannotAgree) {
      const agreed = cannotAgree ? (seed?.index ?? (0 as LogIndex)) : index;
      if (this.missing().length === 0)
        this.#bootstrap({ storeIds: storesSeen(initialMember), index: agreed });
      return;
    }
    const proposed = proposedAgreement(initialMember);
    const next = offeredAgreement(initialMember) ?? (mayPropose ? proposed : undefined);
    if (next !== undefined) void this.#agree(next);
    else if (proposed !== undefined) this.#proposeLater();
  }

  /**
   * Whether this node proposes at once: it has the lowest id and no agreement yet. Other nodes
   * accept its proposal, or propose after a delay.
   */
  get #isFirst(): boolean {
    const { id, peers } = this.#options;
    return this.#agreed === undefined && [...peers.keys()].every((other) => id <= other);
  }

  #proposeLater(): void {
    if (this.#isProposing) return;
    this.#isProposing = true;
    this.#after(NEW_PROPOSAL_MS * (1 + this.#options.environment.random()), () => {
      this.#isProposing = false;
      this.#advance(true);
    });
  }

  async #agree(agreement: BootstrapAgreement): Promise<void> {
    this.#isAgreeing = true;
    try {
      await this.#options.store.storeMetadata(agreementAsVote(agreement));
    } catch (error) {
      const text = `the bootstrap record cannot be stored: ${messageOf(error)}; check the disk`;
      this.#end({
        type: 'refused',
        error: new HoldfastError('disk-failed', text, { cause: error }),
      });
      return;
    }
    this.#isAgreeing = false;
    if (this.#settled) return;
    this.#agreed = agreement;
    this.#self.reconnect();
    this.#advance();
  }

  #bootstrap(agreed: Pick<BootstrapAgreement, 'storeIds' | 'index'>): void {
    const { clusterName, peers } = this.#options;
    const { seed } = this.#self;
    const record = bootstrapRecord(clusterName, peers, agreed, seed);
    const beginning =
      seed === undefined || seed.index === EMPTY_SEED_INDEX
        ? ''
        : `, from the restored backup ${shownDigest(seed.digest)}`;
    const how = `bootstrapped the cluster with ${record.membership.voters.join(', ')}${beginning}`;
    this.#end({ type: 'record', record, how });
  }

  /**
   * Joins the peer's cluster. Peer admission has already rejected clusters that were not
   * bootstrapped from this node's seed.
   */
  #joinExisting(peer: PeerIdentity): void {
    const record = peer.founding;
    const { seed, storeId } = this.#self;
    // Adopt the peer's bootstrap record only if both begin from a seed (a restored initial state),
    // or neither does. Otherwise this node joins, and gets the state from the leader.
    if (record === undefined || record.index > 0 !== (seed !== undefined)) {
      this.#end({ type: 'join', from: peer, how: `joining the cluster of ${peer.id}` });
      return;
    }
    const self = memberOf(record.membership, this.#options.id);
    const how =
      self?.storeId === storeId
        ? `received the bootstrap record from ${peer.id}: the cluster is formed, with this node`
        : self === undefined
          ? `joining the cluster of ${peer.id}`
          : `this node has lost its earlier store (${self.storeId}): rejoining. It resyncs from ` +
            'the leader by itself';
    this.#end({ type: 'record', record, how, from: peer });
  }

  #end(outcome: BootstrapOutcome): void {
    if (this.#settled) return;
    this.abandon();
    this.#settle(outcome);
  }
}
