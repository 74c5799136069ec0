/** The types for users with their logins, their roles, and the rights of roles. */

import type { NameKind, Power, Verb } from '../../registry/schema/index.ts';
import type { CallOptions, Duration, Key } from './common.ts';
import type { ReadOptions } from './keys.ts';

/** Names that a right is about: one, those with a prefix, or a range. */
export interface NamedRange {
  /** `keys` by default; locks share the names of keys. */
  readonly kind?: NameKind;
  /** One name alone. */
  readonly key?: Key;
  /** All names that begin with this; an empty prefix stands for all names. */
  readonly prefix?: Key;
  /** The names from `start` (included) to `end` (excluded), in byte order. */
  readonly start?: Key;
  readonly end?: Key;
}

/** The right to read, write or lock some names. */
export interface NamesRight extends NamedRange {
  /**
   * `write` includes `lock`, because a lock stops the writers of its key. It does not include
   * `read`, which deleting a key takes as well: the answer has the old value.
   */
  readonly to: Verb | readonly Verb[];
}

/**
 * A right on names, or a power over the cluster: `sessions` to see sessions and clients, `operate`,
 * `backup`, and `admin` to change rights and members.
 */
export type Right = NamesRight | Power;

/** Rights on a range of names, as a role has them. One of `key`, `prefix` and `start` is there. */
export interface GrantDetails {
  readonly kind: NameKind;
  readonly to: readonly Verb[];
  readonly key?: string;
  readonly prefix?: string;
  readonly start?: string;
  /** Absent with `start` when the range has no end. */
  readonly end?: string;
}

export interface RoleDetails {
  readonly name: string;
  readonly powers: readonly Power[];
  readonly grants: readonly GrantDetails[];
  /** Nodes with an audit file also write down what users with this role read. */
  readonly auditsReads: boolean;
}

/** One way in for a user. */
export interface LoginDetails {
  /** Names the login in `removeLogin`. */
  readonly id: number;
  readonly type: 'password' | 'token' | 'certificate';
  /** The name in certificates that stands for the user. */
  readonly certificate?: string;
  /** Milliseconds until the login ends by itself; absent if it does not. */
  readonly endsInMs?: number;
}

/** What a user may use at once. 0 or no value: as much as there is room for. */
export interface UserLimits {
  /** Open sessions; further ones reject with `overloaded`. */
  readonly maxSessions?: number;
  /** Writes that a node takes from the user in a second; those beyond wait at the client. */
  readonly writesPerSecond?: number;
}

/** What the keys that begin with a prefix may take together. 0 or no value: no limit. */
export interface QuotaLimits {
  readonly keys?: number;
  /** The bytes of keys and values together. */
  readonly bytes?: number;
}

export interface QuotaDetails {
  readonly prefix: string;
  /** How many keys there are. */
  readonly keys: number;
  /** What these keys and their values take. */
  readonly bytes: number;
  /** Absent without such a limit. */
  readonly maxKeys?: number;
  readonly maxBytes?: number;
}

export interface UserDetails extends UserLimits {
  readonly name: string;
  /** Names of roles. Everybody also has those of guests: see `AccessStatus`. */
  readonly roles: readonly string[];
  readonly logins: readonly LoginDetails[];
  /** The number of open sessions. */
  readonly sessions: number;
}

/** What clients may do that have not logged in. */
export interface AccessStatus {
  /** Guests have the role `root`, so nothing is refused to anybody. */
  readonly isOpen: boolean;
  /** The roles that everybody has, logged in or not. */
  readonly guestRoles: readonly string[];
}

export interface Identity {
  /** Absent for a guest, and for a node or a program around an embedded node. */
  readonly user?: string;
  /** How the client logged in: `guest` has not, and `node` may do everything. */
  readonly login: LoginDetails['type'] | 'guest' | 'node';
  /** Milliseconds until the login ends by itself; absent if it does not. */
  readonly endsInMs?: number;
  /** The roles of the user. */
  readonly roles: readonly RoleDetails[];
  /** The roles that everybody has besides. */
  readonly guestRoles: readonly RoleDetails[];
}

/** The user who was logged in when a session was opened, or when a revision was made. */
export interface SessionOwner {
  /** Absent for a guest, for a node, and for a user who was removed. */
  readonly user?: string;
  readonly isGuest: boolean;
}

/** Options of `addUser`. */
export interface NewUserOptions extends CallOptions, UserLimits {
  readonly roles?: readonly string[];
  /** Without a password the user logs in with a certificate or a token. */
  readonly password?: string;
  /** A name in the user's certificates: the common name, a DNS name or a URI. */
  readonly certificate?: string;
}

/** Options of `addRole`. */
export interface NewRoleOptions extends CallOptions {
  /** Nodes with an audit file also write down what users with this role read; false by default. */
  readonly auditsReads?: boolean;
}

/** Options of `createToken`. */
export interface TokenOptions extends CallOptions {
  /** The token ends by itself after this time, at most 365 days; without it, it has no end. */
  readonly expires?: Duration;
}

export interface NewToken {
  /** What `connect({ token })` takes. It cannot be read again. */
  readonly token: string;
  /** Names the login in `removeLogin`. */
  readonly id: number;
}

/** Options of `close`. */
export interface CloseAccessOptions extends CallOptions {
  /** The roles that clients keep which have not logged in; none by default. */
  readonly guestRoles?: readonly string[];
}

/**
 * Manages who may do what in the cluster. At first everybody has the role `root`, which is built in
 * and has all rights; `close` takes it away from those who have not logged in.
 *
 * Changes take effect at once, for open connections and watches as well. Calls take the right
 * `admin`, except for `whoami`, `status` and changes of one's own password and tokens; without it
 * they reject with `denied`. They reject with `not-found` for an unknown user or role, with
 * `invalid-argument` for a name in use, and with `invalid-command` until the cluster is at level 3.
 * @example
 * const { access } = client.registry;
 * await access.addRole('billing');
 * await access.grant('billing', { to: ['read', 'write'], prefix: 'billing/' });
 * await access.addUser('ada', { password, roles: ['billing'] });
 */
export interface ClusterAccess {
  /** Tells as whom this client is logged in, and with which roles. */
  whoami(options?: ReadOptions): Promise<Identity>;
  status(options?: ReadOptions): Promise<AccessStatus>;
  /**
   * Takes the role `root` from clients that have not logged in. Their sessions are no longer
   * renewed. Rejects with `invalid-argument` if nobody could change rights afterwards: that takes a
   * user with this right and a login that has no end.
   */
  close(options?: CloseAccessOptions): Promise<void>;
  /** Gives everybody all rights again. */
  open(options?: CallOptions): Promise<void>;

  /**
   * Tells to whom sessions belong, given their ids. Takes the right `sessions`. A node knows those
   * that have ended since `Timeline.knownAfter` only; earlier ones seem to be of guests.
   */
  ownersOf(sessions: readonly number[], options?: ReadOptions): Promise<readonly SessionOwner[]>;
  /**
   * Tells who made revisions, with a session or without one. Takes the right `sessions`. A node
   * knows it for revisions after `Timeline.knownAfter`; earlier ones seem to be of guests.
   */
  authorsOf(revisions: readonly number[], options?: ReadOptions): Promise<readonly SessionOwner[]>;
  /** Returns all users in the order in which they were added. */
  users(options?: ReadOptions): Promise<readonly UserDetails[]>;
  addUser(name: string, options?: NewUserOptions): Promise<void>;
  /** Removes a user with all logins. The user's sessions end within their TTL. */
  removeUser(name: string, options?: CallOptions): Promise<void>;
  /**
   * Sets or replaces a password. It never leaves this process: the cluster keeps what it needs to
   * check it. Clients that are logged in with the old one have to log in again.
   */
  setPassword(user: string, password: string, options?: CallOptions): Promise<void>;
  /** Changes the limits that are given, and keeps the others; 0 takes one away. */
  limitUser(name: string, limits: UserLimits, options?: CallOptions): Promise<void>;
  grantRole(user: string, role: string, options?: CallOptions): Promise<void>;
  revokeRole(user: string, role: string, options?: CallOptions): Promise<void>;
  /**
   * Creates a token with which a program logs in as this user. If this client has logged in with a
   * token, the new one ends with that at the latest.
   * @example
   * const { token } = await registry.access.createToken('reports', { expires: '30d' });
   */
  createToken(user: string, options?: TokenOptions): Promise<NewToken>;
  /**
   * Lets clients in as this user whose certificate has this common name, DNS name or URI. `CN=NAME`
   * accepts the common name only.
   */
  addCertificate(user: string, certificate: string, options?: CallOptions): Promise<void>;
  /** Ends one password, token or certificate login; see `UserDetails.logins`. */
  removeLogin(id: number, options?: CallOptions): Promise<void>;

  /** Returns `root` and all other roles in the order in which they were added. */
  roles(options?: ReadOptions): Promise<readonly RoleDetails[]>;
  addRole(name: string, options?: NewRoleOptions): Promise<void>;
  /** Removes a role, also from all who have it. */
  removeRole(name: string, options?: CallOptions): Promise<void>;
  /**
   * Gives a role a right.
   * @example
   * await registry.access.grant('billing', { to: 'read', prefix: 'prices/' });
   * await registry.access.grant('ops', 'operate');
   */
  grant(role: string, right: Right, options?: CallOptions): Promise<void>;
  /**
   * Takes a right that was given for exactly these names. Rejects with `not-found` if the role does
   * not have it.
   */
  revoke(role: string, right: Right, options?: CallOptions): Promise<void>;

  /**
   * Returns the quotas with what they count now: all for an admin, and for other users those whose
   * keys they may all read.
   */
  quotas(options?: ReadOptions): Promise<readonly QuotaDetails[]>;
  /**
   * Sets or replaces the quota of a prefix. Writes that would let its keys grow beyond it reject
   * with `state-full`, for everybody; deletes go on. An empty prefix stands for all keys.
   * @example
   * await registry.access.setQuota('billing/', { keys: 10_000, bytes: 100e6 });
   */
  setQuota(prefix: Key, limits: QuotaLimits, options?: CallOptions): Promise<void>;
  /** Rejects with `not-found` if the prefix has none. */
  removeQuota(prefix: Key, options?: CallOptions): Promise<void>;
}
