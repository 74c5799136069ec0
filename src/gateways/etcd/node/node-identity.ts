/** Ids as numbers, and the header that most answers carry. */
import { createHash } from 'node:crypto';
import { machineClock } from '../../../system/index.ts';
import { positiveId } from '../api/lease-numbers.ts';
import type { Draft } from '../api/messages.ts';
import type { EtcdNode } from './etcd-node.ts';

/** How old the term in a header may be. */
const TERM_AGE_MS = 100;

/**
 * A number for a text that names a cluster or a node: the same everywhere, positive, and of 16
 * hexadecimal digits, to which `etcdctl` would fill it up with spaces.
 */
export function idOf(name: string): bigint {
  return positiveId(createHash('sha256').update(name).digest());
}

/** Makes the headers of one node's answers. */
export class Headers {
  readonly #node: EtcdNode;
  #ids: { readonly cluster_id: bigint; readonly member_id: bigint } | undefined = undefined;
  #term = 0;
  #readAtMs = -Infinity;
  /** Most answers in a row have the same. */
  #last: Draft<'ResponseHeader'> = {};

  constructor(node: EtcdNode) {
    this.#node = node;
  }

  /** @param revision by default the latest that the node has applied */
  at(revision: number = this.#node.revision()): Draft<'ResponseHeader'> {
    const now = machineClock.now();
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
