import type { RaftNode } from '../../node/index.ts';
import type { ClientEnd } from '../requests/request-handler.ts';

interface Verified {
  readonly wasMember: boolean;
  readonly isMember: () => boolean;
}

/**
 * A certificate that names a member gives its connection all permissions. So a connection is closed
 * when a membership change alters whether its certificate names a member. The client reconnects.
 */
export class MemberConnections {
  readonly #node: Pick<RaftNode, 'members'>;
  readonly #verified = new Map<ClientEnd, Verified>();
  /** The members against which all connections were last verified. */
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

  /**
   * Closes the connections whose certificate has begun or ceased to name a member. Returns at once
   * if the membership is unchanged.
   */
  reverify(): void {
    const { members } = this.#node;
    if (members === this.#members) return;
    this.#members = members;
    for (const [client, { wasMember, isMember }] of this.#verified) {
      if (isMember() !== wasMember)
        client.finish(
          'the members of the cluster have changed, and with them the permissions of this ' +
            'certificate: connect again',
        );
    }
  }
}
