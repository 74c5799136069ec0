/** A node without data either bootstraps a cluster with its peers, or joins an existing one. */
import { HoldfastError, messageOf, supports } from '../../base/index.ts';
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
import { bootstrapTerms, newClusterId, shownDigest, type Beginning } from './shared-settings.ts';
import { EMPTY_SEED_INDEX, bootstrapIndex, indexClock, withSeedVersion } from './seed.ts';

const DISAGREEMENT_MS = 1_000;
/**
 * The minimum delay before a node proposes again, as when two nodes see different store ids for a
 * third.
 */
const NEW_PROPOSAL_MS = 200;
const ASK_AGAIN_MS = 3_000;

/**
 * The bootstrap record: the first snapshot of a new cluster. It follows from the peer list, the
 * store ids and the initial state, so it is the same on every initial member.
 */
export function bootstrapRecord(
  clusterName: string,
  peers: ReadonlyMap<NodeId, string>,
  { storeIds, index }: Pick<BootstrapAgreement, 'storeIds' | 'index'>,
  { seed, state }: Beginning,
): SnapshotMeta {
  const voters = [...peers.keys()].toSorted();
  const members = voters.map((id): [NodeId, Member] => {
    return [id, { address: peers.get(id)!, storeId: storeIds.get(id)! }];
  });
  const clusterId = newClusterId(clusterName, storeIds, seed, index, state);
  const initial = initialMembership(clusterId, Object.fromEntries(members));
  const membership = withSeedVersion(initial, seed);
  return { ...bootstrapSnapshot(membership), index, time: seed?.time ?? 0 };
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

export interface BootstrapNode extends Beginning {
  readonly storeId: string;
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
    this.#terms = bootstrapTerms(options.peers, self);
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
    const { storeId, mayBootstrap } = this.#self;
    if (this.#settled || this.#isAgreeing || !peers.has(id) || !mayBootstrap) return;
    const index = this.#firstIndex();
    const initialMember = { id, storeId, peers, agreed: this.#agreed, met: this.#met, index };
    if (isUnanimous(initialMember)) {
      this.#bootstrap(this.#agreed!);
      return;
    }
    if (peers.size === 1) {
      this.#bootstrap({ storeIds: storesSeen(initialMember), index });
      return;
    }
    const proposed = proposedAgreement(initialMember);
    const next = offeredAgreement(initialMember) ?? (mayPropose ? proposed : undefined);
    if (next !== undefined) void this.#agree(next);
    else if (proposed !== undefined) this.#proposeLater();
  }

  /** Tokens are revisions, which begin at this index. So they exceed those of a lost cluster. */
  #firstIndex(): LogIndex {
    const { environment, beginsAtDate = false } = this.#options;
    const { seed } = this.#self;
    const peers = [...this.#met.values()];
    const isKnown = peers.every(({ release }) => supports(release.newestLevel, 'datedBootstrap'));
    if (seed !== undefined || !beginsAtDate || !isKnown) return bootstrapIndex(seed, environment);
    return indexClock(environment.date?.() ?? 0) as LogIndex;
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
    const record = bootstrapRecord(clusterName, peers, agreed, this.#self);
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
    const self = record && memberOf(record.membership, this.#options.id);
    const isInitial = self?.storeId === storeId;
    const how = isInitial
      ? `received the bootstrap record from ${peer.id}: the cluster is formed, with this node`
      : self === undefined
        ? `joining the cluster of ${peer.id}`
        : `this node has lost its earlier store (${self.storeId}): rejoining. It resyncs from ` +
          'the leader by itself';
    // A record beyond index 0 has a state. A node that cannot build it gets it from the leader.
    const hasState = record !== undefined && record.index > 0;
    const adopts = seed === undefined ? isInitial || !hasState : hasState;
    if (record !== undefined && adopts) this.#end({ type: 'record', record, how, from: peer });
    else this.#end({ type: 'join', from: peer, how });
  }

  #end(outcome: BootstrapOutcome): void {
    if (this.#settled) return;
    this.abandon();
    this.#settle(outcome);
  }
}
