/** The leader's view of the replicas: their offers, and whether the members respond. */
import type { ReplicaRole, ReplicaState, ReplicaSummary } from '../../base/index.ts';
import { hasStore, isVoter, memberOf } from '../../raft/index.ts';
import type { Member, NodeId, RaftStatus } from '../../raft/index.ts';
import type { Offer } from '../../transport/index.ts';
import type { Candidate } from './plan.ts';

/** A spare or standby that has been silent for this long loses its role to other replicas. */
const QUIET_MS = 3_000;
/**
 * The silence after which a member counts as dead. It is short, because replicas have ephemeral
 * disks, and each missing copy puts the data at risk.
 */
const DEAD_MS = 10_000;
/** A replica that the leader could not reach, or whose store failed, gets no data for this long. */
const EXCLUSION_MS = 30_000;
export const MAX_REPLICAS = 1_000;
/**
 * The uptime assumed for a member that does not report one, such as a node that was started with a
 * fixed peer list.
 */
const OLDEST_MS = Number.MAX_SAFE_INTEGER;

interface Received {
  readonly offer: Offer;
  readonly atMs: number;
  /** Whether its sender has since lost the connection that it had as a member. */
  hasLeft?: boolean;
}

export class Roster {
  readonly #isConnected: (id: NodeId) => boolean;
  readonly #offers = new Map<NodeId, Received>();
  /** When each member last responded to Raft, or became known to this leader. */
  readonly #respondedAt = new Map<NodeId, number>();
  readonly #excludedUntil = new Map<NodeId, number>();
  readonly #quietMs: number;
  readonly #deadMs: number;

  constructor(isConnected: (id: NodeId) => boolean, electionTimeoutMs: number = 0) {
    this.#quietMs = Math.max(QUIET_MS, 2 * electionTimeoutMs);
    this.#deadMs = Math.max(DEAD_MS, 4 * electionTimeoutMs);
    this.#isConnected = isConnected;
  }

  /** Records a replica's latest offer. Returns false if there are too many replicas. */
  add(offer: Offer, nowMs: number): boolean {
    const id = offer.id as NodeId;
    if (!this.#offers.has(id) && this.#offers.size >= MAX_REPLICAS) return false;
    this.#offers.set(id, { offer, atMs: nowMs });
    return true;
  }

  /** The last offer of each non-member that is not leaving. `update` drops those of dead ones. */
  spares(raft: Pick<RaftStatus, 'membership'>): Offer[] {
    return Array.from(this.#offers.values(), ({ offer }) => offer).filter(({ id, state }) => {
      return state === 'up' && memberOf(raft.membership, id as NodeId) === undefined;
    });
  }

  isExcluded(id: string): boolean {
    return this.#excludedUntil.has(id as NodeId);
  }

  /** Drops stale records, and returns the members and the spares. */
  update(raft: RaftStatus, nowMs: number): Candidate[] {
    const { members } = raft.membership;
    const isMember = (id: NodeId): boolean => Object.hasOwn(members, id);
    const newestAt = new Map<string, Received>();
    for (const received of this.#offers.values()) {
      const { address } = received.offer;
      if (received.atMs > (newestAt.get(address)?.atMs ?? -1)) newestAt.set(address, received);
    }
    for (const [id, received] of this.#offers) {
      const isOver = nowMs - received.atMs > this.#deadMs;
      const isReplaced = newestAt.get(received.offer.address) !== received;
      if (!isMember(id) && (isOver || isReplaced)) this.#offers.delete(id);
    }
    for (const id of this.#respondedAt.keys()) if (!isMember(id)) this.#respondedAt.delete(id);
    for (const [id, atMs] of this.#excludedUntil) if (nowMs > atMs) this.#excludedUntil.delete(id);
    const ofMembers = (Object.entries(members) as [NodeId, Member][]).map(([id, member]) => {
      const address = this.#offers.get(id)?.offer.address ?? member.address;
      const isTaken = (newestAt.get(address)?.offer.id ?? id) !== id;
      return { ...this.#member(raft, id, isTaken, nowMs), address };
    });
    return [...ofMembers, ...this.spares(raft).map(({ id }) => this.#spare(id as NodeId, nowMs))];
  }

  #spare(id: NodeId, nowMs: number): Candidate {
    const { offer, atMs, hasLeft } = this.#offers.get(id)!;
    const state = hasLeft || nowMs - atMs > this.#quietMs || this.isExcluded(id) ? 'quiet' : 'up';
    const { address } = offer;
    return { ...this.#offered(id, nowMs), address, role: 'spare', state, isFilled: false };
  }

  /**
   * Describes a member. Its liveness follows from its responses to Raft, since it may send no
   * offers. `isTaken`: another replica now has its address.
   */
  #member(
    raft: RaftStatus,
    id: NodeId,
    isTaken: boolean,
    nowMs: number,
  ): Omit<Candidate, 'address'> {
    const member = raft.membership.members[id]!;
    const progress = raft.progress[id];
    const isSelf = id === raft.id;
    const received = this.#offers.get(id);
    const {
      state: offered = 'up',
      isFilled = true,
      hasStoreFailed = false,
    } = received?.offer ?? {};
    const isActive = isSelf || (progress?.recentlyActive === true && this.#isConnected(id));
    // A member with a failed store counts as unresponsive: it responds to heartbeats, but
    // acknowledges no entry.
    const responds = isActive && !hasStoreFailed;
    if (responds || !this.#respondedAt.has(id)) this.#respondedAt.set(id, nowMs);
    const silentMs = nowMs - this.#respondedAt.get(id)!;
    const role: ReplicaRole = isVoter(raft.membership, id) ? 'voter' : 'standby';
    const holdsLog = isSelf || (progress?.state === 'replicate' && hasStore(member));
    // A long election timeout allows for a blocked process, but that keeps its connections.
    const isCut = silentMs > QUIET_MS && !this.#isConnected(id) && progress?.match !== 0;
    if (received !== undefined) received.hasLeft = isCut && nowMs - received.atMs > QUIET_MS;
    const isQuiet = role === 'voter' || received?.hasLeft || silentMs > this.#quietMs;
    let state: Candidate['state'] = offered;
    if (!responds && isTaken) state = 'replaced';
    else if (silentMs > this.#deadMs) state = 'dead';
    // A leaving replica that falls silent may have been killed, and more may follow. `late` makes
    // the plan replace it at once.
    else if (offered !== 'up') state = silentMs > this.#quietMs ? 'late' : offered;
    else if (!responds && isQuiet) state = 'quiet';
    const isUnreached = silentMs > this.#quietMs && progress?.match === 0;
    const isUnfit =
      (isUnreached && role !== 'voter') || (hasStoreFailed && silentMs > this.#quietMs);
    if (isUnfit) this.#excludedUntil.set(id, nowMs + EXCLUSION_MS);
    else if (responds) this.#excludedUntil.delete(id);
    return {
      ...this.#offered(id, nowMs),
      role,
      state,
      isFilled: responds && holdsLog && isFilled && member.standsDown !== true,
    };
  }

  #offered(id: NodeId, nowMs: number): Omit<Candidate, 'address' | 'role' | 'state' | 'isFilled'> {
    const received = this.#offers.get(id);
    if (received === undefined) {
      return { id, zone: '', uptimeMs: OLDEST_MS, readyMs: OLDEST_MS, isFixed: true };
    }
    const { zone, uptimeMs, readyMs } = received.offer;
    const ageMs = nowMs - received.atMs;
    const sinceReadyMs = readyMs === undefined ? 0 : readyMs + ageMs;
    return { id, zone, uptimeMs: uptimeMs + ageMs, readyMs: sinceReadyMs };
  }
}

export function summaryOf(candidate: Candidate): ReplicaSummary {
  const { id, address, zone, role } = candidate;
  return { id, address, zone, role, state: shownState(candidate) };
}

function shownState({ state, role, isFilled }: Candidate): ReplicaState {
  if (state === 'leaving' || state === 'late') return 'leaving';
  if (state !== 'up') return 'unreachable';
  return isFilled || role === 'spare' ? 'up' : 'filling';
}
