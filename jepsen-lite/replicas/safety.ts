/** The checks that hold at every moment, whatever the faults are. */
import { isMember, isVoter, majority, type Membership, type NodeId } from '../../src/raft/index.ts';
import type { MachineObserver } from '../simulation/observed-machine.ts';
import { StateSafety } from '../simulation/state-safety.ts';
import { unobserved } from '../simulation/unobserved.ts';
import type { FleetView, SimulatedReplica } from './fleet-view.ts';
import type { LoggedMembership } from './store-view.ts';

/** A leader notices within this time that a voter has ended. */
const LATELY_MS = 4_000;
const NO_RESULT = new Uint8Array(0);

interface GivenUpStore {
  readonly id: string;
  readonly storeId: string;
  /** How the store was given up: the replica emptied it, or exited before its handover timeout. */
  readonly how: 'emptied' | 'ended';
  /** The cluster's commit index when the store was given up. */
  readonly index: number;
  /** Whether the replica started on a store with data, and so may have had another id before. */
  readonly hasResumed: boolean;
  /** Whether the store had no entry. */
  readonly isEmpty: boolean;
}

/** What is known of one cluster, from its bootstrap on. */
class ClusterRecord {
  readonly state: StateSafety;
  /** The committed memberships, complete up to `knownIndex`. */
  readonly memberships: LoggedMembership[] = [];
  /** The stores that replicas have emptied or left behind, and that are not checked yet. */
  givenUp: GivenUpStore[] = [];
  knownIndex = 0;
  commitIndex = 0;
  term = 0;
  changedAtMs = 0;
  /** When a leader was last seen. It steps down within an election timeout without a majority. */
  ledAtMs: number = -Infinity;
  /** The leader of the highest term. */
  leader: SimulatedReplica | undefined = undefined;

  constructor({ violations }: FleetView) {
    this.state = new StateSafety(violations);
  }

  get membership(): Membership | undefined {
    return this.memberships.at(-1)?.membership;
  }
}

export class ReplicaSafety {
  cluster: ClusterRecord;
  /** Whether a replica has joined another service, since the records of both were stale. */
  isBeyondAssumption = false;
  /** The replicas that a person has asked to begin or to recover a cluster. */
  readonly asked: WeakSet<SimulatedReplica> = new WeakSet();
  /** Called before a new cluster begins: with the survivor that recovers, or without one. */
  onNewCluster: (survivor?: SimulatedReplica) => void = () => {};
  onCommitted: (before: Membership, after: Membership) => void = () => {};
  /** Defined with backups. Only such a log forbids a bootstrap then, and no `init` is needed. */
  hasUnsavedLog: ((replica: SimulatedReplica) => boolean) | undefined = undefined;
  hasFinalOf: (clusterId: string) => boolean = () => false;
  readonly #fleet: FleetView;
  /** The highest term of all earlier clusters. */
  #earlierTerm = 0;
  /** The ids of all earlier clusters. */
  readonly #ended = new Set<string | undefined>();
  readonly #ranAtMs = new Map<string, number>();
  #bootstrapper: SimulatedReplica | undefined = undefined;

  constructor(fleet: FleetView) {
    this.#fleet = fleet;
    this.cluster = new ClusterRecord(fleet);
  }

  bootstraps(bootstrapper: SimulatedReplica): void {
    const { violations } = this.#fleet;
    const { id } = bootstrapper;
    const member = this.#fleet.all().find(this.hasUnsavedLog ?? (({ hasCluster }) => hasCluster));
    if (member !== undefined) {
      const text = `${id} bootstraps a cluster, though ${member.id} belongs to one`;
      violations.report('one-cluster', text, [id, member.id]);
    } else if (this.hasUnsavedLog === undefined && !this.asked.delete(bootstrapper)) {
      violations.report('one-cluster', `${id} bootstraps a cluster without \`holdfast init\``, [
        id,
      ]);
    }
    this.#fleet.met(this.#bootstrapper === undefined ? 'bootstrapped' : 'bootstrappedAgain');
    this.#bootstrapper = bootstrapper;
    this.onNewCluster();
    this.forget();
  }

  /** A survivor begins a successor of the cluster. */
  recovers(survivor: SimulatedReplica): void {
    if (!this.asked.delete(survivor)) {
      const text = `${survivor.id} gives up its cluster, and no person has asked for that`;
      this.#fleet.violations.report('no-loss', text, [survivor.id]);
    }
    this.onNewCluster(survivor);
    this.forget();
  }

  /** Discards what is known of the current cluster, except for its highest term. */
  forget(): void {
    this.#earlierTerm = Math.max(this.#earlierTerm, this.cluster.term);
    this.#ended.add(this.cluster.membership?.clusterId);
    this.cluster = new ClusterRecord(this.#fleet);
  }

  givesUp({ id, view, hasResumed }: SimulatedReplica, how: GivenUpStore['how']): void {
    this.#fleet.met(how === 'emptied' ? 'storeEmptied' : 'handedOver');
    this.observeAll();
    const { givenUp, commitIndex, membership } = this.cluster;
    // A leader that removes itself commits entries while its status no longer shows that role.
    const statuses = this.#fleet.all().flatMap(({ node }) => node?.raft.status() ?? []);
    const index = statuses
      .filter(({ clusterId }) => clusterId === membership?.clusterId)
      .reduce((highest, one) => Math.max(highest, one.commitIndex), commitIndex);
    if (how === 'ended' && this.#mayKeepVote(id, membership)) return this.#fleet.met('voteKept');
    givenUp.push({
      id,
      how,
      storeId: view.storeId,
      index,
      hasResumed,
      isEmpty: view.lastIndex === 0,
    });
  }

  /** A leader notifies a replica that it is no member at this committed index. */
  reportsRemoval(leader: SimulatedReplica, id: string, removedAt: number): void {
    this.observe(leader);
    const { memberships, knownIndex } = this.cluster;
    const { membership } = memberships.findLast(({ index }) => index <= removedAt) ?? {};
    if (removedAt > knownIndex || membership?.clusterId !== leader.clusterId) return;
    if (!isMember(membership, id as NodeId)) return;
    const text = `${leader.id} tells ${id} that it is removed, which is not committed`;
    this.#fleet.violations.report('store-kept', text, [leader.id, id]);
  }

  /** A voter may end as a voter, if a majority has run until lately. */
  #mayKeepVote(id: string, membership: Membership | undefined): boolean {
    const { world } = this.#fleet;
    const { voters = [] } = membership ?? {};
    const others = voters.filter((one) => one !== id);
    const lately = others.filter((one) => world.now - (this.#ranAtMs.get(one) ?? 0) < LATELY_MS);
    return others.length < voters.length && 2 * lately.length > voters.length;
  }

  observeAll(): void {
    const serving = new Set<string>();
    for (const replica of this.#fleet.running.values()) {
      const { id, node } = replica;
      this.observe(replica);
      if (node === undefined) continue;
      this.#ranAtMs.set(id, this.#fleet.world.now);
      const text = `two processes run ${id}, on copies of its store`;
      if (serving.has(id)) this.#fleet.violations.report('one-copy', text, [id]);
      serving.add(id);
    }
  }

  /** If the replica is a leader, records its term, commit index and committed memberships. */
  observe(replica: SimulatedReplica): void {
    const { view, node, id } = replica;
    if (!view.mayLead || node === undefined) return;
    const { role, term, commitIndex, clusterId } = node.raft.status();
    view.mayLead = role === 'leader';
    if (!view.mayLead) return;
    const { cluster } = this;
    if (this.#ended.has(clusterId)) {
      // After a final backup nobody waits for a frozen leader. `one-owner` checks its writes.
      if (this.hasFinalOf(clusterId)) return;
      const text = `${id} leads a cluster that another one has replaced`;
      this.#fleet.violations.report('one-serves', text, [id]);
    }
    cluster.ledAtMs = this.#fleet.world.now;
    if (term <= this.#earlierTerm) {
      const text = `${id} leads in term ${term}, and an earlier cluster had ${this.#earlierTerm}`;
      this.#fleet.violations.report('tokens-grow', text, [id]);
    }
    if (term >= cluster.term) Object.assign(cluster, { term, leader: replica });
    else this.#fleet.met('deposedLeader');
    cluster.commitIndex = Math.max(cluster.commitIndex, commitIndex);
    const knownIndex = Math.min(commitIndex, view.askedIndex);
    for (const logged of view.memberships) {
      if (logged.index > cluster.knownIndex && logged.index <= knownIndex) this.#committed(logged);
    }
    cluster.knownIndex = Math.max(cluster.knownIndex, knownIndex);
    cluster.givenUp = cluster.givenUp.filter((one) => !this.#checkGivenUp(one));
  }

  #committed(logged: LoggedMembership): void {
    const { voters, outgoing, learners } = logged.membership;
    const before = this.cluster.membership;
    this.cluster.memberships.push(logged);
    if (JSON.stringify(before) === JSON.stringify(logged.membership)) return;
    if (before !== undefined) this.#checkVotesKept(before, logged.membership);
    if (before !== undefined) this.onCommitted(before, logged.membership);
    this.cluster.changedAtMs = this.#fleet.world.now;
    const joint = outgoing.length === 0 ? '' : ` and ${outgoing.join()}`;
    this.#fleet.note(`committed: voters ${voters.join()}${joint}; standbys ${learners.join()}`);
  }

  /** No change lowers the number of disks that must have a write before it is acknowledged. */
  #checkVotesKept(before: Membership, { voters }: Membership): void {
    if (majority(voters.length) >= majority(before.voters.length)) return;
    const text = `${voters.length} voters follow ${before.voters.length}`;
    this.#fleet.violations.report('votes-kept', text);
  }

  /**
   * Reports a violation if a replica gave up its store while the committed membership still named
   * it. Returns false if that cannot be decided yet.
   *
   * Two cases are excused for a standby. It may be added again while the response that reports its
   * removal is in transit, and then counts as having lost its disk. It may also exit at once, or
   * give up on a silent leader, if it has no data yet.
   */
  #checkGivenUp({ id, how, storeId, index, hasResumed, isEmpty }: GivenUpStore): boolean {
    const { memberships, knownIndex } = this.cluster;
    if (index > knownIndex) return false;
    const until = memberships.flatMap((one) => (one.index <= index ? [one.membership] : []));
    const names = (one: Membership): boolean => isMember(one, id as NodeId);
    if (storeId === '' || until.at(-1)?.members[id as NodeId]?.storeId !== storeId) return true;
    const added = until.findLastIndex((one) => !names(one)) + 1;
    const isExcused = how === 'ended' || isEmpty || hasResumed || until.slice(0, added).some(names);
    if (isExcused && !until.slice(added).some((one) => isVoter(one, id as NodeId))) return true;
    const deed = how === 'ended' ? 'ended' : 'emptied it';
    const text = `the committed membership names the store of ${id}, which has ${deed}`;
    this.#fleet.violations.report('store-kept', text, [id]);
    return true;
  }

  /**
   * Returns an observer for a starting node, which compares what it applies with what the other
   * nodes apply.
   */
  machineOf({ id, view }: SimulatedReplica): MachineObserver {
    const { state } = this.cluster;
    state.begun(id);
    return {
      ...unobserved().machine,
      applied: (command, { index }, result) => void state.applied(id, index, command, result),
      noted: (note, index) => void state.applied(id, index, note, NO_RESULT),
      restored: () => state.restored(id, view.readIndex),
    };
  }
}
