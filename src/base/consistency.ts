/** How fresh the state that serves a read must be. */
export type Consistency =
  /** A majority has confirmed the leader after the call began. */
  | 'linearizable'
  /** Served by the leader while its lease holds, otherwise confirmed like `linearizable`. */
  | 'lease'
  /** The current state of this node, which may be stale. */
  | 'local';
