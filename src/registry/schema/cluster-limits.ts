/** Declares the limits of a cluster. The comments of the members also go into the manual. */
import {
  defaultsOf,
  FIRST_LEVEL,
  KIB,
  mapSettings,
  MIB,
  POSITIVE_INTEGER,
  type NumberSetting,
} from '../../base/index.ts';
import { LONGEST_KEY_BYTES } from './reserved-keys.ts';

/**
 * Limits that `apply` enforces. They are part of the replicated state: the log sets them, and the
 * last ones it set are in force. `registry.limits` changes those of a running cluster.
 */
export interface RegistryLimits {
  /** The size of a key, and of the name of a lock. */
  readonly maxKeyBytes: number;
  /** The size of a value. A key and a value together have to fit in `maxCommandBytes`. */
  readonly maxValueBytes: number;
  /** The size of a label, a reason, a node name, and the metadata of a session or a lock. */
  readonly maxLabelBytes: number;
  /** The number of open sessions. Opening one more fails with `overloaded`. */
  readonly maxSessions: number;
  /**
   * The number of edges (connections to table entries) and unacknowledged notices of one session.
   * One more fails with `overloaded`.
   */
  readonly maxSessionEdges: number;
  /**
   * The number of entries and edges of one table. Dropping a table removes them all in one
   * revision, which at the default takes some tenths of a second on every node.
   */
  readonly maxTableRecords: number;
  /** The number of entries of one map. Dropping a map removes them all in one revision. */
  readonly maxMapEntries: number;
  /** The shortest TTL of a session. It is at most `maxSessionTtlMs`. */
  readonly minSessionTtlMs: number;
  /** The longest TTL of a session. */
  readonly maxSessionTtlMs: number;
  /** The longest TTL of a key. */
  readonly maxTtlMs: number;
  /** The longest `lockDelay`: how long a lock stays taken after its holder's session expired. */
  readonly maxLockDelayMs: number;
  /**
   * The time for which `verify` keeps hash trees locked, and history for them, after the last lock
   * or update.
   */
  readonly maxTreeLockMs: number;
  /**
   * The number of compares and operations of one transaction, in both branches and in nested
   * transactions. It also limits the keys that state machines change in one command.
   */
  readonly maxTxnOps: number;
  /** The depth to which transactions may be nested, the outermost included. */
  readonly maxTxnDepth: number;
  /** The number of keys that one transaction may delete by prefix or range. */
  readonly maxTxnDeletes: number;
  /**
   * The number of keys that one transaction may visit in compares of ranges, in range deletes, and
   * in ranges that are sorted, filtered, counted or read at an earlier revision. Deleted keys count
   * while history still holds them.
   */
  readonly maxTxnScanned: number;
  /**
   * The size of the keys and values that one transaction may read, or get back from its deletes. It
   * also limits what state machines write in one command.
   */
  readonly maxTxnReadBytes: number;
  /** The number of unacknowledged writes of one session. Their results are kept for retries. */
  readonly maxWindow: number;
  /**
   * The size of the results that are kept for one session. Above it, the writes of the session are
   * rejected until it acknowledges some.
   */
  readonly maxWindowBytes: number;
  /** The number of revisions that history keeps for watches and reads of the past. */
  readonly historyRevisions: number;
  /** The age of the revisions that history keeps, in cluster time. */
  readonly historyMs: number;
  /** The size of the keys and values in history. The tightest of its three limits applies. */
  readonly historyBytes: number;
  /**
   * The size of each state machine beside the registry, as JSON. A command that would make it
   * larger fails with `state-full`.
   */
  readonly maxMachineBytes: number;
  /** The size of the result of one command of a state machine. */
  readonly maxMachineResultBytes: number;
  /** The number of timers that one state machine has set. One more fails with `overloaded`. */
  readonly maxMachineTimers: number;
}

/** The memory that the smallest member has for the state. */
export interface MemoryLimit {
  /** In the heap of JavaScript. */
  readonly heapBytes: number;
  /** Together with the values that lie outside of the heap. */
  readonly totalBytes: number;
}

interface LimitDeclaration {
  /**
   * The level that introduced the limit. Below it the limit has its initial value and is not
   * written, since older releases cannot read it.
   */
  readonly level: number;
  /**
   * The value until the first `setLimits` in the log. It never changes: with another number, this
   * release would replay an old log to another state than the release that wrote it.
   */
  readonly initial: number;
  /** The value that nodes propose from level 2 on, if it is not the initial one. */
  readonly default?: number;
  /** The highest value that the formats can hold. */
  readonly max?: number;
}

export type ClusterLimit = LimitDeclaration & NumberSetting;

function limit(declared: LimitDeclaration): ClusterLimit {
  return { default: declared.initial, range: POSITIVE_INTEGER, ...declared };
}

/** Deeper transactions cannot be decoded, so that no input makes the decoder run out of stack. */
export const MAX_TXN_DEPTH = 32;

const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const DAY_MS = 24 * 60 * MINUTE_MS;

/** The order is a stored format: logs and snapshots name a limit by its index. Add at the end. */
export const CLUSTER_LIMIT_TABLE: Readonly<Record<keyof RegistryLimits, ClusterLimit>> = {
  maxKeyBytes: limit({ level: 1, initial: KIB, default: 4 * KIB, max: LONGEST_KEY_BYTES }),
  maxValueBytes: limit({ level: 1, initial: MIB, default: 1.5 * MIB }),
  maxLabelBytes: limit({ level: 1, initial: 4 * KIB }),
  maxSessions: limit({ level: 1, initial: 100_000 }),
  maxSessionEdges: limit({ level: 1, initial: 10_000 }),
  maxTableRecords: limit({ level: 1, initial: 100_000 }),
  maxMapEntries: limit({ level: 1, initial: 100_000 }),
  minSessionTtlMs: limit({ level: 1, initial: SECOND_MS }),
  maxSessionTtlMs: limit({ level: 1, initial: DAY_MS }),
  maxTtlMs: limit({ level: 1, initial: 10 * 366 * DAY_MS }),
  maxTxnOps: limit({ level: 1, initial: 256, default: 1024 }),
  maxTxnDepth: limit({ level: 1, initial: 8, max: MAX_TXN_DEPTH }),
  maxTxnDeletes: limit({ level: 1, initial: 100_000 }),
  maxTxnScanned: limit({ level: 1, initial: 200_000 }),
  maxTxnReadBytes: limit({ level: 1, initial: 2 * MIB, default: 16 * MIB }),
  maxLockDelayMs: limit({ level: 1, initial: 5 * MINUTE_MS }),
  maxTreeLockMs: limit({ level: 1, initial: 5 * MINUTE_MS }),
  maxWindow: limit({ level: 1, initial: 8192 }),
  maxWindowBytes: limit({ level: 1, initial: 16 * MIB }),
  historyRevisions: limit({ level: 1, initial: 100_000 }),
  historyMs: limit({ level: 1, initial: 10 * MINUTE_MS }),
  historyBytes: limit({ level: 1, initial: 256 * MIB }),
  maxMachineBytes: limit({ level: 3, initial: 512 * MIB }),
  maxMachineResultBytes: limit({ level: 3, initial: MIB }),
  maxMachineTimers: limit({ level: 3, initial: 1_000_000 }),
};

/** The names in their stored order. */
export const LIMIT_NAMES = Object.keys(CLUSTER_LIMIT_TABLE) as readonly (keyof RegistryLimits)[];

/** The limits that every log begins under. */
export const INITIAL_LIMITS: RegistryLimits = mapSettings(
  CLUSTER_LIMIT_TABLE,
  ({ initial }) => initial,
);

/** The limits of a cluster whose nodes are started without limits of their own. */
export const defaultLimits: RegistryLimits = defaultsOf<RegistryLimits>(CLUSTER_LIMIT_TABLE);

/** Whether a limit that older releases do not know has its initial value, and can be left out. */
export function isUnused(name: keyof RegistryLimits, limits: RegistryLimits): boolean {
  const { level, initial } = CLUSTER_LIMIT_TABLE[name];
  return level > FIRST_LEVEL && limits[name] === initial;
}
