/** The policy of a cluster of identical replicas: which of them vote, and which hold the data. */
import type { ReplicaRole } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';

/**
 * The assumed length of a deploy: an orchestrator stops the old replicas within this time after
 * their successors became ready.
 */
const DEPLOY_MS = 60_000;
/** During a deploy, this many new replicas must hold the data before any of them reports ready. */
const NEW_COPIES = 2;
/** The ages in offers are not exact. This margin keeps a vote from going back and forth. */
const AGE_MARGIN_MS = 1_000;
const ROLE_ORDER: readonly ReplicaRole[] = ['voter', 'standby', 'spare'];

export interface Candidate {
  readonly id: NodeId;
  readonly address: string;
  readonly zone: string;
  readonly role: ReplicaRole;
  /**
   * - `quiet`: briefly unresponsive. `dead`: unresponsive for a long time.
   * - `replaced`: unresponsive, and another replica has its address.
   * - `late`: leaving, and cannot wait much longer.
   */
  readonly state: 'up' | 'quiet' | 'dead' | 'replaced' | 'leaving' | 'late';
  /** The replica responds, and has all committed entries. */
  readonly isFilled: boolean;
  readonly uptimeMs: number;
  /** How long the replica has been ready; 0 before that. */
  readonly readyMs: number;
  /** The member has made no offer, as a node with fixed peers. Such a node ends once removed. */
  readonly isFixed?: boolean;
  /** The member is connected and has reported no fault, so only its silence speaks against it. */
  readonly isConnected?: boolean;
}

export interface Plan {
  readonly voters: readonly NodeId[];
  readonly standbys: readonly NodeId[];
  /** The replicas that should vote or hold the data, but do not yet. */
  readonly pending: readonly NodeId[];
  /** The voters that may stop and keep their votes, since their stores may return. */
  readonly excused: readonly NodeId[];
}

export interface Policy {
  /** The wanted number of voters. */
  readonly voters: number;
  /** Whether a voter that has ended never returns. */
  readonly isEphemeral: boolean;
  /** A replica is proven once it has been ready for this long. */
  readonly voteDelayMs: number;
}

/** How many replicas come before one in the choice of voters. With 0 it is not new. */
type Seniors = (replica: Candidate) => number;

/**
 * Returns the next membership. It is safe to reach from the current one in one joint change.
 * Standbys are Raft's learners. Silence is only a suspicion: it never removes a majority, and a
 * silent voter that is still connected gives way only to a successor.
 */
export function plan(replicas: readonly Candidate[], policy: Policy): Plan {
  const voters = replicas.filter(({ role }) => role === 'voter');
  const dead = voters.filter(({ state }) => state === 'dead');
  const keeping = (kept: readonly Candidate[]): Plan => {
    const doubted = replicas.map((one): Candidate =>
      kept.includes(one) ? { ...one, state: 'quiet' } : one,
    );
    return planAsAssessed(doubted, policy);
  };
  // Such a removal could commit only with the help of the removed, which would then be alive.
  if (2 * dead.length >= voters.length) return keeping(dead);
  const next = planAsAssessed(replicas, policy);
  const shrinks = next.voters.length < Math.min(policy.voters, voters.length);
  return shrinks ? keeping(dead.filter(({ isConnected }) => isConnected)) : next;
}

/** Plans as if each replica's state were certain. */
function planAsAssessed(replicas: readonly Candidate[], given: Policy): Plan {
  const present = replicas.filter(({ role }) => role === 'voter');
  const wantedVoters = Math.max(given.voters, present.some(mustStay) ? present.length : 0);
  const policy = { ...given, voters: wantedVoters };
  const staying = replicas.filter(({ state, role }) => {
    return state === 'up' || (state === 'quiet' && role !== 'spare');
  });
  const seniors = seniorsAmong(staying, policy.voteDelayMs);
  const wanted = wantedMembers(staying, wantedVoters, seniors);
  const successors = wanted.slice(0, votesOf(wanted, present.length, policy, seniors));
  const voters = nextVoters(present, wanted, successors, policy);
  // A standby must not share a voter's address: each would get the other's connections.
  const isFree = (one: Candidate): boolean =>
    voters.every(({ address }) => address !== one.address);
  const isPending = (one: Candidate): boolean =>
    !one.isFilled || (successors.includes(one) && one.role !== 'voter');
  const standbys = wanted.filter((one) => !voters.includes(one) && isFree(one));
  const pending = wanted.filter(isPending);
  const isCovered = !policy.isEphemeral && pending.length === 0 && hasMajority(voters, serves);
  return {
    voters: idsOf(voters),
    standbys: idsOf(isLastCopyLeaving(replicas) ? firstCopy(standbys) : standbys),
    pending: idsOf(pending),
    excused: idsOf(isCovered ? voters.filter(leaves) : []),
  };
}

/**
 * A replica that is not proven may run a release that is about to crash. Its seniors are the
 * replicas that were ready before it started, so replicas that begin together have none.
 */
function seniorsAmong(staying: readonly Candidate[], voteDelayMs: number): Seniors {
  const unproven = staying.filter(({ readyMs }) => readyMs < voteDelayMs);
  const counts = unproven.map((one) => {
    const uptimeMs = one.uptimeMs + (one.role === 'voter' ? AGE_MARGIN_MS : 0);
    return [one, staying.filter(({ readyMs }) => readyMs > uptimeMs).length] as const;
  });
  const byReplica = new Map(counts);
  return (replica) => byReplica.get(replica) ?? 0;
}

/**
 * Returns how many of the wanted members should vote. New replicas take votes that are vacated,
 * but add none where their crash would then cost the majority.
 * @param held the number of voters now
 */
function votesOf(
  wanted: readonly Candidate[],
  held: number,
  { voters, isEphemeral, voteDelayMs }: Policy,
  seniors: Seniors,
): number {
  const best = wanted.slice(0, voters);
  const usual = Math.max(held, best.filter((one) => seniors(one) === 0).length);
  // A third voter costs two nothing, unless it must keep its vote when it stops.
  const limit = isEphemeral && usual % 2 === 0 ? usual + 1 : usual;
  const isBeginning = best.every(({ readyMs }) => readyMs < voteDelayMs);
  const votes = isBeginning ? best.length : Math.min(best.length, limit);
  if (votes !== 2 || seniors(best[1]!) === 0) return votes;
  // Two voters need each other, so a new replica is not added as the second. Two that exist stay
  // where that pays: the survivor goes on without a loss, or a third one that is away may return.
  const pays = isEphemeral ? held >= 2 : held > 2 && best[1]!.role === 'voter';
  return pays ? 2 : 1;
}

function leaves({ state }: Candidate): boolean {
  return state === 'leaving' || state === 'late';
}

function stays({ state }: Candidate): boolean {
  return state === 'up' || state === 'quiet';
}

function mustStay(replica: Candidate): boolean {
  return replica.isFixed === true && stays(replica);
}

/** Whether only replicas that are leaving hold the data. */
function isLastCopyLeaving(replicas: readonly Candidate[]): boolean {
  return !replicas.some((one) => stays(one) && (one.isFilled || one.role === 'voter'));
}

/**
 * Returns one standby whose copy goes on, or else adds one spare. Copies share the leader's link,
 * so several may all be incomplete when the hand-over's time is over.
 */
function firstCopy(standbys: readonly Candidate[]): readonly Candidate[] {
  const begun = standbys.filter(({ role }) => role !== 'spare');
  const first = begun.findIndex(({ state }) => state === 'up');
  if (first >= 0) return begun.slice(0, first + 1);
  return [...begun, ...standbys.filter(({ role }) => role === 'spare').slice(0, 1)];
}

/** Returns the replicas that should hold the data. The first `wantedVoters` of them should vote. */
function wantedMembers(
  staying: readonly Candidate[],
  wantedVoters: number,
  seniors: Seniors,
): Candidate[] {
  const voters = staying.filter(({ role }) => role === 'voter');
  // While a voter is unresponsive, keep the current voters instead of rebalancing across zones.
  const wanted = voters.some(({ state }) => state === 'quiet')
    ? voters.toSorted(byPreference([], seniors)).slice(0, wantedVoters)
    : voters.filter(mustStay);
  const fillTo = (size: number, pool: readonly Candidate[], rank?: Seniors): void => {
    while (wanted.length < size) {
      const rest = pool.filter((one) => !wanted.includes(one));
      const [best] = rest.toSorted(byPreference(wanted, rank));
      if (best === undefined) return;
      wanted.push(best);
    }
  };
  fillTo(wantedVoters, staying, seniors);
  // A deploy keeps the standby that it finds, which is next to vote.
  const ready = staying.filter(({ isFilled, readyMs }) => isFilled && readyMs > 0);
  if (staying.some((one) => seniors(one) > 0)) fillTo(wantedVoters + 1, ready, seniors);
  const newest = newestOf(staying);
  const copies = wanted.filter((one) => newest.includes(one)).length;
  fillTo(wanted.length + NEW_COPIES - copies, newest);
  fillTo(wantedVoters + 1, staying);
  return [...new Set([...wanted, ...staying.filter(mustStay)])];
}

/**
 * Orders candidates for membership, best first. Unresponsive non-voters come last. Otherwise it
 * prefers fewer `seniors`, then the zone with the fewest `chosen` members, then voters over
 * standbys over spares, then replicas that have caught up, then the oldest.
 */
function byPreference(
  chosen: readonly Candidate[],
  seniors: Seniors = () => 0,
): (a: Candidate, b: Candidate) => number {
  const isInDoubt = ({ state, role }: Candidate): number =>
    Number(state === 'quiet' && role !== 'voter');
  const inZone = ({ zone }: Candidate): number => chosen.filter((one) => one.zone === zone).length;
  return (a, b) =>
    isInDoubt(a) - isInDoubt(b) ||
    seniors(a) - seniors(b) ||
    inZone(a) - inZone(b) ||
    ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role) ||
    Number(b.isFilled) - Number(a.isFilled) ||
    b.uptimeMs - a.uptimeMs ||
    (a.id < b.id ? -1 : 1);
}

/**
 * Returns the new replicas of a deploy that may be in progress: the two youngest, and any replica
 * that was not ready yet when those two started. The deploy may stop all other replicas at once.
 */
function newestOf(replicas: readonly Candidate[]): Candidate[] {
  const recent = replicas
    .filter(({ state, readyMs }) => state === 'up' && readyMs < DEPLOY_MS)
    .toSorted((a, b) => a.uptimeMs - b.uptimeMs);
  const sinceMs = recent.slice(0, NEW_COPIES).at(-1)?.uptimeMs ?? 0;
  return recent.filter(({ readyMs }) => readyMs <= sinceMs);
}

/**
 * Returns the next voters. They change once all `successors` (the planned voters) have caught up,
 * or when a leaving voter cannot wait.
 */
function nextVoters(
  present: readonly Candidate[],
  wanted: readonly Candidate[],
  successors: readonly Candidate[],
  { voters: wantedVoters, isEphemeral }: Policy,
): readonly Candidate[] {
  const isLate = present.some(({ state }) => state === 'late');
  // A voter that responds but cannot serve, as in quarantine, must not block the change.
  const isFit = ({ role, state, isFilled }: Candidate): boolean =>
    isFilled || (role === 'voter' && !(isLate && state === 'up'));
  const next = (isLate ? wanted : successors).filter(isFit).slice(0, successors.length);
  // A node with fixed peers may lead next, and could not add a voter again that only restarts.
  if (present.some(mustStay) && next.length < present.length) return present;
  if (next.length === successors.length || isLate) {
    // Two voters outlast the loss of one of them, but not with a dead third one.
    if (isEphemeral && next.length === 2 && next.every(serves)) return next;
    // Dead voters stay while there are too few successors to replace them, since they may return.
    for (const one of present.filter(({ state }) => state === 'dead')) {
      if (next.length < wantedVoters && hasMajority([...next, one], serves)) next.push(one);
    }
    // So may one that stops, if its store persists. It stays where its vote costs the others
    // nothing: with an even number of them.
    const stopping = isEphemeral ? undefined : present.find(leaves);
    const isVacant = next.length % 2 === 0 && next.length < Math.min(wantedVoters, present.length);
    if (stopping && isVacant && hasMajority([...next, stopping], serves)) next.push(stopping);
    if (hasMajority(next, serves)) return next;
  }
  const remaining = present.filter(({ state }) => state !== 'replaced');
  return hasMajority(remaining, ({ isFilled }) => isFilled) ? remaining : present;
}

function serves({ state, isFilled }: Candidate): boolean {
  return state === 'up' && isFilled;
}

function hasMajority(voters: readonly Candidate[], test: (one: Candidate) => boolean): boolean {
  return 2 * voters.filter(test).length > voters.length;
}

function idsOf(replicas: readonly Candidate[]): NodeId[] {
  return replicas.map(({ id }) => id);
}
