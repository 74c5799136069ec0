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
}

export interface Plan {
  readonly voters: readonly NodeId[];
  readonly standbys: readonly NodeId[];
  /** The replicas that should vote or hold the data, but do not yet. */
  readonly pending: readonly NodeId[];
}

/**
 * Returns the next membership, with `wantedVoters` as the wanted number of voters. It is safe to
 * reach from the current one in one joint change. Standbys are Raft's learners.
 * @param isEphemeral whether the survivor of two voters goes on by itself
 */
export function plan(
  replicas: readonly Candidate[],
  configuredVoters: number,
  isEphemeral: boolean = false,
): Plan {
  const present = replicas.filter(({ role }) => role === 'voter');
  const wantedVoters = Math.max(configuredVoters, present.some(mustStay) ? present.length : 0);
  const wanted = wantedMembers(replicas, wantedVoters);
  const successors = wanted.slice(0, wantedVoters);
  const voters = nextVoters(replicas, successors, wantedVoters, isEphemeral);
  // A standby must not share a voter's address: each would get the other's connections.
  const isFree = (one: Candidate): boolean =>
    voters.every(({ address }) => address !== one.address);
  const isPending = (one: Candidate): boolean =>
    !one.isFilled || (successors.includes(one) && one.role !== 'voter');
  const standbys = wanted.filter((one) => !voters.includes(one) && isFree(one));
  return {
    voters: idsOf(voters),
    standbys: idsOf(isLastCopyLeaving(replicas) ? firstCopy(standbys) : standbys),
    pending: idsOf(wanted.filter(isPending)),
  };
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
function wantedMembers(replicas: readonly Candidate[], wantedVoters: number): Candidate[] {
  const staying = replicas.filter(({ state, role }) => {
    return state === 'up' || (state === 'quiet' && role !== 'spare');
  });
  const voters = staying.filter(({ role }) => role === 'voter');
  // While a voter is unresponsive, keep the current voters instead of rebalancing across zones.
  const wanted = voters.some(({ state }) => state === 'quiet')
    ? voters.toSorted(byPreference([])).slice(0, wantedVoters)
    : voters.filter(mustStay);
  const fillTo = (size: number, pool: readonly Candidate[]): void => {
    while (wanted.length < size) {
      const [best] = pool.filter((one) => !wanted.includes(one)).toSorted(byPreference(wanted));
      if (best === undefined) return;
      wanted.push(best);
    }
  };
  fillTo(wantedVoters, staying);
  const newest = newestOf(staying);
  const copies = wanted.filter((one) => newest.includes(one)).length;
  fillTo(wanted.length + NEW_COPIES - copies, newest);
  fillTo(wantedVoters + 1, staying);
  return [...new Set([...wanted, ...staying.filter(mustStay)])];
}

/**
 * Orders candidates for membership, best first. Unresponsive non-voters come last. Otherwise it
 * prefers the zone with the fewest `chosen` members, then voters over standbys over spares, then
 * replicas that have caught up, then the oldest, which is least likely to run a release that
 * crashes.
 */
function byPreference(chosen: readonly Candidate[]): (a: Candidate, b: Candidate) => number {
  const isInDoubt = ({ state, role }: Candidate): number =>
    Number(state === 'quiet' && role !== 'voter');
  const inZone = ({ zone }: Candidate): number => chosen.filter((one) => one.zone === zone).length;
  return (a, b) =>
    isInDoubt(a) - isInDoubt(b) ||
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
  replicas: readonly Candidate[],
  successors: readonly Candidate[],
  wantedVoters: number,
  isEphemeral: boolean,
): readonly Candidate[] {
  const present = replicas.filter(({ role }) => role === 'voter');
  const isLate = present.some(({ state }) => state === 'late');
  // A voter that responds but cannot serve, as in quarantine, must not block the change.
  const next = successors.filter(({ role, state, isFilled }) => {
    return isFilled || (role === 'voter' && !(isLate && state === 'up'));
  });
  // A node with fixed peers may lead next, and could not add a voter again that only restarts.
  if (present.some(mustStay) && next.length < present.length) return present;
  if (next.length === successors.length || isLate) {
    // Two voters outlast the loss of one of them, but not with a dead third one.
    if (isEphemeral && next.length === 2 && next.every(serves)) return next;
    // Dead voters stay while there are too few successors to replace them, since they may return.
    for (const one of present.filter(({ state }) => state === 'dead')) {
      if (next.length < wantedVoters && hasMajority([...next, one], serves)) next.push(one);
    }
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
