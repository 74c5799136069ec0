/**
 * The records of who may do what: roles give rights, users have roles, and a login is one way in
 * for a user. Everybody has the roles of guests, whether logged in or not.
 */
import type { ByteString, Revision, SessionId } from './basics.ts';

/** What names stand for. Locks share the names of keys. */
export type NameKind = 'keys' | 'maps' | 'tables' | 'machines';
/** `write` includes `lock`, because a lock stops the writers of its key. */
export type Verb = 'read' | 'write' | 'lock';
/** See sessions and clients; operate the cluster; take backups; change rights and members. */
export type Power = 'sessions' | 'operate' | 'backup' | 'admin';

/** Names from `start` (included) to `end` (excluded); to the last one if `end` is undefined. */
interface NameRange {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
}

/** Allows some uses of the names in a range. */
export interface Grant extends NameRange {
  readonly kind: NameKind;
  readonly verbs: readonly Verb[];
}

export interface Role {
  readonly id: number;
  readonly name: ByteString;
  readonly powers: readonly Power[];
  /** Whether nodes that keep an audit file write down what its users read. */
  readonly auditsReads: boolean;
  readonly grants: readonly Grant[];
}

export interface User {
  readonly id: number;
  readonly name: ByteString;
  /** The ids of roles. */
  readonly roles: readonly number[];
  /** 0: no limit of the user's own. */
  readonly maxSessions: number;
  /** 0: no limit. */
  readonly writesPerSecond: number;
}

/** What the keys that begin with a prefix may take together. 0: as much as there is room for. */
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

/** What a node needs to check a proof without knowing the secret. */
export interface Verifier {
  readonly stored: Uint8Array;
  readonly server: Uint8Array;
}

export type LoginWay =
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
  /** Cluster time in ms; 0: it has no end. */
  readonly endsAt: number;
  readonly way: LoginWay;
  /** The end in ms since 1970. Like `parent`, it is set by `apply` from level 4 on. */
  readonly endDate?: number;
  /** The id of the token that created this one, and whose end also ends it. */
  readonly parent?: number;
}

/** All that is stored. The built-in role is not in the list of roles. */
export interface RightsRecords {
  /** The revision of the last change; 0 before the first. */
  readonly at: Revision;
  /** The highest id that was ever given to a role, a user or a login. */
  readonly lastId: number;
  /** Makes the salts of unknown users. */
  readonly secret: Uint8Array;
  /** The ids of the roles that everybody has. */
  readonly guest: readonly number[];
  /** The records by their ids, in the order in which they were made. */
  readonly roles: ReadonlyMap<number, Role>;
  readonly users: ReadonlyMap<number, User>;
  readonly logins: ReadonlyMap<number, Login>;
  /** By their prefixes, in the order in which they were made. */
  readonly quotas: ReadonlyMap<ByteString, Quota>;
}

/** One thing that a request needs. */
export type RequiredPermission =
  | ({ readonly type: 'names'; readonly kind: NameKind; readonly verb: Verb } & NameRange)
  | { readonly type: 'power'; readonly power: Power }
  /** The session must belong to the login's user. `operate` stands in for that. */
  | { readonly type: 'session'; readonly session: SessionId }
  /** The login must be one of this user. `admin` stands in for that. */
  | { readonly type: 'user'; readonly user: number };

/**
 * Changes of rights. Each replaces or removes one record, and is refused if `at` is neither 0 nor
 * the revision of the last change. A new record has the id 0, and gets one that was never used.
 */
export type RightsCommand = { readonly at: Revision } & (
  | { readonly type: 'putRole'; readonly role: Role }
  /** Also takes the role from all who have it. */
  | { readonly type: 'dropRole'; readonly id: number }
  /** `ways` become logins of the user, without an end. They need level 4. */
  | { readonly type: 'putUser'; readonly user: User; readonly ways?: readonly LoginWay[] }
  /** Also ends the user's logins. */
  | { readonly type: 'dropUser'; readonly id: number }
  /** Always makes a new login. One that it replaces, by its id, ends. */
  | { readonly type: 'putLogin'; readonly login: Login }
  | { readonly type: 'dropLogin'; readonly id: number }
  /** `secret` makes the salts of unknown users. The first one stays. */
  | { readonly type: 'setGuest'; readonly roles: readonly number[]; readonly secret: Uint8Array }
  /** Takes the quota away if it limits nothing. */
  | { readonly type: 'putQuota'; readonly quota: Quota }
);

export interface RightsResult {
  readonly type: 'rights';
  readonly revision: Revision;
  /** The id of the record that was put or dropped; 0 for guests and quotas. */
  readonly id: number;
}

/** Asks for all rights, or for those of whoever asks. */
export interface RightsQuery {
  readonly type: 'rights';
  readonly all: boolean;
}

export interface RightsResponse {
  readonly type: 'rights';
  readonly revision: Revision;
  /** Cluster time in ms at which the query was answered. */
  readonly time: number;
  /** Who asks: 0 for guests, 1 for nodes. */
  readonly login: number;
  /** The id of the login's user. */
  readonly user: number;
  /** Without the secret, and without what logins are checked by. */
  readonly rights: RightsRecords;
  /** What the keys of each quota take now, in the order of `rights.quotas`. */
  readonly taken: readonly Taken[];
  /** The number of open sessions of each user, in the order of `rights.users`. */
  readonly sessions: readonly number[];
}
