import { supports } from '../../../base/index.ts';
import { machineClock } from '../../../system/index.ts';
import type { Availability } from '../grpc/index.ts';
import { type EtcdNode } from './etcd-node.ts';

/**
 * How long a node without a leader, or without the feature `etcdApi`, keeps new clients waiting.
 * It counts from the node's start or the end of its catching up, and is shorter than the 5 s
 * timeout of `etcdctl`.
 */
const MAX_WAIT_MS = 4_000;

/** Decides whether gRPC clients should send their calls to this node. */
export class Readiness {
  readonly #node: EtcdNode;
  #lateAtMs = machineClock.now() + MAX_WAIT_MS;
  #last: Availability = 'pending';

  constructor(node: EtcdNode) {
    this.#node = node;
  }

  get isClosed(): boolean {
    return this.#last === 'closed' ? this.check() === 'closed' : this.#node.isQuarantined;
  }

  check(): Availability {
    this.#last = this.#next();
    return this.#last;
  }

  /**
   * Computes the availability. A node without a leader is `pending` only for `MAX_WAIT_MS` after
   * starting or catching up. Then it is `open`, so that it serves its status and serializable
   * reads.
   */
  #next(): Availability {
    const node = this.#node;
    const condition = node.condition();
    const now = machineClock.now();
    if (condition === 'outside' || node.isQuarantined) return 'closed';
    if (condition === 'behind') {
      this.#lateAtMs = now + MAX_WAIT_MS;
      return 'pending';
    }
    const isReady = condition === 'current' && supports(node.level(), 'etcdApi');
    return isReady || now >= this.#lateAtMs ? 'open' : 'pending';
  }
}
