import { clientOn } from '../../client/client-on-route.ts';
import { routeAsUser, type ActingUser, type DialOptions } from '../../client/embedded.ts';
import type { Registry } from '../../client/index.ts';
import type { NodeStatus } from '../../node/index.ts';

/**
 * A client that reaches the leader on behalf of a live page user. It is needed because only the
 * leader knows the remaining TTLs of sessions.
 */
export class LeaderView {
  readonly #own: Registry;
  readonly #options: DialOptions;
  readonly #status: () => NodeStatus;
  readonly #user: ActingUser;
  #client: { readonly address: string; readonly registry: Registry } | undefined = undefined;

  constructor(own: Registry, options: DialOptions, status: () => NodeStatus, user: ActingUser) {
    this.#own = own;
    this.#options = options;
    this.#user = user;
    this.#status = status;
  }

  /** Returns the leader's registry, or this node's own if it leads or knows no leader. */
  registry(): Registry {
    const { id, leader, leaderAddress } = this.#status();
    if (leader === undefined || leader === id || leaderAddress === undefined) {
      return this.#own;
    }
    if (this.#client?.address !== leaderAddress) {
      this.close();
      const { environment, settings } = this.#options;
      const route = routeAsUser(this.#options, leaderAddress, this.#user);
      const { registry } = clientOn(route, environment, settings);
      this.#client = { address: leaderAddress, registry };
    }
    return this.#client.registry;
  }

  close(): void {
    void this.#client?.registry.close();
    this.#client = undefined;
  }
}
