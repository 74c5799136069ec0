/** The leader keeps the members' store ids and addresses up to date in the membership. */
import { abandonedStoreId, memberOf } from '../../raft/index.ts';
import type { Member, Membership, MembershipTarget, NodeId, Raft } from '../../raft/index.ts';
import type { PeerIdentity } from '../../transport/index.ts';
import type { Peers } from './peers.ts';
import type { LogLevel, NodeStatus } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';

type Announced = Pick<PeerIdentity, 'id' | 'address' | 'storeId'>;

/**
 * A voter that connects with a store other than the recorded one has lost its disk. A first change
 * makes it a learner, a second one records its new store, and it is promoted once it has caught up.
 * This class also records the store of a member that was added before it was started, and the new
 * address of a member that has moved.
 */
export class MemberUpdater {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #self: Announced;
  readonly #stamp: () => number;

  constructor(runtime: Runtime, raft: Raft, peers: Peers, self: Announced, stamp: () => number) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#peers = peers;
    this.#self = self;
    this.#stamp = stamp;
  }

  /** Proposes at most one change. A rejected change is proposed again at the next tick. */
  tick(): void {
    if (this.#raft.role !== 'leader') return;
    const { membership } = this.#raft;
    if (membership.outgoing.length > 0) return;
    if (this.#reconcile(membership, this.#self)) return;
    for (const peer of this.#peers.all()) if (this.#reconcile(membership, peer)) return;
  }

  #reconcile(membership: Membership, seen: Announced): boolean {
    const member = memberOf(membership, seen.id);
    if (member === undefined) return false;
    if (member.storeId === seen.storeId && member.address === seen.address) return false;
    // The member has not yet deleted the store that the cluster gave up: do not record it again.
    if (member.storeId === abandonedStoreId(seen.storeId)) return false;
    const wiped = member.storeId !== '' && member.storeId !== seen.storeId;
    if (!wiped || !membership.voters.includes(seen.id)) return this.#record(membership, seen);
    // Wait until Raft sees the member as inactive. Otherwise entries that it acknowledged before it
    // lost its disk would get it promoted again at once.
    if (this.#raft.status().progress[seen.id]?.recentlyActive === true) return false;
    return this.#demote(membership, seen.id);
  }

  #demote(membership: Membership, id: NodeId): boolean {
    const { voters, learners, promotable, members } = membership;
    const text =
      `${id} lost its store ${members[id]!.storeId}: it is a learner until it catches up. ` +
      'It then becomes a voter again by itself';
    return this.#propose('warn', text, {
      voters: voters.filter((other) => other !== id),
      learners: [...learners, id],
      promotable: [...promotable, id],
      members,
    });
  }

  #record(membership: Membership, { id, address, storeId }: Announced): boolean {
    const { voters, learners, promotable } = membership;
    const known = membership.members[id];
    const seen = known?.storeId === storeId ? { ...known, address } : { address, storeId };
    const members: Record<NodeId, Member> = { ...membership.members, [id]: seen };
    const text = `updating the membership: ${id} is at ${address} with the store ${storeId}`;
    return this.#propose('info', text, { voters, learners, promotable, members });
  }

  #propose(level: LogLevel, text: string, target: MembershipTarget): boolean {
    if (this.#raft.changeMembership(target, this.#stamp()).type !== 'appended') return false;
    this.#runtime.environment.log(level, text);
    return true;
  }
}

/**
 * Whether this node still has to delete its store: the cluster no longer relies on that store,
 * because the node is being reinstalled. This follows from the node's own log, and the leader may
 * know more.
 */
export function isToBeEmptied({
  id,
  storeId,
  membership,
}: Pick<NodeStatus, 'id' | 'storeId' | 'membership'>): boolean {
  const recorded = membership === undefined ? undefined : memberOf(membership, id);
  if (recorded === undefined) return false;
  // Compare the store id: a node that is catching up also sees memberships that name its earlier
  // stores.
  const standsDown = recorded.standsDown === true && recorded.storeId === storeId;
  return standsDown || recorded.storeId === abandonedStoreId(storeId);
}
