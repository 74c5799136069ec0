/** The leader's view of the replicas: their offers, and whether the members respond. */
import type { ReplicaState, ReplicaSummary } from '../../base/index.ts';
import { hasStore, isVoter, memberOf } from '../../raft/index.ts';
import type { Member, NodeId, RaftStatus } from '../../raft/index.ts';
import type { Offer } from '../../transport/index.ts';
import { hasEnded, isUnfit, silenceLimits, stateOf } from './member-state.ts';
import type { MemberFacts, SilenceLimits } from './member-state.ts';
import type { Candidate } from './plan.ts';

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
  readonly #electionTimeoutMs: number;
  #limits: SilenceLimits;

  constructor(isConnected: (id: NodeId) => boolean, electionTimeoutMs: number = 0) {
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#limits = silenceLimits(electionTimeoutMs);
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

  offerOf(id: NodeId): Offer | undefined {
    return this.#offers.get(id)?.offer;
  }

  isExcluded(id: string): boolean {
    return this.#excludedUntil.has(id as NodeId);
  }

  /**
   * Drops stale records, and returns the members and the spares.
   * @param slackMs see `Runtime.slackMs`
   */
  update(raft: RaftStatus, nowMs: number, slackMs: number = 0): Candidate[] {
    this.#limits = silenceLimits(this.#electionTimeoutMs, slackMs);
    const { members } = raft.membership;
    const isMember = (id: NodeId): boolean => Object.hasOwn(members, id);
    const newestAt = new Map<string, Received>();
    for (const received of this.#offers.values()) {
      const { address } = received.offer;
      if (received.atMs > (newestAt.get(address)?.atMs ?? -1)) newestAt.set(address, received);
    }
    for (const [id, received] of this.#offers) {
      const isOver = nowMs - received.atMs > this.#limits.deadMs;
      const isReplaced = newestAt.get(received.offer.address) !== received;
      if (!isMember(id) && (isOver || isReplaced)) this.#offers.delete(id);
    }
    for (const id of this.#respondedAt.keys()) if (!isMember(id)) this.#respondedAt.delete(id);
    for (const [id, atMs] of this.#excludedUntil) if (nowMs > atMs) this.#excludedUntil.delete(id);
    const ofMembers = (Object.entries(members) as [NodeId, Member][]).map(([id, member]) => {
      const address = this.#offers.get(id)?.offer.address ?? member.address;
      const isTaken = (newestAt.get(address)?.offer.id ?? id) !== id;
      const facts = this.#factsOf(raft, id, isTaken, nowMs);
      this.#record(id, facts, nowMs);
      return { ...this.#offered(id, nowMs), ...this.#member(raft, id, facts), address };
    });
    return [...ofMembers, ...this.spares(raft).map(({ id }) => this.#spare(id as NodeId, nowMs))];
  }

  #spare(id: NodeId, nowMs: number): Candidate {
    const { offer, atMs, hasLeft } = this.#offers.get(id)!;
    const state =
      hasLeft || nowMs - atMs > this.#limits.quietMs || this.isExcluded(id) ? 'quiet' : 'up';
    const { address } = offer;
    return { ...this.#offered(id, nowMs), address, role: 'spare', state, isFilled: false };
  }

  #factsOf(raft: RaftStatus, id: NodeId, isAddressTaken: boolean, nowMs: number): MemberFacts {
    const progress = raft.progress[id];
    const received = this.#offers.get(id);
    const isConnected = this.#isConnected(id);
    const isActive = id === raft.id || (progress?.recentlyActive === true && isConnected);
    const hasStoreFailed = received?.offer.hasStoreFailed === true;
    // A member with a failed store counts as unresponsive: it responds to heartbeats, but
    // acknowledges no entry.
    const responds = isActive && !hasStoreFailed;
    return {
      role: isVoter(raft.membership, id) ? 'voter' : 'standby',
      offered: received?.offer.state ?? 'up',
      offerAgeMs: received === undefined ? 0 : nowMs - received.atMs,
      responds,
      silentMs: responds ? 0 : nowMs - (this.#respondedAt.get(id) ?? nowMs),
      isConnected,
      isUnreached: progress?.match === 0,
      hasStoreFailed,
      isAddressTaken,
    };
  }

  /** Keeps what later updates need to know of a member, also once it is a spare. */
  #record(id: NodeId, facts: MemberFacts, nowMs: number): void {
    if (facts.responds || !this.#respondedAt.has(id)) this.#respondedAt.set(id, nowMs);
    const received = this.#offers.get(id);
    if (received !== undefined) received.hasLeft = hasEnded(facts);
    if (isUnfit(facts, this.#limits)) this.#excludedUntil.set(id, nowMs + EXCLUSION_MS);
    else if (facts.responds) this.#excludedUntil.delete(id);
  }

  #member(
    raft: RaftStatus,
    id: NodeId,
    facts: MemberFacts,
  ): Pick<Candidate, 'role' | 'state' | 'isFilled'> {
    const member = raft.membership.members[id]!;
    const isReplicating = raft.progress[id]?.state === 'replicate' && hasStore(member);
    const holdsLog = id === raft.id || isReplicating;
    const reportsFilled = this.#offers.get(id)?.offer.isFilled ?? true;
    return {
      role: facts.role,
      state: stateOf(facts, this.#limits),
      isFilled: facts.responds && holdsLog && reportsFilled && member.standsDown !== true,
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
