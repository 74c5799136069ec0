/**
 * Limits that `apply` enforces. They are part of the replicated state: the log sets them, and the
 * last ones it set are in force. `registry.limits` changes those of a running cluster.
 */
export interface RegistryLimits {
  /** The longest key, and the longest name of a lock. */
  readonly maxKeyBytes: number;
  /** The longest value of a key. */
  readonly maxValueBytes: number;
  /** The longest label, reason, node name, and metadata of a session or a lock. */
  readonly maxLabelBytes: number;
  /** Sessions open at the same time. Opening one more is refused with `overloaded`. */
  readonly maxSessions: number;
  /** Edges and unacknowledged notices of one session. One more is refused with `overloaded`. */
  readonly maxSessionEdges: number;
  /**
   * Entries and edges of one table. Dropping a table removes them all in one revision, which at the
   * default takes some tenths of a second on every replica.
   */
  readonly maxTableRecords: number;
  /** Entries of one map. Dropping a map removes them all in one revision. */
  readonly maxMapEntries: number;
  readonly minSessionTtlMs: number;
  readonly maxSessionTtlMs: number;
  /** The longest TTL of a key. */
  readonly maxTtlMs: number;
  /** The longest lock-delay: how long a lock stays taken after its holder's session expired. */
  readonly maxLockDelayMs: number;
  /**
   * How long hash trees stay locked, and history is kept for them, after the last lock or update.
   */
  readonly maxTreeLockMs: number;
  /**
   * Compares and operations of one transaction, those of nested transactions and of both branches
   * included. Also the keys that state machines change in one command.
   */
  readonly maxTxnOps: number;
  /** How deep transactions may be nested, the outermost included. */
  readonly maxTxnDepth: number;
  /** Keys that the range deletes of one transaction may delete. */
  readonly maxTxnDeletes: number;
  /**
   * Keys that one transaction may visit in compares of ranges, in range deletes, and in ranges that
   * are sorted, filtered or counted. Deleted keys count while history still holds them.
   */
  readonly maxTxnScanned: number;
  /**
   * Bytes of keys and values that one transaction may read, or get back from its deletes. Also
   * those that state machines write in one command.
   */
  readonly maxTxnReadBytes: number;
  /**
   * Answers kept for each session, for retries. A client may have this many commands
   * unacknowledged.
   */
  readonly maxWindow: number;
  /**
   * Bytes of the answers kept for one session. A session above it is refused until it acknowledges
   * some.
   */
  readonly maxWindowBytes: number;
  /** History keeps at most this many revisions ... */
  readonly historyRevisions: number;
  /** ... none older than this, in cluster time ... */
  readonly historyMs: number;
  /** ... and at most this many bytes of keys and values. */
  readonly historyBytes: number;
  /**
   * The size of each state machine beside the registry. A command that makes a machine larger than
   * this is refused with `state-full`.
   */
  readonly maxMachineBytes: number;
  /** The longest result of a command of such a machine. */
  readonly maxMachineResultBytes: number;
  /** Timers that such a machine may have set. One more is refused with `overloaded`. */
  readonly maxMachineTimers: number;
}

/** The memory that the smallest member has for the state. */
export interface MemoryLimit {
  /** In the heap of JavaScript. */
  readonly heapBytes: number;
  /** Together with the values that lie outside of the heap. */
  readonly totalBytes: number;
}
