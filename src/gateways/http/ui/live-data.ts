import type { Registry } from '../../../client/index.ts';
import type { HttpNode, PageRegistry } from '../http-node.ts';
import { Principals, type Principal } from '../auth/principal.ts';
import { HttpError } from '../reply.ts';
import { spareError } from '../rights.ts';
import { ClusterWatch } from './cluster.ts';
import { pointInTimeIn, type PointInTime } from './point-in-time.ts';
import { RateHistory } from './rate-history.ts';
import { SharedReplies } from './shared-replies.ts';

/** What the live page shows of one node and its cluster. */
export class LiveData {
  readonly cluster: ClusterWatch;
  readonly pulse: RateHistory;
  readonly principals: Principals;
  readonly replies: SharedReplies = new SharedReplies();
  readonly #node: HttpNode;

  constructor(node: HttpNode) {
    this.cluster = new ClusterWatch(node);
    this.pulse = new RateHistory(() => node.metrics());
    this.principals = new Principals(node);
    this.#node = node;
    this.pulse.start();
  }

  /**
   * Returns the registry with the permissions of this principal.
   * @throws HttpError on a spare, and on a node that runs a custom state machine instead
   */
  registryOf(principal: Principal): PageRegistry {
    const registry = this.#node.registryOf?.(principal);
    if (registry !== undefined) return registry;
    if (this.#node.spare !== undefined) throw spareError();
    const text = 'this node runs a custom state machine, and has no keys, locks or sessions';
    throw new HttpError(404, text);
  }

  /**
   * Runs `read` against the leader, which alone knows the sessions' remaining TTLs. Reads locally
   * if the query has a past time `at`, and when the leader fails.
   */
  async ask<T>(
    principal: Principal,
    query: URLSearchParams,
    read: (registry: Registry, pointInTime: PointInTime) => Promise<T>,
  ): Promise<T> {
    const registry = this.registryOf(principal);
    const leader = query.has('at') ? registry : (this.#node.throughLeader?.(principal) ?? registry);
    try {
      return await read(leader, await pointInTimeIn(query, leader));
    } catch (error) {
      if (leader === registry || error instanceof HttpError) throw error;
      return read(registry, await pointInTimeIn(query, registry));
    }
  }

  close(): void {
    this.pulse.stop();
    this.#node.close?.();
  }
}
