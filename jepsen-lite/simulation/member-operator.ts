/**
 * Changes the membership and the leader, as operators do, within the limits that the cluster can
 * survive.
 */
import { NEWEST_LEVEL, unreachable } from '../../src/base/index.ts';
import { isMember } from '../../src/raft/index.ts';
import type { MembershipChange } from '../../src/node/index.ts';
import type { Membership, NodeId } from '../../src/raft/index.ts';
import type { MembershipFault } from '../faults/fault.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import type { SimulatedNode } from './node.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import type { Situation } from './sometimes.ts';

/** The state of the disks, which decides what membership changes are safe. */
export interface DiskKnowledge {
  readonly bootstrap: { readonly isUnderWay: boolean };
  end(id: string, power: boolean): void;
  /** The reason why this node's disk must not be lost now. */
  lossSkipReason(host: SimulatedHost): string | undefined;
  /**
   * Returns a message that names a voter that may lack data that the cluster relies on; undefined
   * if there is none.
   */
  incompleteVoter(membership: Membership): string | undefined;
}

/** An operator retries a membership change after this many election timeouts. */
const AGAIN_TIMEOUTS = 4;

const RAISE: MembershipChange = { type: 'raiseLevel' };

export class MemberOperator {
  readonly #cluster: SimulatedCluster;
  readonly #disks: DiskKnowledge;
  /** Set when healing begins. From then on, undoing a membership fault is no longer retried. */
  mayOnlyHeal = false;
  /**
   * Nodes with a pending operator request. Such a node may still execute it, even if it first loses
   * and regains leadership.
   */
  readonly #asked = new Set<{ readonly node: SimulatedNode }>();

  constructor(cluster: SimulatedCluster, disks: DiskKnowledge) {
    this.#cluster = cluster;
    this.#disks = disks;
  }

  get #timeoutMs(): number {
    return this.#cluster.configuration.settings.electionTimeoutMs ?? 1_000;
  }

  /** Whether a requested change may still take effect. */
  get isWaiting(): boolean {
    return [...this.#asked].some(({ node }) => !node.incarnation.over);
  }

  /** The newest leader's active membership. */
  active(): Membership | undefined {
    return this.#cluster.leader()?.briefStatus().membership;
  }

  /**
   * Whether this membership is active on every voter, without another in progress. If only the
   * leader had it, it could be lost with the leader, and the remaining nodes would count the former
   * voters.
   */
  isKnownToAll({ voters, outgoing }: Membership): boolean {
    if (outgoing.length > 0) return false;
    return voters.every((id) => {
      const known = this.#cluster.at(id).node?.briefStatus().membership;
      return known?.outgoing.length === 0 && known.voters.join() === voters.join();
    });
  }

  transfer(to: string): OperatorEffect {
    const leader = this.#cluster.leader();
    if (leader === undefined) return nothing('there is no leader');
    const { world, transfers } = this.#cluster;
    transfers.asked(world.now + 10 * this.#timeoutMs);
    void this.met('leadershipTransferred', leader, leader.raft.transfer(to as NodeId));
    return { targets: [leader.id, to] };
  }

  /**
   * Asks the leader to raise the cluster level. It rejects this while a member does not support a
   * higher level.
   */
  raiseLevel(): OperatorEffect {
    const leader = this.#cluster.leader();
    if (leader === undefined) return nothing('there is no leader');
    void this.met('levelRaisedByHand', leader, leader.raft.changeMembership(RAISE));
    return { targets: [leader.id] };
  }

  change(fault: MembershipFault): OperatorEffect {
    const leader = this.#cluster.leader();
    const id = fault.node === 'leader' ? leader?.id : fault.node;
    if (leader === undefined || id === undefined) return nothing('there is no leader');
    if (this.#disks.bootstrap.isUnderWay) return nothing('not all nodes know their cluster yet');
    switch (fault.how) {
      case 'demote':
        return this.#demote(id as NodeId);
      case 'remove':
        return this.#remove(this.#cluster.at(id));
      case 'join':
        return this.#join();
      default:
        return unreachable(fault.how);
    }
  }

  /**
   * Demotes a voter to a learner, unless some voter has lost data that a smaller quorum might need.
   */
  #demote(id: NodeId): OperatorEffect {
    const membership = this.active();
    const why =
      membership === undefined ? 'there is no leader' : this.#disks.incompleteVoter(membership);
    if (why !== undefined) return nothing(why);
    this.#ask({ type: 'demote', id });
    const isBack = ({ voters, learners }: Membership): boolean =>
      voters.includes(id) || !learners.includes(id);
    const undo = (): void => this.#insist(isBack, () => this.#ask({ type: 'promote', id }));
    return { targets: [id], undo };
  }

  #remove(host: SimulatedHost): OperatorEffect {
    const why = this.#disks.lossSkipReason(host);
    if (why !== undefined) return nothing(why);
    const { id } = host;
    this.#ask({ type: 'remove', id });
    const isBack = (now: Membership): boolean => isMember(now, id);
    return { targets: [id], undo: () => this.#insist(isBack, () => this.#readmit(host)) };
  }

  /** Wipes a removed node and adds it as a new one. Does nothing if the node is still a member. */
  #readmit(host: SimulatedHost): void {
    const membership = this.active();
    if (membership === undefined || isMember(membership, host.id)) return;
    this.#disks.end(host.id, false);
    this.#cluster.empty(host.id);
    host.isInitialMember = false;
    // The level may have risen while the node was away.
    host.newestLevel = NEWEST_LEVEL;
    this.#cluster.start(host.id);
    const { id, peerAddress } = host;
    this.#ask({ type: 'add', id, address: peerAddress, promote: true });
  }

  #join(): OperatorEffect {
    const { configuration, hosts } = this.#cluster;
    if (hosts.size > configuration.nodes) return nothing('a node has joined already');
    return this.admit(this.#cluster.addHost(configuration.disks[0]!, false));
  }

  /**
   * Starts a node with an empty disk and adds it to the cluster. The returned `undo` removes it.
   */
  admit({ id, peerAddress }: SimulatedHost): OperatorEffect {
    this.#cluster.start(id);
    this.#ask({ type: 'add', id, address: peerAddress, promote: true });
    const isGone = (now: Membership): boolean => !isMember(now, id);
    return { targets: [id], undo: () => this.#insist(isGone, () => this.#giveUp(id)) };
  }

  /** Removes the node, unless the remaining nodes may depend on its data. */
  #giveUp(id: NodeId): void {
    const membership = this.active();
    if (membership === undefined || this.#disks.incompleteVoter(membership) !== undefined) return;
    this.#ask({ type: 'remove', id });
  }

  /** Retries, as an operator would, until the change is done or only healing steps are allowed. */
  #insist(isDone: (membership: Membership) => boolean, attempt: () => void): void {
    if (this.mayOnlyHeal) return;
    const membership = this.active();
    if (membership !== undefined && isDone(membership)) return;
    if (membership !== undefined) attempt();
    const againMs = AGAIN_TIMEOUTS * this.#timeoutMs;
    this.#cluster.world.after(againMs, () => this.#insist(isDone, attempt));
  }

  #ask(change: MembershipChange): void {
    const leader = this.#cluster.leader();
    if (leader === undefined) return;
    // Do not count changes made while healing: they only restore the initial members.
    const situation = this.mayOnlyHeal ? undefined : 'membershipChanged';
    void this.met(situation, leader, leader.raft.changeMembership(change));
  }

  /**
   * Tracks an operator's request until it settles, and counts `situation`, if given, on success. A
   * rejection is only logged.
   */
  async met(
    situation: Situation | undefined,
    node: SimulatedNode,
    doing: Promise<void>,
  ): Promise<void> {
    const asked = { node };
    this.#asked.add(asked);
    try {
      await doing;
      if (situation !== undefined) this.#cluster.sometimes.met(situation);
    } catch (error) {
      this.#cluster.world.logged(`${situation ?? 'a change'} not: ${String(error)}`);
    }
    this.#asked.delete(asked);
  }

  /**
   * Takes the next step towards the initial membership, with all initial members as voters. Returns
   * true when nothing is left to do.
   */
  restore(): boolean {
    const membership = this.active();
    if (membership === undefined) return false;
    for (const host of this.#cluster.hosts.values()) {
      const { id, number } = host;
      const isInitialMember = number < this.#cluster.configuration.nodes;
      const isVoter = membership.voters.includes(id);
      if (!isInitialMember && isMember(membership, id)) this.#giveUp(id);
      else if (!isInitialMember && host.node !== undefined) this.#disks.end(id, false);
      else if (isInitialMember && !isMember(membership, id)) this.#readmit(host);
      else if (isInitialMember && !isVoter) this.#ask({ type: 'promote', id });
      else continue;
      return false;
    }
    return membership.outgoing.length === 0;
  }
}
