/** The cluster to which a replica belongs, and what follows when it meets another one. */
import {
  HoldfastError,
  lacksVoters,
  lineageOf,
  NO_HAND_OVER,
  wasRecoveredFrom,
} from '../base/index.ts';
import type { Environment, NodeId, OutdatedBy } from '../node/index.ts';
import type { NodePosition, OfferResponse, Voter } from '../transport/index.ts';
import type { ReplicaSettings } from './contract.ts';
import type { Search } from './leader-search.ts';
import type { NodeSlot } from './node-slot.ts';
import type { Notices } from './notices.ts';
import { waitsFor, type Wait } from './readiness.ts';
import { relationOf, type Relation } from './recognition.ts';

/** The longest wait for discovery and its addresses before a node resumes on its store. */
const SURVEY_MS = 3_000;
/** A deposed leader steps down within this time, so one that still leads has its own cluster. */
const RIVAL_MS = 5_000;
/** The digits of a date in a start id, so that the ids sort by date. */
const DATE_DIGITS = 15;
/** The store id of a kept copy. No membership has it, so no survivor waits for that copy's vote. */
const NO_VOTE = 'kept';

export interface AffiliationParts {
  readonly settings: ReplicaSettings;
  readonly environment: Environment;
  readonly slot: NodeSlot;
  readonly search: Search;
  readonly notices: Notices;
  /** Whether the replica has backups, whose gate then decides when its data are out of date. */
  readonly hasGate?: boolean;
  /** Ends the replica, and marks its store as out of date. */
  readonly superseded: (by: OutdatedBy, reason: string) => void;
}

export class Affiliation {
  readonly startId: string;
  readonly #parts: AffiliationParts;
  /**
   * The cluster that this replica is bound to: read from the store, or set once the replica is
   * ready. It is not set earlier, since waiting replicas that remembered a lost cluster would keep
   * each other from bootstrapping a new one.
   */
  boundId: string;
  /** Defined while the store has data, but no node has started on it yet. */
  #surveysUntilMs: number | undefined;
  #formerId: string;
  #rival = { id: '', sinceMs: 0 };

  constructor(parts: AffiliationParts) {
    const { settings, environment } = parts;
    const date = String(Math.floor(environment.date?.() ?? 0)).padStart(DATE_DIGITS, '0');
    this.startId = `${date}-${environment.newId()}`;
    this.#parts = parts;
    this.boundId = settings.storedClusterId;
    this.#formerId = settings.formerClusterId ?? '';
    if (this.boundId !== '') this.#surveysUntilMs = environment.now() + SURVEY_MS;
  }

  /** The id of this replica's cluster; '' while it has none. */
  get clusterId(): string {
    const { slot } = this.#parts;
    return this.boundId || ((slot.kept ?? slot.status())?.clusterId ?? '');
  }

  /**
   * The cluster that keeps this replica from bootstrapping. A former spare has no data, so it may
   * join any cluster that a new replica would.
   */
  get knownId(): string {
    return this.clusterId || this.#formerId;
  }

  get hasCluster(): boolean {
    return this.knownId !== '' || !this.#parts.slot.isEmpty;
  }

  /** Whether the store may hold any of the cluster's data. */
  get hasData(): boolean {
    return this.isSurveying || this.#parts.slot.hasData;
  }

  get isSurveying(): boolean {
    return this.#surveysUntilMs !== undefined;
  }

  position(): NodePosition | undefined {
    if (!this.hasData) return undefined;
    const { kept } = this.#parts.slot;
    if (kept !== undefined) {
      const { voters, lastTerm, lastIndex } = kept;
      return { isLeader: false, voters, lastTerm, lastIndex, storeId: NO_VOTE };
    }
    const status = this.#parts.slot.status();
    const { role, membership, storeId, lastTerm = 0, lastIndex = 0 } = status ?? {};
    const { voters = [], outgoing = [], members = {} } = membership ?? {};
    const position = { isLeader: role === 'leader', voters: voters.length, lastTerm, lastIndex };
    if (status?.leader !== undefined) return position;
    const voter = (id: NodeId): Voter => ({ id, ...members[id]! });
    const sets = [voters, outgoing].filter((set) => set.length > 0);
    return { ...position, storeId, electorates: sets.map((set) => set.map(voter)) };
  }

  /**
   * A node resumes on the store only once the discovered replicas have responded: one of them may
   * belong to a restore of this cluster, or run on a copy of this store.
   * @returns what it still waits for; undefined if nothing
   */
  survey(): Wait | undefined {
    const { environment, search } = this.#parts;
    const { listing, neighbors } = search;
    const newer = neighbors.responses().find((one) => this.#relation(one).endsWith('successor'));
    if (newer !== undefined) return { type: 'restored', address: newer.address };
    // If that one's discovery misses this replica, it resumes, and then this one yields.
    const copy = neighbors.responses().find((one) => this.#relation(one) === 'inferior-copy');
    if (copy !== undefined) return { type: 'copy', address: copy.address };
    const isComplete = listing.hasTried && neighbors.all().every(({ result }) => result);
    const isOver = isComplete || environment.now() >= (this.#surveysUntilMs ?? 0);
    return isOver ? undefined : { type: 'surveying' };
  }

  resume(): void {
    if (!this.isSurveying || this.#parts.slot.isChanging) return;
    this.#surveysUntilMs = undefined;
    this.#parts.slot.start({ type: 'resume' });
  }

  /** Acts on a response. Returns whether it is from a replica whose placement counts. */
  meet(response: OfferResponse): boolean {
    const { settings, slot, search, notices, superseded } = this.#parts;
    const { id, address, clusterId } = response;
    const own = this.clusterId;
    if (own === '') return search.mayJoin(clusterId);
    const relation = this.#relation(response);
    if (relation === 'peer' && clusterId === own) {
      slot.raft?.autopilot?.peerAt(id, address);
      return !this.#leadsBeside(response) && !this.#wouldLeadBeside(response);
    }
    if (relation === 'other-cluster' && this.#hasBegunBeside(response)) {
      const text = `${address} belongs to a cluster that discovery had hidden when this one began`;
      superseded('wrong-cluster', `${text} on unused backups, without any data`);
    } else if (relation === 'other-cluster' || relation === 'possible-successor') {
      notices.foundOtherCluster(own, clusterId, address);
    } else if (relation === 'successor') this.#yieldTo(response);
    else if (relation === 'inferior-copy') {
      notices.repeat('error', waitsFor({ type: 'copy', address }, settings));
    } else if (relation === 'superior-copy') {
      superseded('data-in-use', `${address} runs on a copy of this store, and has taken over`);
    }
    return false;
  }

  /** Replaces the cluster by a successor that begins with this replica's data, for an operator. */
  recover(): void {
    const { environment, slot } = this.#parts;
    const { knownId: clusterId, hasData } = this;
    if (!slot.rewrite({ type: 'recover', clusterId, hasData })) return;
    this.#surveysUntilMs = undefined;
    this.boundId = '';
    const why = 'an operator has run `holdfast recover --abandon`';
    const text = `${why}: this replica replaces the cluster ${clusterId}`;
    const loss = hasData
      ? 'by one with its own data. Writes that only lost voters had are gone'
      : 'without data of its own. All data that no backup has are gone';
    environment.log('warn', `${text} ${loss}. ${NO_HAND_OVER}`);
  }

  /** Call it when the store is emptied. With '', the replica is like a new one. */
  rebind(clusterId: string): void {
    this.#surveysUntilMs = undefined;
    this.#formerId = '';
    this.boundId = clusterId;
  }

  #relation(response: OfferResponse): Relation {
    const { settings, search } = this.#parts;
    const { startId, clusterId } = this;
    const own = { id: settings.id, startId, clusterId, node: this.position() };
    const isListed = search.listsResponder((one) => {
      return response.id === own.id ? one === response : one.clusterId === response.clusterId;
    });
    return relationOf(own, response, isListed);
  }

  /** Whether this cluster began empty and has accepted no write, unlike the responder's. */
  #hasBegunBeside({ node }: OfferResponse): boolean {
    const { hasGate, settings } = this.#parts;
    const isEmpty = lineageOf(this.clusterId).ancestors.length === 0;
    const isUnwritten = isEmpty && lacksVoters(this.position()?.voters ?? 0, settings.voters);
    return hasGate === true && isUnwritten && (node?.voters ?? 0) > 1;
  }

  /** Whether this replica leads. It reports another leader of the same cluster id that stays. */
  #leadsBeside({ id, address, clusterId, node }: OfferResponse): boolean {
    if (this.position()?.isLeader !== true) return false;
    const nowMs = this.#parts.environment.now();
    if (node?.isLeader !== true) return true;
    if (this.#rival.id !== id) this.#rival = { id, sinceMs: nowMs };
    if (nowMs - this.#rival.sinceMs >= RIVAL_MS) {
      this.#parts.notices.foundOtherCluster(clusterId, clusterId, address);
    }
    return true;
  }

  /**
   * Whether this store is an old copy of a sole voter's, whose cluster has another leader by now.
   * Its node would elect itself, so it must not start.
   */
  #wouldLeadBeside({ address, placement }: OfferResponse): boolean {
    const { settings, slot, superseded } = this.#parts;
    const { soleVoterUpTo } = settings;
    if (!this.isSurveying || soleVoterUpTo === undefined || placement === undefined) return false;
    if (placement.removedAt < soleVoterUpTo) {
      superseded(
        'data-in-use',
        `${address} leads a cluster that continued from a copy of this store`,
      );
    } else if (slot.discard()) {
      this.#surveysUntilMs = undefined;
    }
    return true;
  }

  /**
   * Joins a successor. Data are given up only for a recovery: the option `restore` may have been
   * left on by mistake, and they may be newer than its backup.
   */
  #yieldTo({ address, clusterId }: OfferResponse): void {
    const { environment, slot, superseded, hasGate } = this.#parts;
    if (this.hasData && hasGate === true) return;
    const own = `this replica's cluster ${this.clusterId}`;
    const text = `the cluster ${clusterId} at ${address} has replaced ${own}`;
    const isGivenUp = wasRecoveredFrom(clusterId, this.clusterId);
    if (this.hasData && !isGivenUp) return superseded('wrong-cluster', text);
    if (!slot.discard()) return;
    this.rebind(clusterId);
    environment.log('warn', `${text}: this replica empties its store, and joins the new cluster`);
  }
}

const TO_RESCUE =
  'This store may hold writes that the running cluster lacks: if you need them, back it up with ' +
  '`backupStore` or `holdfast recover --data`';

export function supersededError(by: OutdatedBy, reason: string): HoldfastError {
  const remedy = `${TO_RESCUE}. Then empty the store, and start the replica again`;
  return new HoldfastError(by, `${reason}. ${remedy}`);
}
