/** Membership changes that operators ask for, from the request to the committed result. */
import { HoldfastError, unreachable } from '../../base/index.ts';
import { abandonedStoreId, majority, memberOf } from '../../raft/index.ts';
import type {
  Entry,
  LogIndex,
  Member,
  Membership,
  MembershipTarget,
  NodeId,
  Raft,
  Term,
} from '../../raft/index.ts';
import type { ClusterLevel } from './cluster-level.ts';
import type { MachineVersions } from './machine-versions.ts';
import type { MembershipChange } from '../runtime/contract.ts';
import { decodeChange } from '../calls/forward-codec.ts';
import type { LeaderService } from '../calls/leader-queue.ts';
import type { Peers } from './peers.ts';
import { failure, settleWaiter, type UnavailableResult, type Waiter } from '../runtime/waiter.ts';

const DONE = new Uint8Array(0);
const CANNOT_REINSTALL = 'cannot be reinstalled (erased and resynced) now';
/** Manual changes that are rejected with an autopilot, which would undo them. */
const MANUAL_CHANGES: ReadonlySet<string> = new Set(['add', 'promote', 'demote', 'remove']);

function managedError(): HoldfastError {
  const rule = 'this cluster manages its members automatically, because it uses `discover`';
  return new HoldfastError('membership-refused', `${rule}: start or stop replicas instead`);
}

function aloneError(): HoldfastError {
  const risk = 'this node has no peers, so it would begin a second cluster if it lost its disk';
  const remedy = 'restart it on its data with --join, or with `peers: {}`, and add the member then';
  return new HoldfastError('membership-refused', `${risk}: ${remedy}`);
}

interface ChangeContext {
  readonly stamp: () => number;
  readonly unavailable: UnavailableResult;
  readonly beginsAlone: boolean;
}

type Rejection = Extract<ReturnType<Raft['changeMembership']>, { type: 'refused' }>['reason'];

interface PendingChange {
  readonly waiter: Waiter;
  readonly index: LogIndex;
  readonly term: Term;
  /** Whether it raises the level, and so also activates versions of the hosted state machines. */
  readonly raisesLevel: boolean;
  /**
   * `entered`: the change's entry is committed. With joint consensus, the final entry still
   * follows. `final`: the membership is as requested.
   */
  stage: 'appended' | 'entered' | 'final' | 'settled';
}

export class MemberChanges implements LeaderService {
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #level: ClusterLevel;
  readonly #machines: MachineVersions;
  readonly #stamp: () => number;
  readonly #unavailable: UnavailableResult;
  readonly #beginsAlone: boolean;
  #pending: PendingChange[] = [];

  constructor(
    raft: Raft,
    peers: Peers,
    level: ClusterLevel,
    machines: MachineVersions,
    { stamp, unavailable, beginsAlone }: ChangeContext,
  ) {
    this.#raft = raft;
    this.#peers = peers;
    this.#level = level;
    this.#machines = machines;
    this.#stamp = stamp;
    this.#unavailable = unavailable;
    this.#beginsAlone = beginsAlone;
  }

  /** Starts the changes that may start now. Returns those that wait for an earlier change. */
  lead(waiters: Waiter[]): Waiter[] {
    return waiters.filter((waiter) => !this.#begin(waiter));
  }

  #begin(waiter: Waiter): boolean {
    try {
      const change = decodeChange(waiter.command);
      if (change.type === 'mark') return this.#mark(waiter, change.mark);
      if (this.#level.hasAutopilot && MANUAL_CHANGES.has(change.type)) throw managedError();
      if (this.#beginsAlone && change.type === 'add') throw aloneError();
      const raisesLevel = change.type === 'raiseLevel';
      if (raisesLevel && this.#level.awaitsSpares) return false;
      const target = raisesLevel ? this.#level.target() : targetOf(this.#raft.membership, change);
      if (change.type === 'standDown') this.#checkMayDropData(change.id);
      if (change.type === 'giveUpStore') this.#checkNoneCatchingUp(change.id);
      this.#checkQuorum(target);
      const result = this.#raft.changeMembership(target, this.#stamp());
      const isAppended = result.type === 'appended';
      if (!isAppended && result.reason !== 'unchanged')
        return this.#rejected(waiter, result.reason);
      const obstacle = raisesLevel && !isAppended ? this.#machines.obstacle : undefined;
      if (obstacle !== undefined) throw new HoldfastError('membership-refused', obstacle);
      if (raisesLevel) this.#machines.approve();
      const { term, lastIndex: index } = this.#raft;
      const stage = isAppended ? 'appended' : 'final';
      this.#pending.push({ waiter, index, term, raisesLevel, stage });
      this.#settleFinal();
      return true;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      settleWaiter(waiter, { type: 'error', error });
      return true;
    }
  }

  #mark(waiter: Waiter, mark: string): boolean {
    if (!this.#raft.mark(new TextEncoder().encode(mark), this.#stamp())) return false;
    settleWaiter(waiter, { type: 'ok', payload: DONE });
    return true;
  }

  /**
   * Throws if a majority of the new voters is not reachable: the change could neither finish nor be
   * rolled back.
   */
  #checkQuorum({ voters }: MembershipTarget): void {
    if (this.#raft.role !== 'leader' || voters.length === 0) return;
    const { membership } = this.#raft;
    const alive = this.#alive(voters);
    const needed = majority(voters.length);
    const unchanged = voters.join() === membership.voters.join();
    if (unchanged || alive.length >= needed) return;
    const text = `only ${alive.length} of the ${voters.length} remaining voters can be reached now`;
    throw new HoldfastError(
      'membership-refused',
      `${text}; ${needed} are needed: start more of them first`,
    );
  }

  /** The voters that respond and run on their recorded store, including this leader. */
  #alive(voters: readonly NodeId[]): NodeId[] {
    const { id, progress, membership } = this.#raft.status();
    const responds = (voter: NodeId): boolean => {
      const recorded = memberOf(membership, voter)?.storeId;
      const active = progress[voter]?.recentlyActive === true;
      return active && this.#peers.connected(voter)?.storeId === recorded;
    };
    return voters.filter((voter) => voter === id || responds(voter));
  }

  /**
   * Throws unless the voter may safely drop its data: it must not lead, and every other voter must
   * be reachable and have its data.
   */
  #checkMayDropData(id: NodeId): void {
    const { role, membership } = this.#raft;
    if (role !== 'leader' || !membership.voters.includes(id)) return;
    const reject = (why: string): never => {
      throw new HoldfastError('membership-refused', `${id} ${CANNOT_REINSTALL}: ${why}`);
    };
    if (id === this.#raft.status().id) reject('it is the leader; transfer leadership first');
    this.#checkNoneCatchingUp(id);
    const others = membership.voters.filter((voter) => voter !== id);
    const alive = this.#alive(others);
    const missing = others.filter((voter) => !alive.includes(voter));
    if (missing.length === 0) return;
    reject(`${missing.join(', ')} cannot be reached; bring all other voters back first`);
  }

  /**
   * Throws if another future voter is still catching up: only one current or future voter at a time
   * may be without its data.
   */
  #checkNoneCatchingUp(id: NodeId): void {
    const { role, membership } = this.#raft;
    const { learners, promotable } = membership;
    if (role !== 'leader' || (learners.includes(id) && !promotable.includes(id))) return;
    const other = promotable.find((one) => one !== id);
    if (other === undefined) return;
    const why = `${other} is being reinstalled: wait until it has rejoined`;
    throw new HoldfastError('membership-refused', `${id} ${CANNOT_REINSTALL}: ${why}`);
  }

  #rejected(waiter: Waiter, reason: Exclude<Rejection, 'unchanged'>): boolean {
    const reject = (why: string): boolean => {
      settleWaiter(waiter, failure('membership-refused', why));
      return true;
    };
    switch (reason) {
      case 'notLeader':
      case 'changeInProgress':
      case 'transferring':
        return false;
      case 'noVoters':
        return reject('a cluster needs a voter: this change would leave none');
      case 'notCaughtUp':
        return reject('the learner has not caught up with the log yet: try again later');
      case 'invalid':
        return reject(
          'the change is not a valid membership: a learner must have started and connected ' +
            'before it is promoted. See `holdfast member list`',
        );
      default:
        return unreachable(reason);
    }
  }

  /**
   * Settles the changes that this entry completes or supersedes. Called for every applied entry.
   */
  applied(entry: Entry): void {
    if (this.#pending.length === 0) return;
    for (const change of this.#pending) {
      if (change.stage === 'appended' && change.index === entry.index) this.#entered(change, entry);
      if (change.stage === 'entered' && entry.type === 'membership' && this.#isFinal(entry.index)) {
        change.stage = 'final';
      }
    }
    this.#settleFinal();
  }

  /**
   * Settles the changes whose membership is final. The approval of machine versions ends with this
   * leader's term, so a raise of the level also waits for their activation.
   */
  #settleFinal(): void {
    for (const change of this.#pending) {
      if (change.stage !== 'final') continue;
      if (!change.raisesLevel || !this.#machines.isActivating) {
        this.#settle(change, { type: 'ok', payload: DONE });
      } else if (this.#raft.role !== 'leader' || this.#raft.term !== change.term) {
        const text = 'the leader changed before all versions of state machines were active: retry';
        this.#settle(change, failure('not-leader', text, { outcome: 'unknown' }));
      }
    }
    this.#pending = this.#pending.filter(({ stage }) => stage !== 'settled');
  }

  #entered(change: PendingChange, entry: Entry): void {
    change.stage = 'entered';
    if (change.term === entry.term) return;
    const text = 'leadership was lost before the change committed, so it was not applied: retry';
    this.#settle(change, failure('not-leader', text));
  }

  #isFinal(index: LogIndex): boolean {
    return this.#raft.membershipAt(index).outgoing.length === 0;
  }

  expire(now: number): void {
    if (this.#pending.length === 0) return;
    for (const change of this.#pending) {
      if (change.waiter.deadline <= now) this.#settle(change, this.#unavailable('unknown'));
    }
    this.#settleFinal();
  }

  failAll(result: Parameters<typeof settleWaiter>[1]): void {
    for (const change of this.#pending) this.#settle(change, result);
    this.#pending = [];
  }

  #settle(change: PendingChange, result: Parameters<typeof settleWaiter>[1]): void {
    change.stage = 'settled';
    settleWaiter(change.waiter, result);
  }
}

/**
 * The membership that a change leads to. Throws `membership-refused` if the change is impossible.
 */
export function targetOf(
  membership: Membership,
  change: Exclude<MembershipChange, { type: 'raiseLevel' | 'mark' }>,
): MembershipTarget {
  const { id } = change;
  const member = memberOf(membership, id);
  if (change.type === 'add') return targetOfAdd(membership, change);
  if (member === undefined) {
    const text = `${id} is not a member of this cluster: see \`holdfast member list\``;
    throw new HoldfastError('membership-refused', text);
  }
  const others = (ids: readonly NodeId[]): NodeId[] => ids.filter((other) => other !== id);
  const voters = others(membership.voters);
  const learners = others(membership.learners);
  const promotable = others(membership.promotable);
  const { members } = membership;
  const { address, storeId } = member;
  const staying = { ...members, [id]: { address, storeId } };
  switch (change.type) {
    case 'promote':
      return { voters: [...voters, id].toSorted(), learners, promotable, members: staying };
    case 'demote':
      return { voters, learners: [...learners, id].toSorted(), promotable, members: staying };
    case 'standDown':
      return targetOfDemotion(membership, id);
    case 'giveUpStore':
      return targetOfGivingUp(membership, change);
    case 'remove': {
      const rest: Record<NodeId, Member> = { ...members };
      delete rest[id];
      return { voters, learners, promotable, members: rest };
    }
    default:
      return unreachable(change);
  }
}

/**
 * Demotes a voter to a promotable learner, so that it regains its vote even if the reinstall fails
 * midway.
 */
function targetOfDemotion(membership: Membership, id: NodeId): MembershipTarget {
  const { voters, learners, promotable, members } = membership;
  if (learners.includes(id)) return { voters, learners, promotable, members };
  return {
    voters: voters.filter((other) => other !== id),
    learners: [...learners, id].toSorted(),
    promotable: [...promotable, id].toSorted(),
    members: { ...members, [id]: { ...members[id]!, standsDown: true } },
  };
}

function targetOfGivingUp(
  membership: Membership,
  { id, storeId }: Extract<MembershipChange, { type: 'giveUpStore' }>,
): MembershipTarget {
  const { voters, learners, promotable, members } = membership;
  const { address } = members[id]!;
  if (!learners.includes(id)) {
    const text = `${id} is a voter, and only a learner's data may be erased. It was kept: retry`;
    throw new HoldfastError('membership-refused', text);
  }
  const given = { address, storeId: abandonedStoreId(storeId) };
  return { voters, learners, promotable, members: { ...members, [id]: given } };
}

function targetOfAdd(
  membership: Membership,
  change: Extract<MembershipChange, { type: 'add' }>,
): MembershipTarget {
  const { id, address, promote } = change;
  const { voters, learners, promotable, members } = membership;
  const known = memberOf(membership, id);
  if (known !== undefined && known.address !== address) {
    const text = `${id} is a member already, at ${known.address}: remove it first`;
    throw new HoldfastError('membership-refused', text);
  }
  const holder = (Object.keys(members) as NodeId[]).find(
    (other) => other !== id && members[other]!.address === address,
  );
  if (holder !== undefined) {
    const text = `${address} is the address of ${holder}: use another, or remove that member first`;
    throw new HoldfastError('membership-refused', text);
  }
  if (known !== undefined) return { voters, learners, promotable, members };
  return {
    voters,
    learners: [...learners, id].toSorted(),
    promotable: promote ? [...promotable, id].toSorted() : promotable,
    members: { ...members, [id]: { address, storeId: '' } },
  };
}
