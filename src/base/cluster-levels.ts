/**
 * The levels (versions) of a cluster. A level determines which formats and rules the cluster's log
 * may use, so that members of two releases can work together. New formats are written only from
 * their level on, and the level rises only once every member supports it.
 */

/** This release; the same as `version` in package.json. */
export const RELEASE = '0.5.0';

export interface Level {
  readonly level: number;
  /** The first release that supports this level. */
  readonly release: string;
  /** What a cluster can do, or does differently, from this level on. */
  readonly brings: readonly string[];
}

/**
 * All levels in order. Add one for every change of the log's or the snapshots' format, and of what
 * `apply` does; see docs/releasing.md.
 */
export const LEVELS: readonly Level[] = [
  { level: 1, release: '0.1.0', brings: ['the formats of the first release'] },
  {
    level: 2,
    release: '0.2.0',
    brings: [
      'lock queues under reserved keys: every key that does not begin with a zero byte is free',
      'the newest revision can always be watched, and a new registry begins at revision 1',
      'limits that are changed while the cluster runs',
      'larger default limits for keys, values and transactions',
    ],
  },
  {
    level: 3,
    release: '0.3.0',
    brings: [
      'faster writes: what a client sends together is one entry of the log',
      'state machines of your own beside the registry',
      'dates of changes that stay the same after restarts and restores',
      'sessions that last for years without a renewal',
      'one election timeout for all nodes, which can be changed while lease reads go on',
    ],
  },
  {
    level: 4,
    release: '0.4.0',
    brings: [
      'the size of a command is checked before anything else',
      'the memory limit holds after each command',
      'timers are never lost: they are postponed, or become dead letters, as effects do',
      'dates, schedules and migrations for state machines, and digests of what they did',
      'limits for the JSON that state machines read, and for all permissions together',
      'ranges of earlier revisions count against maxTxnScanned, and increments read 1 KiB at most',
      'a transaction reads the last keys of a range without visiting the others',
      'errors of the registry have fields',
      'sessions that a client opened before it had a login pass to its user',
      'names of users may have a colon',
      'tokens keep the date of their end, and end with the token that created them',
      "users who are added through etcd's API log in by the common name of a certificate only",
      'the ids of leases are apart from those of sessions, and stay with their keys in history',
      "etcd's clients can take compaction over, and their quiet watches outlast the cluster's",
      "etcd's UserAdd is one write",
    ],
  },
  { level: 5, release: '0.5.0', brings: [] },
];

/** The level of a cluster whose log does not name one. */
export const FIRST_LEVEL = 1;
/** The highest level that this release supports. */
export const NEWEST_LEVEL: number = LEVELS.at(-1)!.level;

/** Returns the first release that supports a level; undefined for an unknown level. */
export function releaseOf(level: number): string | undefined {
  return LEVELS.find((known) => known.level === level)?.release;
}
