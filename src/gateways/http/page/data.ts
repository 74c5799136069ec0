/**
 * The responses of the `/ui/` routes, which feed the live page. They are not a stable API.
 *
 * All times are ms since 1970 by the clock of the responding node, in queries too. `at` selects the
 * state as of that time. `next` is the `after` of the following page; without it this page is the
 * last. A failed request has a status of 400 or more, and its body is one sentence of plain text
 * with the reason: 400 for a wrong parameter, 401 without a login, 403 for a missing permission,
 * 404 for an unknown route, 409 when the key has changed since `modRevision`, 410 when history no
 * longer has `at`, 413 when the key or value is too long, 503 when there is no leader or no quorum.
 * Its header `Holdfast-Outcome` is `unknown` if a write may still apply, or else `not-applied`.
 */
import type { ReplicaSummary } from '../../../base/index.ts';

/**
 * A key, value or name: text, or the bytes in hexadecimal when they are not valid UTF-8. In a
 * query, text goes into `key` or `prefix`, and hexadecimal into `keyHex` or `prefixHex`.
 */
export type Text = string | { readonly hex: string };

/** The program that a session belongs to, as it describes itself. */
export interface ClientView {
  readonly name: string;
  readonly host: string;
  readonly pid: number;
  readonly address?: string;
}

export interface NamedSession {
  readonly session: number;
  readonly client?: ClientView;
  readonly label?: string;
}

/** `GET /ui/cluster` */
export interface ClusterView {
  readonly now: number;
  /** The id of the responding node. */
  readonly node: string;
  readonly clusterName: string;
  readonly clusterId: string;
  /** The id of the leader, if the responding node knows one. */
  readonly leader?: string;
  readonly nodes: readonly NodeView[];
  /** The logged-in user; absent for guests. */
  readonly user?: UserView;
  /** The users' state machines that run alongside the registry; absent if there are none. */
  readonly machines?: readonly MachineView[];
  /** The queues and schedules that the user may read; absent if there are none. */
  readonly queues?: readonly QueueView[];
  /** The nodes run a custom state machine instead of the registry: no keys, locks or sessions. */
  readonly hasOwnMachine?: true;
  /** Present in a cluster of identical replicas. */
  readonly replicas?: ReplicasView;
  /**
   * Set if the responding replica holds no data. It then has no `nodes`, keys, locks or sessions.
   */
  readonly isSpare?: true;
  /** The responding node was removed from the cluster. */
  readonly removed?: true;
  /** Present while the session limit is nearly reached. */
  readonly sessionUse?: SessionUse;
  /**
   * The quotas and user limits that are at least 90% used; absent for users who may not see them.
   */
  readonly nearLimits?: readonly string[];
  /** Automatic backups. Their storage is `taken` if another cluster owns it. */
  readonly backups?: { readonly state: 'working' | 'failing' | 'taken'; readonly last: string };
}

export interface ReplicasView {
  /** The known replicas. A spare knows only the members and itself. */
  readonly all: readonly ReplicaView[];
  readonly wantedVoters: number;
  /** Why the responding replica is not ready; '' if it is. */
  readonly waitsFor: string;
  /** A warning that the discovered addresses include another cluster; '' if they do not. */
  readonly otherCluster: string;
  /** What a recent recovery may have lost; absent without one. */
  readonly recovery?: string;
}

export interface ReplicaView extends ReplicaSummary, Pick<NodeView, 'pageUrl'> {}

export interface UserView {
  readonly name: string;
  /** True if the login is kept in a cookie, which `POST /logout` ends. */
  readonly canLogOut: boolean;
  /**
   * The first few key prefixes or single keys that the user may read; absent if the user may read
   * all keys, or none.
   */
  readonly sees?: readonly Text[];
}

/** The JSON body of `POST /login`, whose response sets a cookie. */
export interface LoginBody {
  readonly user: string;
  readonly password: string;
}

export interface MachineView {
  readonly name: string;
  /** The active version; 0 while the cluster does not use the machine. */
  readonly version: number;
  /** The size of the machine's state on the responding node. */
  readonly bytes: number;
  readonly timers: number;
  /** The number of pending effects; absent if there are none. The same holds for `deadLetters`. */
  readonly effects?: number;
  readonly deadLetters?: number;
  /**
   * The log index at which the machine diverged on the responding node, which no longer serves it.
   */
  readonly divergedAt?: number;
  /** Why a newer version is not active yet. */
  readonly waitsFor?: string;
}

export interface SessionUse {
  readonly open: number;
  readonly limit: number;
  /** The client that has the most sessions. */
  readonly most?: { readonly name: string; readonly host: string; readonly sessions: number };
}

export type NodeRole =
  | 'leader'
  | 'follower'
  | 'candidate'
  | 'preCandidate'
  | 'learner'
  | 'joining'
  | 'stopped';

export interface NodeView {
  readonly id: string;
  readonly address: string;
  /** Whether the responding node got this node's status. If not, the numbers are the last known. */
  readonly reachable: boolean;
  /** Why the node is unreachable. */
  readonly problem?: string;
  readonly role: NodeRole;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly snapshotIndex: number;
  readonly revision: number;
  readonly store: string;
  readonly release: string;
  readonly level: number;
  /** What the node itself reports as wrong, such as a slow disk. */
  readonly unhealthy?: string;
  /** A warning that the node's certificate or its CA expires soon, or has expired. */
  readonly certificate?: string;
  readonly stateBytes?: number;
  readonly stateLimitBytes?: number;
  /** Where this node serves the same page, such as `https://10.0.0.2:7600/`, if known. */
  readonly pageUrl?: string;
}

/**
 * `GET /ui/pulse?after=`: the last ten minutes of the responding node, oldest first. With `after`,
 * only the points later than that time.
 */
export interface PulseView {
  readonly now: number;
  /** The time between two points. */
  readonly everyMs: number;
  readonly points: readonly PulsePoint[];
}

/** The measurements of one interval. Latencies are null when nothing was measured in it. */
export interface PulsePoint {
  readonly at: number;
  /**
   * The cluster's new revisions per second, or its log entries on a node without the registry.
   * `reads` is the number of reads that this node served per second.
   */
  readonly writes: number;
  readonly reads: number;
  readonly writeMs50: number | null;
  readonly writeMs99: number | null;
  readonly readMs50: number | null;
  readonly readMs99: number | null;
  readonly syncMs99: number | null;
  readonly connections: number;
  readonly watches: number;
  readonly sessions: number;
  readonly locksHeld: number;
  readonly locksWaiting: number;
  /** The longest delay of the event loop, rounded to a bound of its histogram. */
  readonly lagMs: number;
}

/** A revision and when it was made. */
export interface DatedRevision {
  readonly revision: number;
  readonly at: number;
}

/** `GET /ui/timeline`: the oldest and newest revisions of the retained history. */
export interface TimelineView {
  readonly now: number;
  readonly oldest: DatedRevision;
  readonly newest: DatedRevision;
}

/**
 * `GET /ui/locks?at=&search=&waited=&after=&limit=`: locks that are held or waited for, by name.
 * With `waited=1`, only locks with waiters. `search` matches lock names, and the listed queue
 * entries: session id, label, and the client's name, host and address. `name` selects one lock by
 * its exact name, and `session` the locks that this session holds or waits for.
 */
export interface LocksView {
  readonly revision: number;
  readonly locks: readonly LockView[];
  readonly next?: string;
}

export interface LockView {
  readonly name: Text;
  readonly mode: 'exclusive' | 'shared' | 'semaphore';
  /** A semaphore's total number of permits. `permits` is the number that are taken. */
  readonly limit?: number;
  readonly permits?: number;
  readonly holders: readonly QueueEntryView[];
  /** The first sessions that wait, in order. */
  readonly waiting: readonly QueueEntryView[];
  /** The total number of waiting sessions. */
  readonly waitingCount: number;
}

/** The JSON body of `PUT /ui/broken-lock`, which breaks the lock of the holder with this token. */
export interface LockBreak {
  readonly name: Text;
  readonly token: number;
  readonly reason: string;
}

/** A session that holds a lock or waits for it. */
export interface QueueEntryView extends NamedSession {
  /** The fencing token. */
  readonly token: number;
  /** When the session joined the lock's queue or, if `delayed` is true, when the session ended. */
  readonly since: number;
  /** When a holder got the lock; absent if the node does not know it. */
  readonly grantedAt?: number;
  /** The mode that this session requested, which may differ from that of the holders. */
  readonly mode?: 'exclusive' | 'shared' | 'semaphore';
  /** The number of semaphore permits that the session holds or requests. */
  readonly permits?: number;
  /**
   * The time until the session ends unless it is renewed or, if `delayed` is true, until the lock
   * is free. Absent for past times, and if the responding node does not know it.
   */
  readonly remainingMs?: number;
  /** The session's TTL. Together with `remainingMs` it gives the time of the last renewal. */
  readonly ttlMs?: number;
  /** The holder's session has ended, and the lock stays taken during its lock-delay. */
  readonly delayed: boolean;
}

/**
 * `GET /ui/sessions?at=&search=&after=&limit=`: sessions, sorted by id. `search` matches the id,
 * the label, and the client's name, host and address. `session` selects one session by its exact
 * id.
 */
export interface SessionsView {
  readonly revision: number;
  readonly sessions: readonly SessionView[];
  readonly next?: string;
}

export interface SessionView {
  readonly id: number;
  readonly label: string;
  readonly client?: ClientView;
  readonly openedAt: number;
  readonly ttlMs: number;
  /** The number of keys that the session owns, including its lock queue entries. */
  readonly keys: number;
}

/**
 * `GET /ui/keys?prefix=&search=&fold=&at=&after=&limit=`, in the order of keys. `search` finds its
 * text anywhere in the key. With `fold=/` all keys that have a `/` after the prefix are folded to
 * one entry for each folder, so that `jobs/1` and `jobs/2` are listed as the folder `jobs/`.
 * Repeated parameters `key` or `keyHex` select exactly these keys instead, as far as they exist.
 */
export interface KeysView {
  readonly revision: number;
  /**
   * The number of keys under the prefix, in all pages. Absent with `search` or `fold`, and if the
   * page was assembled from several ranges that the user may read.
   */
  readonly count?: number;
  readonly keys: readonly KeyView[];
  /**
   * The folders of this page; present only with the parameter `fold`. Folders and keys both count
   * towards `limit`.
   */
  readonly folders?: readonly FolderView[];
  /** The cursor of the next page. A search with few matches may set it even on a short page. */
  readonly next?: string;
}

export interface FolderView {
  /** The common prefix of the folder's keys, including the final `/`. */
  readonly prefix: Text;
  /** The number of keys in the folder that the user may read. */
  readonly count?: number;
}

export interface KeyView {
  readonly key: Text;
  /** The length of the value in bytes. */
  readonly bytes: number;
  /** The first characters of the value, or its first bytes in hexadecimal if it is not UTF-8. */
  readonly preview: string;
  readonly isText: boolean;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly changedAt: number;
  readonly expiresAt?: number;
  /** The session whose end deletes the key. */
  readonly session?: number;
  /**
   * The client that made the last write, if it is known and the user may see sessions. Only `GET
   * /ui/key` sets it.
   */
  readonly client?: ClientView;
  /** The node that received the last write. */
  readonly node: string;
}

/**
 * `GET /ui/key?key=&at=`: without `record` the key does not exist. `revision` instead of `at`
 * selects the state exactly, since one millisecond may have several revisions.
 */
export interface KeyResponse {
  readonly revision: number;
  readonly record?: KeyView & { readonly value: Text };
}

/**
 * The JSON body of `PUT /ui/key`, which keeps the key's TTL and session. With `modRevision`, the
 * write is rejected with 409 if the key has changed since; 0 means that the key must not exist. The
 * same holds for `DELETE /ui/key?key=&modRevision=`.
 */
export interface KeyWrite {
  readonly key: Text;
  /** The new value. The key keeps its TTL, unless an option says otherwise, as in `put`. */
  readonly value?: Text;
  /** In place of `value`: the number to add. `ttl` is then only for a new key. */
  readonly increment?: number;
  /** Without `value` and `increment`, the new TTL of an existing key. */
  readonly ttl?: string | number;
  readonly keepTtl?: boolean;
  /** With `value`: removes the key's TTL. */
  readonly persist?: boolean;
  readonly modRevision?: number;
}

/** The response to `PUT /ui/key` and `DELETE /ui/key`. */
export interface WriteResponse {
  readonly revision: number;
  /** The value after an increment. */
  readonly sum?: number;
}

/**
 * `GET /ui/changes?before=&after=&limit=`: the newest changes first, with revisions below `before`
 * and above `after`. `at` instead of `before` selects the changes up to that time. `limit` counts
 * revisions.
 */
export interface ChangesView {
  /** The registry's newest revision at the time of the response. */
  readonly revision: number;
  readonly changes: readonly ChangeView[];
  /**
   * The parameter `before` that fetches the next, older page; absent if no more changes lie above
   * `after`.
   */
  readonly next?: number;
}

export interface ChangeView {
  readonly revision: number;
  readonly at: number;
  /** The kind of change, with the same meanings as in `RegistryChange`. */
  readonly type: 'put' | 'delete' | 'locked' | 'unlocked' | 'waits' | 'left' | 'delayed';
  /** The key, or the name of the lock. */
  readonly key: Text;
  /**
   * The map, table or machine that `key` belongs to, such as `map flags`; absent for a plain key.
   */
  readonly home?: string;
  readonly preview?: string;
  readonly cause: 'request' | 'expired' | 'sessionEnded' | 'broken';
  /** Why an operator broke the lock. */
  readonly reason?: string;
  /** The session that sent the command, and its client. */
  readonly session?: number;
  readonly client?: ClientView;
  /** The session whose lock or place in the queue has changed, or that owns the key. */
  readonly owner?: NamedSession;
  readonly node?: string;
  /**
   * How many further changes of the same revision were left out. Set only on the last listed change
   * of that revision.
   */
  readonly omitted?: number;
}

/** The parts of `QueueDetails` that the page shows. */
interface QueueView extends Readonly<Record<'waiting' | 'running' | 'dead' | 'workers', number>> {
  readonly name: string;
  readonly lastSuccess?: number | undefined;
  readonly isWithheld: boolean;
  readonly overdue: number;
  readonly schedule?: { readonly cron: string; readonly next?: number | undefined } | undefined;
}
