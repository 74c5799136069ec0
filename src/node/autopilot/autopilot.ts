/**
 * On the leader, adjusts the membership to the running replicas. Each replica regularly sends the
 * leader an offer: its address, zone, versions and state.
 */
import { describeFewVoters, HoldfastError, lacksVoters, MIB, releaseOf } from '../../base/index.ts';
import { supports, type ReplicaSummary } from '../../base/index.ts';
import { isJoint, levelOf, memberOf } from '../../raft/index.ts';
import type { Member, NodeId, Raft, RaftStatus, Seal, Term } from '../../raft/index.ts';
import type { Offer, Placement } from '../../transport/index.ts';
import type { Known } from '../members/cluster-level.ts';
import type { Peers } from '../members/peers.ts';
import type { AutopilotCalls } from '../runtime/autopilot-calls.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { plan, type Candidate, type Plan, type Policy } from './plan.ts';
import { MAX_REPLICAS, Roster, summaryOf } from './roster.ts';

const PLAN_EVERY_MS = 50;
/**
 * A new leader collects offers for this long before it plans. Otherwise it might see the leaving
 * replicas before the staying ones. The same wait follows a stall of its own process.
 */
const COLLECT_MS = 1_500;
const STALL_MS = 1_000;
/** A leadership transfer delays writes, so a failed one is retried only after this long. */
const TRANSFER_AGAIN_MS = 5_000;
const SEALED = 'all replicas are stopping, or still starting: retry';
const IS_TEST =
  'it is a test (NODE_ENV=test, or `node --test`), and the cluster runs in production: unset ' +
  'HOLDFAST_DISCOVER and HOLDFAST_DATA, so that it gets a temporary folder';
const TOO_MANY = `the cluster has too many replicas: scale it down to at most ${MAX_REPLICAS}`;

/**
 * A placeholder for spares that have not contacted this leader yet, so that the cluster does not
 * move to a level or machine version that they lack.
 */
const UNKNOWN_SPARE: Known = { id: 'a spare' as NodeId, identity: undefined, isSpare: true };

/** The leader's state for one term. It is never persisted. */
interface Leadership {
  readonly term: Term;
  readonly roster: Roster;
  planFromMs: number;
  transferFromMs: number;
  tickedAtMs: number;
  replicas: readonly Candidate[];
  /**
   * The last plan. Undefined while the leader makes none: it still collects offers, or a membership
   * change is in progress.
   */
  plan: Plan | undefined;
  /** The seal that this leader wants in the log. */
  seal: Seal | undefined;
}

export class Autopilot implements AutopilotCalls {
  readonly #options: NodeOptions;
  readonly #policy: Policy;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #stamp: () => number;
  #last: Leadership | undefined;

  constructor(
    options: NodeOptions,
    { voters }: NonNullable<NodeOptions['autopilot']>,
    raft: Raft,
    peers: Peers,
    stamp: () => number,
  ) {
    this.#options = options;
    this.#policy = { voters, voteDelayMs: options.settings.voteDelayMs };
    this.#raft = raft;
    this.#peers = peers;
    this.#stamp = stamp;
  }

  /** Returns the state for the current term, or undefined if this node is not the leader. */
  #leadership(): Leadership | undefined {
    const { role, term } = this.#raft;
    if (role !== 'leader') return undefined;
    if (this.#last?.term === term) return this.#last;
    const nowMs = this.#options.environment.now();
    this.#last = {
      term,
      roster: new Roster(
        (id) => this.#peers.connected(id) !== undefined,
        this.#options.settings?.electionTimeoutMs,
      ),
      planFromMs: nowMs + COLLECT_MS + this.#peers.slackMs(),
      transferFromMs: 0,
      tickedAtMs: nowMs - PLAN_EVERY_MS,
      replicas: [],
      plan: undefined,
      seal: undefined,
    };
    return this.#last;
  }

  /** Returns the error for clients' commands while the loss of one disk could cost them. */
  rejection(): HoldfastError | undefined {
    if (this.seal === 'closed') return new HoldfastError('stopped', SEALED);
    if (!this.lacksVoters) return undefined;
    return new HoldfastError('no-quorum', describeFewVoters(this.#policy.voters));
  }

  get lacksVoters(): boolean {
    return lacksVoters(this.#raft.membership.voters.length, this.#policy.voters);
  }

  get seal(): Seal | undefined {
    return this.#raft.membership.seal;
  }

  setSeal(seal: Seal): boolean {
    const leadership = this.#leadership();
    if (leadership !== undefined) leadership.seal = seal;
    return this.seal === seal || !this.#hasSeals;
  }

  get #hasSeals(): boolean {
    return supports(levelOf(this.#raft.membership), 'loggedSeal');
  }

  /** If Raft rejects the change, a later tick repeats it. */
  #writeSeal({ seal }: Leadership): void {
    if (seal === undefined || seal === this.seal || !this.#hasSeals) return;
    this.#raft.changeMembership({ ...this.#raft.membership, seal }, this.#stamp());
  }

  place(offer: Offer): Placement | undefined {
    const leadership = this.#leadership();
    if (leadership === undefined) return undefined;
    const isLive = leadership.roster.offerOf(this.#options.id)?.stage === 'production';
    const lacksVersion = isLive && offer.stage === 'test' ? IS_TEST : this.#lacksVersion(offer);
    const lacks = lacksVersion || this.#lacksMemory(offer);
    const nowMs = this.#options.environment.now();
    // A replica that cannot hold the data counts as leaving.
    const isKnown = leadership.roster.add(lacks ? { ...offer, state: 'leaving' } : offer, nowMs);
    const { membership, membershipIndex, commitIndex } = this.#raft.status();
    const id = offer.id as NodeId;
    const isRemoved = memberOf(membership, id) === undefined && membershipIndex <= commitIndex;
    return {
      members: this.#members(leadership),
      removedAt: isRemoved ? commitIndex : 0,
      waitsFor: isKnown ? waitsFor(leadership, offer) : TOO_MANY,
      lacks,
      lacksMemory: lacks !== lacksVersion,
      wantedVoters: this.#policy.voters,
      // The leader first transfers its leadership.
      keepsVote: id !== this.#options.id && leadership.plan?.excused.includes(id) === true,
    };
  }

  replicas(): readonly ReplicaSummary[] | undefined {
    return this.#leadership()?.replicas.map(summaryOf);
  }

  peerAt(id: string, address: string): void {
    this.#peers.hint(id as NodeId, address);
  }

  /**
   * Lists the spares with their versions. The cluster moves to a newer version only when the spares
   * support it too, since any spare may become a member.
   */
  spares(): Known[] {
    const leadership = this.#leadership();
    if (leadership === undefined) return [];
    // A sole member does not wait for offers: it has just bootstrapped the cluster, or is its last
    // replica.
    const isAlone = Object.keys(this.#raft.membership.members).length === 1;
    if (!isAlone && this.#options.environment.now() < leadership.planFromMs) return [UNKNOWN_SPARE];
    return leadership.roster.spares(this.#raft).map((offer) => {
      const { id, release, newestLevel, holdsLevel } = offer;
      const versions = { release, newestLevel, holdsLevel, machines: new Map(offer.machines) };
      const identity = { ...versions, proposedConfiguration: undefined };
      return { id: id as NodeId, identity, isSpare: true };
    });
  }

  tick(nowMs: number): void {
    const leadership = this.#leadership();
    if (leadership === undefined) return;
    this.#writeSeal(leadership);
    if (nowMs - leadership.tickedAtMs < PLAN_EVERY_MS) return;
    const slackMs = this.#peers.slackMs();
    const hasStalled = nowMs - leadership.tickedAtMs > STALL_MS + slackMs;
    leadership.tickedAtMs = nowMs;
    if (hasStalled) leadership.planFromMs = nowMs + COLLECT_MS;
    const status = this.#raft.status();
    leadership.replicas = leadership.roster.update(status, nowMs, slackMs);
    leadership.plan = undefined;
    if (nowMs < leadership.planFromMs) return;
    const { membership, membershipIndex, commitIndex } = status;
    if (isJoint(membership) || membershipIndex > commitIndex) return;
    const next = (leadership.plan = plan(leadership.replicas, this.#policy));
    // Among busy replicas, a further change of leader would take half of the time to hand over.
    if (!this.#propose(status, leadership.replicas, next) && slackMs < COLLECT_MS)
      this.#transferIfLeaving(leadership, nowMs);
  }

  /**
   * Proposes the planned membership. Returns false if it equals the current one. If Raft rejects
   * the change, a later tick plans it again.
   */
  #propose({ membership }: RaftStatus, replicas: readonly Candidate[], next: Plan): boolean {
    const { voters, standbys: learners } = next;
    const members: Record<NodeId, Member> = {};
    for (const { id, address } of replicas) {
      if (!voters.includes(id) && !learners.includes(id)) continue;
      members[id] = memberOf(membership, id) ?? { address, storeId: '' };
    }
    const promotable = membership.promotable.filter((id) => learners.includes(id));
    const target = { voters, learners, promotable, members };
    // Under load, a busy successor always lags behind the voters whose place it must take.
    const isUrgent = replicas.some(({ role, state }) => role === 'voter' && state !== 'up');
    const result = this.#raft.changeMembership(target, this.#stamp(), isUrgent);
    if (result.type !== 'appended') return result.reason !== 'unchanged';
    for (const { id, address, role, state } of replicas) {
      const isLost = state === 'dead' || state === 'replaced';
      if (role !== 'voter' || !isLost || voters.includes(id)) continue;
      const text = `the voter ${id} at ${address} is gone: removing it`;
      this.#options.environment.log('warn', `${text}. Unless it was stopped, check why it ended`);
    }
    return true;
  }

  /**
   * Transfers leadership to a voter that stays, if this replica is leaving. A leaving replica no
   * longer carries out the state machines' effects, which is the leader's task.
   */
  #transferIfLeaving(leadership: Leadership, nowMs: number): void {
    const voters = leadership.replicas.filter(({ role }) => role === 'voter');
    const staying = voters.filter(({ state, isFilled }) => state === 'up' && isFilled);
    const isLeaving = voters.some(({ id, state }) => id === this.#options.id && state !== 'up');
    if (!isLeaving || staying[0] === undefined || nowMs < leadership.transferFromMs) return;
    leadership.transferFromMs = nowMs + TRANSFER_AGAIN_MS + this.#peers.slackMs();
    this.#raft.transfer(staying[0].id);
  }

  /** Lists the members of the current Raft membership, which may be newer than the last plan. */
  #members({ replicas }: Leadership): ReplicaSummary[] {
    const { members, voters, outgoing } = this.#raft.membership;
    return Object.entries(members).map(([id, { address }]) => {
      const known = replicas.find((one) => one.id === id);
      const role = [...voters, ...outgoing].includes(id as NodeId) ? 'voter' : 'standby';
      if (known === undefined) return { id, address, zone: '', role, state: 'filling' };
      return summaryOf({ ...known, role });
    });
  }

  /**
   * Explains which cluster level or machine version the replica lacks to hold the data. Returns ''
   * if it lacks none.
   */
  #lacksVersion({ release, newestLevel, machines }: Offer): string {
    const level = levelOf(this.#raft.membership);
    if (newestLevel < level) {
      const remedy = `deploy release ${releaseOf(level)} or later`;
      return `it runs release ${release}, but the cluster is at level ${level}: ${remedy}`;
    }
    const known = new Map(machines);
    for (const [name, version] of this.#options.stateMachine.machines?.inForce ?? []) {
      const own = known.get(name) ?? 0;
      if (own >= version) continue;
      const has = own === 0 ? 'lacks it' : `has version ${own}`;
      const drop = own === 0 ? `, or give up its data with \`holdfast machine drop ${name}\`` : '';
      const remedy = `deploy code that has it, since versions cannot be rolled back${drop}`;
      const used = `the cluster uses version ${version} of state machine ${name}`;
      return `${used}, but the replica ${has}: ${remedy}`;
    }
    return '';
  }

  /**
   * Explains that the replica has less memory than the state takes, or returns ''. As much as the
   * smallest member has is always enough: the state may exceed that limit a little.
   */
  #lacksMemory({ id, budget }: Offer): string {
    const { memory } = this.#options.stateMachine;
    if (budget === undefined || memory === undefined) return '';
    if (memberOf(this.#raft.membership, id as NodeId) !== undefined) return '';
    const members = [...this.#peers.stateBudgets()];
    const used = { heapBytes: memory.heapBytes, totalBytes: memory.heapBytes + memory.valueBytes };
    const short = (['totalBytes', 'heapBytes'] as const).find((kind) => {
      return budget[kind] < Math.min(used[kind], ...members.map((one) => one.budget[kind]));
    });
    if (short === undefined) return '';
    const [needs, has] = [used, budget].map((bytes) => (bytes[short] / MIB).toFixed(1));
    const remedy = 'give it more memory (--max-old-space-size), or raise maxStateBytes if set';
    return `the state needs ${needs} MiB, but this replica's limit is ${has} MiB: ${remedy}`;
  }
}

function waitsFor(leadership: Leadership, { id, address }: Offer): string {
  const { roster, replicas } = leadership;
  // A voter that returns adds to the majority, so it waits for no voter that is still away.
  const isVoter = replicas.some((one) => one.id === id && one.role === 'voter');
  const away = replicas.filter(
    ({ role, state }) => isVoter && role === 'voter' && state === 'quiet',
  );
  const pending = leadership.plan?.pending.filter((one) => !away.some((voter) => voter.id === one));
  if (roster.isExcluded(id)) {
    const remedy = 'open that port or set advertise. If it logs disk errors, repair its disk';
    return `the leader cannot replicate to this replica at ${address}: ${remedy}`;
  }
  const isPlanned = replicas.some((one) => one.id === id && one.state === 'up');
  if (pending === undefined || !isPlanned) return 'the leader has not assigned its role yet';
  const lag = `the data is not replicated to ${pending.join(', ')} yet`;
  return pending.length === 0 ? '' : `${lag}, and new replicas wait for that`;
}
