import type { ActingUser, EmbeddedParts } from '../client/embedded.ts';
import type { Registry } from '../client/index.ts';
import type { NodeStatus } from '../node/index.ts';

/**
 * A client that reaches the leader on behalf of a live page user. It is needed because only the
 * leader knows the remaining TTLs of sessions.
 */
export class LeaderView {
  readonly #parts: EmbeddedParts;
  readonly #status: () => NodeStatus;
  readonly #user: ActingUser;
  #client: { readonly address: string; readonly registry: Registry } | undefined = undefined;

  constructor(parts: EmbeddedParts, status: () => NodeStatus, user: ActingUser) {
    this.#parts = parts;
    this.#user = user;
    this.#status = status;
  }

  /** Returns the leader's registry, or this node's own if it leads or knows no leader. */
  registry(): Registry {
    const { id, leader, leaderAddress } = this.#status();
    if (leader === undefined || leader === id || leaderAddress === undefined) {
      return this.#parts.registry;
    }
    if (this.#client?.address !== leaderAddress) {
      this.close();
      const registry = this.#parts.throughLeader([leaderAddress], this.#user);
      this.#client = { address: leaderAddress, registry };
    }
    return this.#client.registry;
  }

  close(): void {
    void this.#client?.registry.close();
    this.#client = undefined;
  }
}
