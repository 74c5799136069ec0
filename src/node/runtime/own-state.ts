import type { Consistency } from '../../base/index.ts';

/** Decides when code in a node's thread may read the state machine without a read barrier. */
export interface OwnState {
  /** Whether this node is a good choice for such reads, if the caller could also ask the leader. */
  suits(consistency: Consistency): boolean;
  /** Whether a barrier would let the read through on the present state, given `ownsStore`. */
  isReadable(consistency: Consistency, now: number): boolean;
  /** False for a sole voter whose store another process has taken. It may cost a system call. */
  ownsStore(): boolean;
  /** Adds a read without a barrier to the metrics. */
  countRead(): void;
}
