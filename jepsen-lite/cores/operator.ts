/** Changes the members of a cluster of cores, and replaces disks within what Raft survives. */
import { levelFor } from '../../src/base/index.ts';
import { isJoint, memberOf } from '../../src/raft/index.ts';
import type { Membership, MembershipTarget, NodeId, Raft } from '../../src/raft/index.ts';
import type { CoreCluster } from './cluster.ts';
import type { CoreNode } from './node.ts';

const PARTS = ['voter', 'voter', 'voter', 'promotable', 'promotable', 'learner', 'none'] as const;
type Part = (typeof PARTS)[number];

export class CoreOperator {
  /** The node that has lost its disk, until it votes again. */
  wiped: CoreNode | undefined = undefined;
  readonly #cluster: CoreCluster;

  constructor(cluster: CoreCluster) {
    this.#cluster = cluster;
  }

  /** Gives some nodes other parts. The leader rejects what is not safe. */
  changeMembers(): void {
    if (this.wiped !== undefined) return this.readmit();
    const { dice, nodes } = this.#cluster;
    const chosen = dice.shuffled(nodes).slice(0, dice.pick([1, 1, 2, 3]));
    this.#change(new Map(chosen.map(({ id }) => [id, dice.pick(PARTS)])));
  }

  /** A millisecond is a tick. */
  changeTimeout(electionTimeoutMs: number): void {
    this.#change(new Map(), { electionTimeoutMs, level: levelFor('sharedElectionTimeout') });
  }

  /** Does nothing unless all voters have stored the same committed membership. */
  wipe(node: CoreNode): void {
    const cluster = this.#cluster;
    const leader = cluster.leader?.raft;
    if (this.wiped !== undefined || leader === undefined || !isSettled(leader)) return;
    const { membership, membershipIndex } = leader.status();
    const term = leader.termAt(membershipIndex);
    const isStored = membership.voters.every((id) => {
      const { disk, raft } = cluster.at(id);
      return disk.holds(membershipIndex, term) && raft?.leader === leader.leader;
    });
    if (!isStored || membership.voters.length < 3 || !membership.voters.includes(node.id)) return;
    node.wipe();
    cluster.forgetMessages(node.id);
    node.start();
    this.wiped = node;
  }

  /** Takes the next step: the wiped node loses its vote, and then returns with its new disk. */
  readmit(): void {
    const leader = this.#cluster.leader?.raft;
    if (this.wiped === undefined || leader === undefined || !isSettled(leader)) return;
    const { id, disk } = this.wiped;
    const isVoter = leader.membership.voters.includes(id);
    if (memberOf(leader.membership, id)?.storeId !== disk.storeId) {
      this.#change(new Map([[id, isVoter ? 'learner' : 'promotable']]));
    } else if (isVoter) {
      this.wiped = undefined;
    }
  }

  #change(parts: ReadonlyMap<NodeId, Part>, more?: Partial<MembershipTarget>): void {
    const { leader, nodes, ticks } = this.#cluster;
    leader?.input((raft) => {
      const { membership, lastTime } = raft;
      const having = (...wanted: readonly Part[]): CoreNode[] =>
        nodes.filter(({ id }) => wanted.includes(parts.get(id) ?? partOf(membership, id)));
      const idsOf = (...wanted: readonly Part[]): NodeId[] => having(...wanted).map(({ id }) => id);
      const members = having('voter', 'promotable', 'learner').map(({ id, disk }) => {
        const mayDiffer = parts.get(id) === 'promotable';
        const known = mayDiffer ? undefined : memberOf(membership, id);
        return [id, known ?? { address: id, storeId: disk.storeId }] as const;
      });
      const target = {
        voters: idsOf('voter'),
        learners: idsOf('learner', 'promotable'),
        promotable: idsOf('promotable'),
        members: Object.fromEntries(members),
      };
      raft.changeMembership({ ...target, ...more }, Math.max(ticks, lastTime));
    });
  }
}

function partOf({ voters, promotable, learners }: Membership, id: NodeId): Part {
  if (voters.includes(id)) return 'voter';
  if (promotable.includes(id)) return 'promotable';
  return learners.includes(id) ? 'learner' : 'none';
}

function isSettled(leader: Raft): boolean {
  const { membership, membershipIndex, commitIndex } = leader.status();
  return !isJoint(membership) && membershipIndex <= commitIndex;
}
