/** Decides from a peer's hello (its handshake message) whether to accept the connection. */
import { FIRST_LEVEL, releaseOf } from '../../base/index.ts';
import { abandonedStoreId, levelOf, machineVersionOf, memberOf } from '../../raft/index.ts';
import type { Membership, NodeId } from '../../raft/index.ts';
import type { PeerIdentity } from '../../transport/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import {
  describeDifference,
  differingLines,
  grewFrom,
  shownDigest,
} from '../bootstrap/shared-settings.ts';
import { versionOf } from '../runtime/machine-version.ts';
import type { OwnIdentity } from './own-identity.ts';

/** Processes whose starts are at most this far apart count as started together. */
const SAME_START_MS = 250;

export interface AdmissionHooks {
  /** Returns the current membership; undefined before this node knows its cluster. */
  readonly membership: () => Membership | undefined;
  /**
   * Called when this node has no data yet, and a peer was started with another peer list or
   * configuration; `text` describes the difference.
   */
  readonly disagreement: (text: string) => void;
  readonly isLeader: () => boolean;
  readonly connected: (id: NodeId) => PeerIdentity | undefined;
  /** Whether a member has not responded to this leader for so long that it must be gone. */
  readonly isSilent: (id: NodeId) => boolean;
}

export class PeerAdmission {
  readonly #options: NodeOptions;
  readonly #self: OwnIdentity;
  readonly #hooks: AdmissionHooks;

  constructor(options: NodeOptions, self: OwnIdentity, hooks: AdmissionHooks) {
    this.#options = options;
    this.#self = self;
    this.#hooks = hooks;
  }

  /**
   * Chooses between two processes on copies of one store; all nodes choose the same. The store that
   * is further ahead continues, since entries that only it has acknowledged would be lost
   * otherwise. If both are equal, the process that has run longer continues. If both were started
   * together, it is the one at the address on record, and otherwise the one with the lower start
   * id.
   */
  staysConnected(present: PeerIdentity, newcomer: PeerIdentity): boolean {
    const first = present.start;
    const second = newcomer.start;
    const [one, other] = [first.position, second.position];
    const ahead =
      one.lastTerm - other.lastTerm || one.lastIndex - other.lastIndex || one.term - other.term;
    if (ahead !== 0) return ahead > 0;
    const aheadMs = first.uptimeMs - second.uptimeMs;
    if (Math.abs(aheadMs) > SAME_START_MS) return aheadMs > 0;
    const membership = this.#hooks.membership();
    const onRecord = membership && memberOf(membership, present.id)?.address;
    // Prefer the membership: the peer list may predate a change of the address.
    const known = onRecord ?? this.#options.peers.get(present.id);
    if (present.address !== newcomer.address) {
      if (present.address === known) return true;
      if (newcomer.address === known) return false;
    }
    return first.startId < second.startId;
  }

  /**
   * Returns the reason to reject a peer, or undefined. The transport has already compared its id
   * and its cluster with this node's: see `checkPeer`.
   */
  admit(peer: PeerIdentity): string | undefined {
    const membership = this.#hooks.membership();
    if (peer.id === this.#options.id) return this.#rejectDuplicateId(peer, membership);
    if (peer.storeId === this.#self.storeId) return this.#cloned(peer, membership);
    const outdated = this.#outdated(peer, membership);
    if (outdated !== undefined) return outdated;
    const differences = this.#differences(peer, membership) ?? this.#skips(peer);
    if (differences !== undefined) return differences;
    const foreign = this.#foreign(peer, membership);
    if (foreign !== undefined) return foreign;
    return this.#disagreement(peer, membership) ?? this.#duplicate(peer, membership);
  }

  /**
   * Rejects a peer with this node's own id. If the node has dialed itself at another node's
   * address, it is certainly the misconfigured one, and its start fails unless it has a cluster.
   */
  #rejectDuplicateId(peer: PeerIdentity, membership: Membership | undefined): string {
    const { id, address } = this.#options;
    const isItself = peer.storeId === this.#self.storeId;
    const what = isItself
      ? `duplicate node id: this node is called ${id}, but the peer list gives its address to ` +
        'another id'
      : `duplicate node id: two processes are called ${id}, one of them at ${address}`;
    const text = `${what}; start each process with the id that the peer list gives its address`;
    if (isItself && membership === undefined) this.#hooks.disagreement(text);
    return text;
  }

  /**
   * Rejects a peer with this node's store id. Hosts cloned from one image may share one, even if
   * the store was empty then.
   */
  #cloned({ id }: PeerIdentity, membership: Membership | undefined): string {
    const remedy =
      'keep the data directory of the one that is already a member of a cluster, and move the ' +
      "other's aside. If neither is a member yet, move either aside";
    const text = `${id} and ${this.#options.id} run on copies of one store: ${remedy}`;
    if (membership === undefined && this.#options.peers.has(id)) this.#hooks.disagreement(text);
    return text;
  }

  /**
   * Rejects a peer whose release or state machine is too old: it would diverge from the other
   * replicas.
   */
  #outdated(peer: PeerIdentity, membership: Membership | undefined): string | undefined {
    const level = membership === undefined ? FIRST_LEVEL : levelOf(membership);
    const { release, newestLevel } = peer.release;
    if (newestLevel < level) {
      const needed = `start it with release ${releaseOf(level)} or later`;
      return `${peer.id} runs release ${release}, but the cluster is at level ${level}: ${needed}`;
    }
    const active = machineVersionOf(membership ?? {});
    const known = versionOf(peer.release);
    if (known >= active) return undefined;
    return (
      `${peer.id} supports only version ${known} of the state machine, but version ${active} ` +
      'is active: start it with the newer code'
    );
  }

  /** If this node is to bootstrap a cluster from a seed, rejects peers of any other cluster. */
  #foreign(peer: PeerIdentity, membership: Membership | undefined): string | undefined {
    const seed = this.#self.seed;
    if (seed === undefined || membership !== undefined || peer.clusterId === '') return undefined;
    if (grewFrom(peer.clusterId, seed.digest)) return this.#foreignRestore(peer);
    const text =
      `${this.#options.id} is set to bootstrap a cluster from the restored backup ` +
      `${shownDigest(seed.digest)}, but ${peer.id} belongs to another cluster, ${peer.clusterId}`;
    // Fail the start only if the peer runs at its address in the peer list. Otherwise the bootstrap
    // can continue.
    if (this.#options.peers.get(peer.id) === peer.address) {
      const remedy = `if the backup is to replace that cluster, stop it, and restore on ${peer.id}`;
      this.#hooks.disagreement(`${text}: ${remedy} too. Otherwise correct the peer list`);
    }
    return `wrong cluster: ${text}`;
  }

  /** Rejects a peer of an earlier cluster that was restored from the same backup and still runs. */
  #foreignRestore({ id, address, clusterId, start }: PeerIdentity): string | undefined {
    if (start.listenerStoreId === this.#self.storeId) return undefined;
    const own = this.#options.id;
    const text =
      `${own} is set to bootstrap a cluster from a restored backup, but ${id} belongs to ` +
      `the cluster ${clusterId}, which was restored from the same backup before`;
    if (this.#options.peers.get(id) === address) {
      const remedy = `to keep its writes, start ${own} with an empty store; else stop that cluster`;
      this.#hooks.disagreement(`${text}: ${remedy}`);
    }
    return `wrong cluster: ${text}`;
  }

  #disagreement(peer: PeerIdentity, membership: Membership | undefined): string | undefined {
    const [terms, theirs] = [this.#self.bootstrapTerms, peer.foundingPeers];
    if (membership !== undefined || peer.clusterId !== '' || terms === '') return undefined;
    if (theirs === terms || theirs === '') return undefined;
    const { id, peers } = this.#options;
    const text = describeDifference({ id, terms }, { id: peer.id, terms: theirs });
    if (peers.has(peer.id)) this.#hooks.disagreement(text);
    return `initial members disagree: ${text}`;
  }

  /**
   * Rejects a peer whose state machine is configured differently: the replicas would silently
   * diverge. If the log decides the configuration, only the initial members have to agree.
   */
  #differences(peer: PeerIdentity, membership: Membership | undefined): string | undefined {
    const { id, peers } = this.#options;
    const ours = this.#self.release.proposedConfiguration;
    const theirs = peer.release.proposedConfiguration;
    const isSettled = ours !== undefined && theirs !== undefined;
    if (isSettled && (membership !== undefined || peer.clusterId !== '')) return undefined;
    const differing = isSettled
      ? differingLines(ours, theirs)
      : differingLines(this.#self.configuration, peer.configuration);
    if (differing.length === 0) return undefined;
    const text =
      `${id} and ${peer.id} are configured differently, so their states would diverge: ` +
      differing.map(({ here, there }) => `${here} on ${id}, ${there} on ${peer.id}`).join('; ') +
      '. Start both with the same configuration';
    const isOurs = peers.has(peer.id) || peer.clusterId !== '';
    if (membership === undefined && isOurs) this.#hooks.disagreement(text);
    return text;
  }

  /**
   * Rejects a peer unless each side has the other's pending tokens of `skipEntries`. So a node
   * skips nothing unless a majority has the token: it applies entries only once a leader that it is
   * connected to has reported them as committed.
   */
  #skips(peer: PeerIdentity): string | undefined {
    const own = { id: this.#options.id, skips: this.#self.skips };
    return missingSkip(own, peer) ?? missingSkip(peer, own);
  }

  /**
   * Rejects a second node with an id that is in use: the two would alternately count as having lost
   * their disk. The first to connect stays.
   *
   * A connection can outlast its process for a while. A leader detects that, because every member
   * responds to it regularly, and admits the new node. Once it has recorded the new store, the
   * followers admit it too. A follower hears nothing from other followers, and waits until its
   * transport detects the dead connection.
   */
  #duplicate(peer: PeerIdentity, membership: Membership | undefined): string | undefined {
    const present = this.#hooks.connected(peer.id);
    if (present === undefined || present.storeId === peer.storeId) return undefined;
    const recorded = membership && memberOf(membership, peer.id)?.storeId;
    if (recorded !== undefined && recorded === peer.storeId) return undefined;
    // The connected process still uses a store that the cluster has abandoned, so the new process
    // replaces it.
    if (recorded === abandonedStoreId(present.storeId)) return undefined;
    if (this.#hooks.isLeader() && this.#hooks.isSilent(peer.id)) return undefined;
    return `duplicate node id: another node called ${peer.id} is connected; give each its own id`;
  }
}

type SkippingNode = Pick<PeerIdentity, 'id' | 'skips'>;

function missingSkip(one: SkippingNode, other: SkippingNode): string | undefined {
  const missing = one.skips?.pending.find((token) => other.skips?.given.includes(token) !== true);
  if (missing === undefined) return undefined;
  return (
    `${one.id} is set to skip ${missing} and ${other.id} is not, so their states would ` +
    'diverge: start both with the same skipEntries (--skip-entry)'
  );
}
