import { derivedLease, type SessionId } from '../../../registry/schema/index.ts';
import { leaseNumber } from '../api/lease-numbers.ts';
import type { EtcdNode } from './etcd-node.ts';

/**
 * Maps sessions to etcd lease ids, since the registry stores only the owning session with each key.
 * It checks no permissions: a client that may read a key may know its lease.
 */
export class LeaseNames {
  readonly #node: Pick<EtcdNode, 'shownLease' | 'level'>;

  constructor(node: Pick<EtcdNode, 'shownLease' | 'level'>) {
    this.#node = node;
  }

  /**
   * Whether this node has a stored lease id for the session. False for a session that is not a
   * lease, and for a lease that this node has yet to apply.
   */
  isKnown(session: SessionId): boolean {
    return this.#node.shownLease(session) !== derivedLease(session, this.#node.level());
  }

  /** Returns the session's lease id as etcd clients see it; 0 for no session. */
  of(session: SessionId): bigint {
    return session === 0 ? 0n : leaseNumber(this.#node.shownLease(session));
  }
}
