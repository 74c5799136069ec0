/**
 * The levels (versions) of a cluster. A level determines which formats and rules the cluster's log
 * may use, so that members of two releases can work together. New formats are written only from
 * their level on, and the level rises only once every member supports it.
 */

/** This release; the same as `version` in package.json. */
export const RELEASE = '0.9.0';

/** The first release that supports each level, from level 1 on. */
const RELEASES = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.9.0'];

/**
 * Every format and rule that came after the first release, with the level that brings it. Add one
 * for every change of the log's or the snapshots' format, and of what `apply` does; see
 * docs/releasing.md. Code asks for a feature by `supports`, and never for a level by its number.
 */
const FEATURES = {
  /** Memberships, snapshots and notices name the level, and a reserved key records it. */
  storedLevel: 2,
  /** Lock queues have reserved keys: every key that does not begin with a zero byte is free. */
  reservedQueueKeys: 2,
  /** Compaction keeps the newest revision, so it can always be watched. */
  watchableNewestRevision: 2,
  /** The command `changeLimits` changes limits while the cluster runs. */
  changeLimits: 2,
  /** The default limits for keys, values and transactions are larger. */
  largerDefaultLimits: 2,
  /** A command waits for the expiry of a few keys only, and of those that it names. */
  boundedExpiry: 2,
  /** A transaction is rejected if a bound of one of its ranges is too long for a key. */
  txnBoundsCheck: 2,
  /** The membership has the active version of a user's state machine. */
  machineVersions: 2,

  /** The commands that a client sends together are one log entry. */
  batches: 3,
  /** Users' state machines run beside the registry, within limits of their own. */
  hostedMachines: 3,
  /** Leaders write notes into no-op entries. Release 0.2 takes one for a comparison of states. */
  leaderNotes: 3,
  /** The dates of changes are in the state, so they stay the same after restarts and restores. */
  storedDates: 3,
  /** The membership has one election timeout for all nodes. */
  sharedElectionTimeout: 3,
  /** Sessions have lease ids, and may last for years without a renewal. */
  leases: 3,
  /** Nodes serve etcd's API, which needs the operation `leasePut`. */
  etcdApi: 3,
  /** The log has users, roles, logins and quotas, and commands name their login. */
  authorization: 3,

  /** `apply` checks the number of a command's items before anything else. */
  itemLimitFirst: 4,
  /** The log sets how much memory the state may take, and the limit holds after each command. */
  replicatedMemoryLimit: 4,
  /** All users, roles and logins together have a size limit. */
  permissionsSizeLimit: 4,
  /** An increment reads at most 1 KiB. */
  incrementReadLimit: 4,
  /** A transaction's ranges of earlier revisions count against `maxTxnScanned`. */
  pastRangeScanLimit: 4,
  /** A transaction reads the last keys of a range without visiting the others. */
  reverseRangeScan: 4,
  /** The results of transactions that come through etcd's API omit what it does not return. */
  shortTxnResults: 4,
  /** Errors of the registry have structured fields. */
  errorFields: 4,
  /** State machines have dates, timers for a date, and schedules. */
  schedules: 4,
  /** Timers and effects are never lost: they are retried, or become dead letters. */
  deadLetters: 4,
  /** The log has digests of what state machines did, and nodes compare theirs with them. */
  machineDigests: 4,
  /** A new version of a state machine may migrate its state. */
  migrations: 4,
  /** A command's events keep their order across topics. */
  eventOrder: 4,
  /** The JSON that state machines read has limits for its depth and its number of items. */
  jsonLimits: 4,
  /** Sessions that a client opened before it had a login pass to its user. */
  sessionClaims: 4,
  /** Tokens keep the date of their expiry, and end with the token that created them. */
  loginTerms: 4,
  /** One command adds a user with its logins, as etcd's UserAdd does. */
  userWithLogins: 4,
  /** A user's name may have a colon, like `system:master` in Kubernetes. */
  colonsInUserNames: 4,
  /** Derived lease ids are apart from those that clients choose, and stay in keys' history. */
  leaseIdSpace: 4,
  /** etcd's clients can take compaction over, and their quiet watches outlast the cluster's. */
  compactionTakeover: 4,

  /** A write may name the token with which its session must hold the lock of the key. */
  fences: 5,
  /** A grant reports the lock-delay of its queue entry, and no `unlock` ends a running delay. */
  entryDelays: 5,
  /** Permission to read a lock's key is enough for `compare.held`. */
  readersCompare: 5,
  /** `persist` counts against the memory limit: its copy of the value, and its cached result. */
  persistGrowth: 5,
  /** A command may name the write that it follows, and is rejected if it arrives out of order. */
  orderedWrites: 5,
  /** A migration runs once on each node, without a dry run. A generator runs in steps. */
  migrationSteps: 5,
  /** The effects of timers and schedules have ids that a restore does not change. */
  timerEffectIds: 5,
  /** A diverged node asks the leader for its state, and snapshots keep uncompared digests. */
  freshSnapshots: 5,
  /** Digests cover net changes, and name the leader's Node.js. Hash trees skip error texts. */
  netDigests: 5,
  /** `apply` checks the fields of a cron rule. The old rule stays if a new one has no date. */
  checkedSchedules: 5,
  /** The built-in machine of jobs: queues, schedules and their workers. */
  jobs: 5,
  /** Schedules have the option `overlap`. */
  scheduleOverlap: 5,
  /** The log counts each call of an effect's handler before it begins. */
  countedCalls: 5,

  /** A request of jobs is rejected if it has a field that the cluster's level lacks. */
  strictJobRequests: 6,
  /** `acceptMachine` can skip to a revision that follows from the date. */
  datedAccept: 6,
  /** Permission to take a lock is enough to remove an entry that a recovery has kept. */
  keptEntries: 6,
  /** A process runs one job at a time that has lost a process, and no queue is suspect. */
  isolatedRepeats: 6,
  /** Jobs can be read, replaced and repeated by their keys, and a worker can leave one queue. */
  jobHandles: 6,
  /** Queues keep finished jobs and the stacks of dead letters, and both expire. */
  jobRetention: 6,
  /** The first command of a session can open it. */
  openingCommands: 6,
  /** The close of a session can depend on a lock, and so prove that it has lasted. */
  conditionalClose: 6,
  /** Locks have a reserve in a full state. */
  lockReserve: 6,

  /** `keys.put` of a state machine leaves out undefined properties, as a client's put does. */
  ordinaryValues: 7,
  /** The operation `expire` gives a key another TTL. */
  expire: 7,
  /** A put can keep the expiry time of its key. */
  keepTtl: 7,
  /** An increment can give a TTL to the key that it creates. */
  incrementTtl: 7,
  /** A transaction's count at the latest revision leaves out the transaction's own changes. */
  countAtRevision: 7,
  /** Transactions that only set TTLs have a reserve in a full state. */
  ttlReserve: 7,
  /** The callers of a lock may have different limits, or none. */
  mixedLimits: 7,
  /** A process runs several jobs at once that have lost one process each. */
  jointRepeats: 7,
  /** A dead letter cannot be retried once its key has a newer state. */
  supersededJobs: 7,
  /** Only the first run of a key's rule has the trace context of its addition. */
  untracedDates: 7,
  /** A run whose process is killed after it has announced its stop counts as no attempt. */
  killedDrains: 7,

  /** The membership shows whether replicas may have saved a final backup. */
  loggedSeal: 8,
  /** The initial members of a cluster without a seed can begin its log at the date. */
  datedBootstrap: 8,
  /** Every member notes whether its machine saves `appliedIndex`, so a start can trust that. */
  trustedIndex: 8,
  /** A transaction can compare and sort values as the numbers that `increment` reads. */
  numericValues: 8,
  /** A finished job has an error if its result could not be kept. */
  resultErrors: 8,
  /** `apply` rejects a schedule with an unknown time zone, or with a rule that has no date. */
  runnableSchedules: 8,
  /** In `apply`, arithmetic with a record throws, and in a template a record is its text. */
  strictRecords: 8,
} as const;

export type Feature = keyof typeof FEATURES;

export interface Level {
  readonly level: number;
  /** The first release that supports this level. */
  readonly release: string;
  /** The features that a cluster has from this level on. */
  readonly brings: readonly Feature[];
}

/** The level of a cluster whose log does not name one. */
export const FIRST_LEVEL = 1;

/** All levels in order. */
export const LEVELS: readonly Level[] = RELEASES.map((release, position) => {
  const level = FIRST_LEVEL + position;
  const brings = (Object.keys(FEATURES) as Feature[]).filter((one) => FEATURES[one] === level);
  return { level, release, brings };
});

/** The highest level that this release supports. */
export const NEWEST_LEVEL: number = LEVELS.at(-1)!.level;

/** Whether a cluster of this level has the feature. */
export function supports(level: number, feature: Feature): boolean {
  return level >= FEATURES[feature];
}

/** Returns the level that brings a feature, for formats and messages that name it. */
export function levelFor(feature: Feature): number {
  return FEATURES[feature];
}

/** Returns the first release that supports a level; undefined for an unknown level. */
export function releaseOf(level: number): string | undefined {
  return RELEASES[level - FIRST_LEVEL];
}

/** Returns the message for a command that is beyond the cluster's level. */
export function needsLevel(needed: number, level: number): string {
  const rule = `this needs cluster level ${needed}, but it is at ${level}`;
  const remedy = '`holdfast level` shows what it waits for, usually an upgrade of a member';
  return `${rule}; ${remedy} to ${releaseOf(needed) ?? 'a later release'}`;
}
