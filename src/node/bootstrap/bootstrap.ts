/**
 * How a node without data gets a cluster: it founds one with its peers, or joins one that exists.
 */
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
import { bootstrapTerms, newClusterId, shownDigest } from './bootstrap-terms.ts';
import { EMPTY_SEED_INDEX, bootstrapIndex, type Seed } from './seed.ts';

const DISAGREEMENT_MS = 1_000;
/**
 * When nodes see different stores of a third node, each waits at least this long before it proposes
 * again.
 */
const NEW_PROPOSAL_MS = 200;
const ASK_AGAIN_MS = 3_000;

/**
 * The first snapshot of a new cluster. It follows from the peer list, the store ids and the seed,
 * so it is the same on every founding node.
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
  /** Store this record, then take part. */
  | {
      readonly type: 'record';
      readonly record: SnapshotMeta;
      readonly how: string;
      /** The member that the record is from; undefined for a new cluster. */
      readonly from?: PeerIdentity;
    }
  /**
   * The cluster exists, and its founding record is gone already: its leader will send a snapshot.
   */
  | { readonly type: 'join'; readonly from: PeerIdentity; readonly how: string }
  | { readonly type: 'refused'; readonly error: HoldfastError };

export interface BootstrapNode {
  readonly storeId: string;
  readonly seed: Seed | undefined;
  /** False for a node that was joining a cluster when it was stopped: that cluster exists. */
  readonly mayFound: boolean;
  /** The agreement this node had stored when it was stopped. */
  readonly agreed: BootstrapAgreement | undefined;
  /** Connects to all peers again, so that each side tells its present state. */
  readonly connectAnew: () => void;
}

/**
 * Waits until all founding nodes have agreed to the same stores, or a peer belongs to a cluster
 * already. Either way the node learns its place: it is a member if the record names its own store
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
  /** Those met at any time: connections are renewed, and the log tells of each peer once. */
  readonly #known = new Set<NodeId>();
  #agreed: BootstrapAgreement | undefined;
  #isAgreeing = false;
  #isProposing = false;
  #settled = false;
  /** Functions that cancel the timers which are set. */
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

  /** The founding nodes that have not connected yet. */
  missing(): NodeId[] {
    const { id, peers } = this.#options;
    return [...peers.keys()].filter((peer) => peer !== id && !this.#met.has(peer));
  }

  /** The agreement that this node tells its peers: see `StartIdentity`. */
  get agreement(): string {
    return this.#agreed === undefined ? '' : agreementText(this.#agreed);
  }

  begin(): void {
    this.#askAgainLater();
    this.#goOn();
  }

  /**
   * A node that its peers cannot dial learns their state only when it dials them, and that state
   * may have changed.
   */
  #askAgainLater(): void {
    this.#after(ASK_AGAIN_MS, () => {
      this.#self.connectAnew();
      this.#askAgainLater();
    });
  }

  /**
   * Sets a timer that is cancelled with the founding: otherwise it would keep the process from
   * ending.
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
    this.#goOn();
  }

  #meet(id: NodeId): void {
    this.#known.add(id);
    const missing = this.missing();
    if (missing.length === 0) return;
    this.#options.environment.log('info', `met ${id}, waiting for ${missing.join(', ')}`);
  }

  peerLost(id: NodeId): void {
    this.#met.delete(id);
  }

  /** Stores and decides nothing more, because the node stops or the founding is over. */
  abandon(): void {
    this.#settled = true;
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
  }

  disagreement(text: string): void {
    const error = new HoldfastError('configuration-mismatch', text);
    // The peers must see the difference, too, so this node answers them for a while.
    this.#after(DISAGREEMENT_MS, () => this.#end({ type: 'refused', error }));
  }

  #goOn(mayPropose = this.#isFirst): void {
    const { id, peers } = this.#options;
    const { storeId, mayFound, seed } = this.#self;
    if (this.#settled || this.#isAgreeing || !peers.has(id) || !mayFound) return;
    const index = bootstrapIndex(seed, this.#options.environment);
    const initialMember = { id, storeId, peers, agreed: this.#agreed, met: this.#met, index };
    if (isUnanimous(initialMember)) {
      this.#found(this.#agreed!);
      return;
    }
    // Release 0.1.0 knows no agreements: it founds the cluster once it has met all its peers.
    const cannotAgree = [...this.#met.values()].some(({ start }) => start === undefined);
    if (peers.size === 1 || cannotAgree) {
      const agreed = cannotAgree ? (seed?.index ?? (0 as LogIndex)) : index;
      if (this.missing().length === 0)
        this.#found({ storeIds: storesSeen(initialMember), index: agreed });
      return;
    }
    const proposed = proposedAgreement(initialMember);
    const next = offeredAgreement(initialMember) ?? (mayPropose ? proposed : undefined);
    if (next !== undefined) void this.#agree(next);
    else if (proposed !== undefined) this.#proposeLater();
  }

  /** The node with the lowest id proposes at once. The others accept, or propose after a while. */
  get #isFirst(): boolean {
    const { id, peers } = this.#options;
    return this.#agreed === undefined && [...peers.keys()].every((other) => id <= other);
  }

  #proposeLater(): void {
    if (this.#isProposing) return;
    this.#isProposing = true;
    this.#after(NEW_PROPOSAL_MS * (1 + this.#options.environment.random()), () => {
      this.#isProposing = false;
      this.#goOn(true);
    });
  }

  async #agree(agreement: BootstrapAgreement): Promise<void> {
    this.#isAgreeing = true;
    try {
      await this.#options.store.storeMetadata(agreementAsVote(agreement));
    } catch (error) {
      const text = `the founding agreement cannot be stored: ${messageOf(error)}`;
      this.#end({
        type: 'refused',
        error: new HoldfastError('disk-failed', text, { cause: error }),
      });
      return;
    }
    this.#isAgreeing = false;
    if (this.#settled) return;
    this.#agreed = agreement;
    this.#self.connectAnew();
    this.#goOn();
  }

  #found(agreed: Pick<BootstrapAgreement, 'storeIds' | 'index'>): void {
    const { clusterName, peers } = this.#options;
    const { seed } = this.#self;
    const record = bootstrapRecord(clusterName, peers, agreed, seed);
    const beginning =
      seed === undefined || seed.index === EMPTY_SEED_INDEX
        ? ''
        : `, from the restored backup ${shownDigest(seed.digest)}`;
    const how = `founded with ${record.membership.voters.join(', ')}${beginning}`;
    this.#end({ type: 'record', record, how });
  }

  /** Admission has refused clusters that were not founded from this node's seed. */
  #joinExisting(peer: PeerIdentity): void {
    const record = peer.founding;
    const { seed, storeId } = this.#self;
    // A node without the seed cannot begin where the founding members did.
    if (record === undefined || record.index > 0 !== (seed !== undefined)) {
      this.#end({ type: 'join', from: peer, how: `joining the cluster of ${peer.id}` });
      return;
    }
    const self = memberOf(record.membership, this.#options.id);
    const how =
      self?.storeId === storeId
        ? `founding record taken over from ${peer.id}`
        : self === undefined
          ? `joining the cluster of ${peer.id}`
          : `the cluster knows this node with another store (${self.storeId}): joining anew`;
    this.#end({ type: 'record', record, how, from: peer });
  }

  #end(outcome: BootstrapOutcome): void {
    if (this.#settled) return;
    this.abandon();
    this.#settle(outcome);
  }
}
