/** Which nodes count as members when this node verifies the certificates of its peers. */
import { abandonedStoreId, memberOf, type Membership, type NodeId } from '../../raft/index.ts';
import type { MembersOnRecord, PeerIdentity } from '../../transport/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';

/**
 * A node without data learns its cluster's members only from the leader, whose connection it must
 * accept first. Even an adopted bootstrap record may name none of the current members. So until the
 * membership in its log names its current store, the node also treats these as members:
 * - the nodes of its own peer list,
 * - the members that it knew before its store was emptied,
 * - the peer whose cluster it joins, which announces the other members.
 * From then on only the membership counts: the list may name nodes that were removed.
 */
export class KnownMembers {
  readonly #id: NodeId;
  readonly #storeId: string;
  readonly #listed: ReadonlyMap<NodeId, string>;
  readonly #assumed: Map<NodeId, string>;

  constructor({ id, peers, joins }: Pick<NodeOptions, 'id' | 'peers' | 'joins'>, storeId: string) {
    this.#id = id;
    this.#storeId = storeId;
    this.#listed = peers;
    this.#assumed = new Map([...peers, ...(joins?.members ?? [])]);
  }

  /**
   * Treats the peer whose cluster this node joins as a member, if it announces its members and so
   * can vouch for them. Otherwise members are verified by their certificates alone.
   */
  joins({ id, address, members = '' }: PeerIdentity): void {
    if (members !== '' && !this.#assumed.has(id)) this.#assumed.set(id, address);
  }

  onRecord(membership: Membership | undefined): MembersOnRecord {
    const members: Record<NodeId, MembersOnRecord[NodeId]> = {};
    if (!this.#isNamedBy(membership)) {
      for (const [id, address] of this.#assumed) {
        members[id] = { address, storeId: '', isAssumed: true };
      }
    }
    for (const [id, member] of Object.entries(membership?.members ?? {})) {
      const listed = this.#listed.get(id as NodeId);
      const isElsewhere = listed !== undefined && listed !== member.address;
      members[id as NodeId] = isElsewhere ? { ...member, listed } : member;
    }
    return members;
  }

  #isNamedBy(membership: Membership | undefined): boolean {
    const recorded = membership && memberOf(membership, this.#id)?.storeId;
    return recorded === this.#storeId || recorded === abandonedStoreId(this.#storeId);
  }
}
