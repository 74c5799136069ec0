/** Numeric cluster and member ids, and the header that most responses carry. */
import { createHash } from 'node:crypto';
import { positiveId } from '../api/lease-numbers.ts';
import type { Draft } from '../api/messages.ts';
import type { EtcdEnvironment } from './environment.ts';
import type { EtcdNode } from './etcd-node.ts';

/** How long the Raft term for response headers is cached. */
const TERM_AGE_MS = 100;

/**
 * Derives a numeric id from the name of a cluster or a node. It is deterministic and positive, and
 * has 16 hexadecimal digits, since `etcdctl` would pad a shorter one with spaces.
 */
export function idOf(name: string): bigint {
  return positiveId(createHash('sha256').update(name).digest());
}

/** Builds the headers of one node's responses. */
export class Headers {
  readonly #node: EtcdNode;
  readonly #environment: EtcdEnvironment;
  #ids: { readonly cluster_id: bigint; readonly member_id: bigint } | undefined = undefined;
  #term = 0;
  #readAtMs = -Infinity;
  /** The last header, cached since consecutive responses mostly have the same one. */
  #last: Draft<'ResponseHeader'> = {};

  constructor(node: EtcdNode, environment: EtcdEnvironment) {
    this.#node = node;
    this.#environment = environment;
  }

  /**
   * Returns a response header.
   * @param revision by default the latest that the node has applied
   */
  at(revision: number = this.#node.revision()): Draft<'ResponseHeader'> {
    const now = this.#environment.now();
    if (this.#ids === undefined || now - this.#readAtMs > TERM_AGE_MS) {
      const { clusterId, id, term } = this.#node.status();
      this.#ids ??= { cluster_id: idOf(clusterId), member_id: idOf(id) };
      this.#term = term;
      this.#readAtMs = now;
      this.#last = {};
    }
    if (this.#last.revision !== revision) {
      const { cluster_id, member_id } = this.#ids;
      this.#last = { cluster_id, member_id, revision, raft_term: this.#term };
    }
    return this.#last;
  }
}
