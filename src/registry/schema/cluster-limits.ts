/** Declares the limits of a cluster. The comments of the members also go into the manual. */
import {
  defaultsOf,
  FIRST_LEVEL,
  KIB,
  levelFor,
  mapSettings,
  MIB,
  POSITIVE_INTEGER,
  type Feature,
  type NumberSetting,
} from '../../base/index.ts';
import { MAX_KEY_BYTES } from './reserved-keys.ts';

/**
 * Limits that `apply` enforces. They are part of the replicated state: log entries set them, and
 * the latest values are active. `registry.limits` changes them in a running cluster.
 */
export interface RegistryLimits {
  /** The maximum size of a key or a lock name. */
  readonly maxKeyBytes: number;
  /** The maximum size of a value. A key and its value together must fit in `maxCommandBytes`. */
  readonly maxValueBytes: number;
  /** The maximum size of a label, a reason, a node name, or the metadata of a session or lock. */
  readonly maxLabelBytes: number;
  /** The maximum number of open sessions. Opening one more fails with `overloaded`. */
  readonly maxSessions: number;
  /**
   * The maximum number of edges (connections to table entries) and unacknowledged notices per
   * session. One more fails with `overloaded`.
   */
  readonly maxSessionEdges: number;
  /**
   * The maximum number of entries and edges per table. Dropping a table removes them all in one
   * revision, which at the default takes a few tenths of a second on every node.
   */
  readonly maxTableRecords: number;
  /** The maximum number of entries per map. Dropping a map removes them all in one revision. */
  readonly maxMapEntries: number;
  /** The shortest TTL of a session. It is at most `maxSessionTtlMs`. */
  readonly minSessionTtlMs: number;
  /** The longest TTL of a session. */
  readonly maxSessionTtlMs: number;
  /** The longest TTL of a key. */
  readonly maxTtlMs: number;
  /** The longest `lockDelay`: how long a lock stays held after its holder's session expires. */
  readonly maxLockDelayMs: number;
  /**
   * How long the hash trees that `verify` uses stay locked after the last lock or update. History
   * is retained for them during that time.
   */
  readonly maxTreeLockMs: number;
  /**
   * The maximum number of compares and operations per transaction, counting both branches and
   * nested transactions. It also limits the keys that state machines change in one command.
   */
  readonly maxTxnOps: number;
  /** The maximum nesting depth of transactions, counting the outermost one. */
  readonly maxTxnDepth: number;
  /** The maximum number of keys that one transaction may delete by prefix or range. */
  readonly maxTxnDeletes: number;
  /**
   * The maximum number of keys that one transaction may scan in range compares, in range deletes,
   * and in ranges that are sorted, filtered, counted or read at an earlier revision. Deleted keys
   * count while history still holds them.
   */
  readonly maxTxnScanned: number;
  /**
   * The maximum size of the keys and values that one transaction may read, or return from its
   * deletes. It also limits what state machines write in one command.
   */
  readonly maxTxnReadBytes: number;
  /**
   * The maximum number of unacknowledged writes per session. Their results are cached to
   * deduplicate retries.
   */
  readonly maxWindow: number;
  /**
   * The maximum size of the cached results per session. Above it, the session's writes are rejected
   * until it acknowledges some results.
   */
  readonly maxWindowBytes: number;
  /** The maximum number of revisions that history keeps for watches and reads of the past. */
  readonly historyRevisions: number;
  /** The maximum age of the revisions that history keeps, in cluster time. */
  readonly historyMs: number;
  /**
   * The maximum size of the keys and values in history. The tightest of the three history limits
   * applies.
   */
  readonly historyBytes: number;
  /**
   * The maximum size of each state machine that runs beside the registry, as JSON. A command that
   * would exceed it fails with `state-full`.
   */
  readonly maxMachineBytes: number;
  /** The maximum size of the result of one state machine command. */
  readonly maxMachineResultBytes: number;
  /** The maximum number of pending timers per state machine. One more fails with `overloaded`. */
  readonly maxMachineTimers: number;
}

/** The memory that the smallest member has for the state. */
export interface MemoryLimit {
  /** The limit for the JavaScript heap. */
  readonly heapBytes: number;
  /** The limit for the heap and the off-heap values together. */
  readonly totalBytes: number;
}

interface LimitDeclaration {
  /**
   * The feature that introduced the limit, if the first release lacked it. Without that feature the
   * limit has its initial value and is not written, since older releases cannot read it.
   */
  readonly feature?: Feature;
  /**
   * The value until the first `setLimits` in the log. Never change it: this release would then
   * replay an old log to a different state than the release that wrote it.
   */
  readonly initial: number;
  /** The value that nodes propose by default from level 2 on, if that differs from `initial`. */
  readonly default?: number;
  /** The highest value that the formats can hold. */
  readonly max?: number;
}

export type ClusterLimit = LimitDeclaration & NumberSetting & { readonly level: number };

function limit(declared: LimitDeclaration): ClusterLimit {
  const level = declared.feature === undefined ? FIRST_LEVEL : levelFor(declared.feature);
  return { level, default: declared.initial, range: POSITIVE_INTEGER, ...declared };
}

/**
 * The deepest nesting of transactions that the decoder accepts, so that no input overflows its
 * stack.
 */
export const MAX_TXN_DEPTH = 32;

const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const DAY_MS = 24 * 60 * MINUTE_MS;

/**
 * The declaration of each limit in `RegistryLimits`; the compiler checks that none is missing. The
 * order is a stored format: logs and snapshots name a limit by its index. Add at the end.
 */
export const CLUSTER_LIMIT_TABLE: Readonly<Record<keyof RegistryLimits, ClusterLimit>> = {
  maxKeyBytes: limit({ initial: KIB, default: 4 * KIB, max: MAX_KEY_BYTES }),
  maxValueBytes: limit({ initial: MIB, default: 1.5 * MIB }),
  maxLabelBytes: limit({ initial: 4 * KIB }),
  maxSessions: limit({ initial: 100_000 }),
  maxSessionEdges: limit({ initial: 10_000 }),
  maxTableRecords: limit({ initial: 100_000 }),
  maxMapEntries: limit({ initial: 100_000 }),
  minSessionTtlMs: limit({ initial: SECOND_MS }),
  maxSessionTtlMs: limit({ initial: DAY_MS }),
  maxTtlMs: limit({ initial: 10 * 366 * DAY_MS }),
  maxTxnOps: limit({ initial: 256, default: 1024 }),
  maxTxnDepth: limit({ initial: 8, max: MAX_TXN_DEPTH }),
  maxTxnDeletes: limit({ initial: 100_000 }),
  maxTxnScanned: limit({ initial: 200_000 }),
  maxTxnReadBytes: limit({ initial: 2 * MIB, default: 16 * MIB }),
  maxLockDelayMs: limit({ initial: 5 * MINUTE_MS }),
  maxTreeLockMs: limit({ initial: 5 * MINUTE_MS }),
  maxWindow: limit({ initial: 8192 }),
  maxWindowBytes: limit({ initial: 16 * MIB }),
  historyRevisions: limit({ initial: 100_000 }),
  historyMs: limit({ initial: 10 * MINUTE_MS }),
  historyBytes: limit({ initial: 256 * MIB }),
  maxMachineBytes: limit({ feature: 'hostedMachines', initial: 512 * MIB }),
  maxMachineResultBytes: limit({ feature: 'hostedMachines', initial: MIB }),
  maxMachineTimers: limit({ feature: 'hostedMachines', initial: 1_000_000 }),
};

/** The names of the limits, in the order in which logs and snapshots store them. */
export const LIMIT_NAMES = Object.keys(CLUSTER_LIMIT_TABLE) as readonly (keyof RegistryLimits)[];

/** The limits that apply at the start of every log. */
export const INITIAL_LIMITS: RegistryLimits = mapSettings(
  CLUSTER_LIMIT_TABLE,
  ({ initial }) => initial,
);

/** The limits of a cluster whose nodes are started without limits of their own. */
export const defaultLimits: RegistryLimits = defaultsOf<RegistryLimits>(CLUSTER_LIMIT_TABLE);

/** Whether a limit that older releases do not know has its initial value, and can be left out. */
export function isUnused(name: keyof RegistryLimits, limits: RegistryLimits): boolean {
  const { feature, initial } = CLUSTER_LIMIT_TABLE[name];
  return feature !== undefined && limits[name] === initial;
}
