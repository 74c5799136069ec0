/**
 * The records of access control. Roles grant permissions, users have roles, and a login is one
 * credential of a user. Every client has the guest's roles, whether logged in or not.
 */
import type { ByteString, Revision, SessionId } from './basics.ts';

/** The namespaces that grants apply to. Locks share the namespace of keys. */
export type NameKind = 'keys' | 'maps' | 'tables' | 'machines' | 'queues';
/** `write` includes `lock`, because a lock stops the writers of its key. */
export type Verb = 'read' | 'write' | 'lock';
/**
 * Cluster-wide permissions: see sessions and clients; operate the cluster; take backups; change
 * permissions and members.
 */
export type ClusterPermission = 'sessions' | 'operate' | 'backup' | 'admin';

/** Names from `start` (included) to `end` (excluded); to the last one if `end` is undefined. */
interface NameRange {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
}

/** Allows some uses of the names in a range. */
export interface Grant extends NameRange {
  /** A grant on queues is stored as one on machines: see `storedQueues`. */
  readonly kind: Exclude<NameKind, 'queues'>;
  readonly verbs: readonly Verb[];
}

export interface Role {
  readonly id: number;
  readonly name: ByteString;
  readonly powers: readonly ClusterPermission[];
  /** Whether nodes with an audit file log the reads of this role's users. */
  readonly auditsReads: boolean;
  readonly grants: readonly Grant[];
}

export interface User {
  readonly id: number;
  readonly name: ByteString;
  /** The ids of the user's roles. */
  readonly roles: readonly number[];
  /** The most sessions that the user may have open; 0 if only the cluster's limit applies. */
  readonly maxSessions: number;
  /** The user's write rate limit; 0 for no limit. */
  readonly writesPerSecond: number;
}

/** Limits the number and total size of the keys under a prefix. 0 means no limit. */
export interface Quota {
  readonly prefix: ByteString;
  readonly maxKeys: number;
  /** The bytes of keys and values together. */
  readonly maxBytes: number;
}

export interface Taken {
  readonly keys: number;
  /** The bytes of keys and values together. */
  readonly bytes: number;
}

/**
 * The hashes with which a node verifies a client's proof of a password or token, without knowing
 * it.
 */
export interface Verifier {
  readonly stored: Uint8Array;
  readonly server: Uint8Array;
}

export type LoginMethod =
  /** `log2N`, `blockSize` and `parallelism` are the cost of the password's hash. */
  | (Verifier & {
      readonly type: 'password';
      readonly salt: Uint8Array;
      readonly log2N: number;
      readonly blockSize: number;
      readonly parallelism: number;
    })
  | (Verifier & { readonly type: 'token' })
  /** A name in the client's certificate. */
  | { readonly type: 'certificate'; readonly name: ByteString };

export interface Login {
  readonly id: number;
  /** The user's id. */
  readonly user: number;
  /** The cluster time in ms at which the login expires; 0 for never. */
  readonly endsAt: number;
  readonly method: LoginMethod;
  /** The expiry date in ms since 1970. Like `parent`, it is set by `apply` from level 4 on. */
  readonly endDate?: number;
  /** The id of the token that created this one, and whose end also ends it. */
  readonly parent?: number;
}

/** All stored access control records. `roles` does not include the built-in role. */
export interface RightsRecords {
  /** The revision of the last change; 0 before the first. */
  readonly at: Revision;
  /** The highest id that was ever given to a role, a user or a login. */
  readonly lastId: number;
  /** The secret from which fake password salts are derived for user names that do not exist. */
  readonly secret: Uint8Array;
  /** The ids of the roles that every client has. */
  readonly guest: readonly number[];
  /** The records by their ids, in the order in which they were made. */
  readonly roles: ReadonlyMap<number, Role>;
  readonly users: ReadonlyMap<number, User>;
  readonly logins: ReadonlyMap<number, Login>;
  /** The quotas by prefix, in order of creation. */
  readonly quotas: ReadonlyMap<ByteString, Quota>;
}

/** One permission that a request requires. */
export type RequiredPermission =
  | ({ readonly type: 'names'; readonly kind: NameKind; readonly verb: Verb } & NameRange)
  | { readonly type: 'power'; readonly power: ClusterPermission }
  /** The session must belong to the login's user, unless that user has `operate`. */
  | { readonly type: 'session'; readonly session: SessionId }
  /** The login must belong to this user, unless the login's user has `admin`. */
  | { readonly type: 'user'; readonly user: number };

/**
 * A change of permissions, which replaces or removes one record. `at` makes it conditional: unless
 * `at` is 0, it must be the revision of the last change. To create a record, pass the id 0; the
 * record then gets an id that was never used.
 */
export type RightsCommand = { readonly at: Revision } & (
  | { readonly type: 'putRole'; readonly role: Role }
  /** Also revokes the role from all users and from the guest. */
  | { readonly type: 'dropRole'; readonly id: number }
  /** `methods` are credentials that become the user's logins, without expiry. They need level 4. */
  | { readonly type: 'putUser'; readonly user: User; readonly methods?: readonly LoginMethod[] }
  /** Also ends the user's logins. */
  | { readonly type: 'dropUser'; readonly id: number }
  /** Always creates a new login. If the id names an existing login, that one ends. */
  | { readonly type: 'putLogin'; readonly login: Login }
  | { readonly type: 'dropLogin'; readonly id: number }
  /**
   * Sets the roles that every client has. Fake password salts for user names that do not exist are
   * derived from `secret`; only the first secret is stored.
   */
  | { readonly type: 'setGuest'; readonly roles: readonly number[]; readonly secret: Uint8Array }
  /** Removes the quota if both of its limits are 0. */
  | { readonly type: 'putQuota'; readonly quota: Quota }
);

export interface RightsResult {
  readonly type: 'rights';
  readonly revision: Revision;
  /** The id of the record that was put or dropped; 0 for guests and quotas. */
  readonly id: number;
}

/** Requests all permissions, or only the caller's. */
export interface RightsQuery {
  readonly type: 'rights';
  readonly all: boolean;
}

export interface RightsResponse {
  readonly type: 'rights';
  readonly revision: Revision;
  /** Cluster time in ms at which the query was served. */
  readonly time: number;
  /** The caller's login: 0 for guests, 1 for nodes. */
  readonly login: number;
  /** The id of the login's user. */
  readonly user: number;
  /** The access control records, without the secret and without the logins' verifiers. */
  readonly rights: RightsRecords;
  /** The current usage of each quota, in the order of `rights.quotas`. */
  readonly taken: readonly Taken[];
  /** The number of open sessions of each user, in the order of `rights.users`. */
  readonly sessions: readonly number[];
}
