import type { RaftNode } from '../../node/index.ts';
import type { ClientEnd } from '../requests/request-handler.ts';

interface Verified {
  readonly wasMember: boolean;
  readonly isMember: () => boolean;
}

/**
 * A certificate that names a member gives all rights to its connection. So connections end once
 * they would be judged otherwise, because a member was added or removed. Clients connect again.
 */
export class MemberConnections {
  readonly #node: Pick<RaftNode, 'members'>;
  readonly #verified = new Map<ClientEnd, Verified>();
  /** The members by whom all connections were last judged. */
  #members: RaftNode['members'];

  constructor(node: Pick<RaftNode, 'members'>) {
    this.#node = node;
    this.#members = node.members;
  }

  add(client: ClientEnd, wasMember: boolean, isMember: () => boolean): void {
    this.#verified.set(client, { wasMember, isMember });
  }

  delete(client: ClientEnd): void {
    this.#verified.delete(client);
  }

  /** To be called often: it does something only after a change of members. */
  reverify(): void {
    const { members } = this.#node;
    if (members === this.#members) return;
    this.#members = members;
    for (const [client, { wasMember, isMember }] of this.#verified) {
      if (isMember() !== wasMember) client.finish('the members of the cluster have changed');
    }
  }
}
