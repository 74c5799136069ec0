import type { RaftNode } from '../../node/index.ts';
import type { ClientEnd } from '../requests/request-handler.ts';

interface Judged {
  readonly wasMember: boolean;
  readonly isMember: () => boolean;
}

/**
 * A certificate that names a member gives all rights to its connection. So connections end once
 * they would be judged otherwise, because a member was added or removed. Clients connect again.
 */
export class MemberConnections {
  readonly #node: Pick<RaftNode, 'members'>;
  readonly #judged = new Map<ClientEnd, Judged>();
  /** The members by whom all connections were last judged. */
  #members: RaftNode['members'];

  constructor(node: Pick<RaftNode, 'members'>) {
    this.#node = node;
    this.#members = node.members;
  }

  add(client: ClientEnd, wasMember: boolean, isMember: () => boolean): void {
    this.#judged.set(client, { wasMember, isMember });
  }

  delete(client: ClientEnd): void {
    this.#judged.delete(client);
  }

  /** To be called often: it does something only after a change of members. */
  judge(): void {
    const { members } = this.#node;
    if (members === this.#members) return;
    this.#members = members;
    for (const [client, { wasMember, isMember }] of this.#judged) {
      if (isMember() !== wasMember) client.finish('the members of the cluster have changed');
    }
  }
}
