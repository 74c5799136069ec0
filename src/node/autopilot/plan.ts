/** The policy of a cluster of identical replicas: which of them vote, and which hold the data. */
import type { ReplicaRole } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';

/**
 * The assumed length of a deploy: an orchestrator stops the old replicas within this time after
 * their successors became ready.
 */
const DEPLOY_MS = 60_000;
/** During a deploy, at least this many new replicas hold the data before any reports ready. */
const MIN_NEW_COPIES = 2;
/** The ages in offers are not exact. This margin keeps a vote from going back and forth. */
const AGE_MARGIN_MS = 1_000;
const ROLE_ORDER: readonly ReplicaRole[] = ['voter', 'standby', 'spare'];
/** Voters without a successor keep their votes in this order: the likeliest to respond first. */
const RETURN_ORDER = ['up', 'quiet', 'leaving', 'late', 'dead', 'replaced'];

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
  /** A replica is proven once it has been ready for this long. */
  readonly voteDelayMs: number;
}

/** How many replicas come before one in the choice of voters. With 0 it is not new. */
type Seniors = (replica: Candidate) => number;

/**
 * Returns the next membership. It is safe to reach from the current one in one joint change.
 * Standbys are Raft's learners. A voter that stops or is silent may return, so it keeps its vote
 * until a successor takes it.
 */
export function plan(replicas: readonly Candidate[], policy: Policy): Plan {
  const voters = replicas.filter(({ role }) => role === 'voter');
  const dead = voters.filter(({ state }) => state === 'dead');
  if (2 * dead.length < voters.length) return planAsAssessed(replicas, policy);
  // Such a change could commit only with the help of the dead, which would then be alive.
  const doubted = replicas.map((one): Candidate =>
    dead.includes(one) ? { ...one, state: 'quiet' } : one,
  );
  return planAsAssessed(doubted, policy);
}

/** Plans as if each replica's state were certain. */
function planAsAssessed(replicas: readonly Candidate[], policy: Policy): Plan {
  const present = replicas.filter(({ role }) => role === 'voter');
  const wantedVoters = Math.max(policy.voters, present.some(mustStay) ? present.length : 0);
  const staying = replicas.filter(({ state, role }) => {
    return state === 'up' || (state === 'quiet' && role !== 'spare');
  });
  const seniors = seniorsAmong(staying, policy.voteDelayMs);
  const wanted = wantedMembers(staying, wantedVoters, seniors);
  // A member must not share a voter's address: each would get the other's connections.
  const isFreeOf = (voters: readonly Candidate[], one: Candidate): boolean =>
    voters.every((voter) => voter === one || voter.address !== one.address);
  const eligible = wanted.filter((one) => present.includes(one) || isFreeOf(present, one));
  // Votes are added all at once, since two voters would need each other.
  const seats =
    eligible.length >= wantedVoters ? wantedVoters : Math.min(wantedVoters, present.length);
  const successors = eligible.slice(0, seats);
  const voters = withAddressFreed(nextVoters(present, eligible, seats), wanted);
  const isPending = (one: Candidate): boolean =>
    !one.isFilled || (successors.includes(one) && one.role !== 'voter');
  const standbys = wanted.filter((one) => !voters.includes(one) && isFreeOf(voters, one));
  const pending = wanted.filter(isPending);
  const isCovered = pending.length === 0 && hasMajority(voters, serves);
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
  // If all voters stop at once, these copies are a majority of the next ones.
  const newCopies = Math.max(MIN_NEW_COPIES, Math.floor(wantedVoters / 2) + 1);
  const newest = newestOf(staying, newCopies);
  const copies = wanted.filter((one) => newest.includes(one)).length;
  fillTo(wanted.length + newCopies - copies, newest);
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
 * Returns the new replicas of a deploy that may be in progress: the `count` youngest, and any
 * replica that was not ready yet when those started. The deploy may stop all others at once.
 */
function newestOf(replicas: readonly Candidate[], count: number): Candidate[] {
  const recent = replicas
    .filter(({ state, readyMs }) => state === 'up' && readyMs < DEPLOY_MS)
    .toSorted((a, b) => a.uptimeMs - b.uptimeMs);
  const sinceMs = recent.slice(0, count).at(-1)?.uptimeMs ?? 0;
  return recent.filter(({ readyMs }) => readyMs <= sinceMs);
}

/**
 * Returns the next voters. Votes move once the first `seats` of the `eligible` replicas have caught
 * up, or when a leaving voter cannot wait.
 */
function nextVoters(
  present: readonly Candidate[],
  eligible: readonly Candidate[],
  seats: number,
): readonly Candidate[] {
  const successors = eligible.slice(0, seats);
  const isLate = present.some(({ state }) => state === 'late');
  // A voter that responds but cannot serve, as in quarantine, must not block the change.
  const isFit = ({ role, state, isFilled }: Candidate): boolean =>
    isFilled || (role === 'voter' && !(isLate && state === 'up'));
  const fit = (isLate ? eligible : successors).filter(isFit).slice(0, seats);
  if (fit.length < successors.length && !isLate) return present;
  const former = present
    .filter((one) => !fit.includes(one))
    .toSorted((a, b) => RETURN_ORDER.indexOf(a.state) - RETURN_ORDER.indexOf(b.state));
  const size = fit.length === seats ? seats : Math.min(seats, present.length);
  const next = [...fit, ...former].slice(0, size);
  return hasMajority(next, serves) ? next : present;
}

/**
 * Leaves out a voter whose address a replica without a vote has taken, so that this successor can
 * get the data. Only an odd number of voters can spare one, since its majority then stays as large.
 */
function withAddressFreed(
  voters: readonly Candidate[],
  wanted: readonly Candidate[],
): readonly Candidate[] {
  const needed = wanted.filter((one) => !voters.includes(one)).map(({ address }) => address);
  const replaced = voters.find((one) => one.state === 'replaced' && needed.includes(one.address));
  const others = voters.filter((one) => one !== replaced);
  const canSpare = voters.length % 2 === 1 && hasMajority(others, ({ isFilled }) => isFilled);
  return canSpare ? others : voters;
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
