/** Types for access control: users, their logins (credentials), roles and rights (permissions). */

import type { NameKind, ClusterPermission, Verb } from '../../registry/schema/index.ts';
import type { CallOptions, Duration, Key } from './common.ts';
import type { ReadOptions } from './keys.ts';

/** The names that a right covers: a single name, a prefix, or a range. */
export interface NamedRange {
  /** The namespace; `keys` by default. Locks share the namespace of keys. */
  readonly kind?: NameKind;
  /** Exactly this name. */
  readonly key?: Key;
  /** All names with this prefix. An empty prefix matches all names. */
  readonly prefix?: Key;
  /** The names from `start` (inclusive) to `end` (exclusive), in byte order. */
  readonly start?: Key;
  readonly end?: Key;
}

/** The permission to read, write or lock a range of names. */
export interface NamesRight extends NamedRange {
  /**
   * `write` includes `lock`, because a lock blocks writes to its key. It does not include `read`.
   * Deleting a key requires `read` too, because the result contains the old value.
   */
  readonly to: Verb | readonly Verb[];
}

/**
 * A permission on names, or a cluster permission: `sessions` to see sessions and clients,
 * `operate`, `backup`, or `admin` to change permissions and members.
 */
export type Permission = NamesRight | ClusterPermission;

/** A role's rights on a range of names. Exactly one of `key`, `prefix` and `start` is set. */
export interface GrantDetails {
  readonly kind: NameKind;
  readonly to: readonly Verb[];
  readonly key?: string;
  readonly prefix?: string;
  readonly start?: string;
  /** The exclusive end of the range that begins at `start`; absent if the range is unbounded. */
  readonly end?: string;
}

export interface RoleDetails {
  readonly name: string;
  readonly powers: readonly ClusterPermission[];
  readonly grants: readonly GrantDetails[];
  /** Whether nodes with an audit file also record the reads of users with this role. */
  readonly auditsReads: boolean;
}

/** One credential of a user: a password, a token or a certificate name. */
export interface LoginDetails {
  /** The id of the login, to pass to `removeLogin`. */
  readonly id: number;
  readonly type: 'password' | 'token' | 'certificate';
  /** The certificate name that authenticates as the user. */
  readonly certificate?: string;
  /** Milliseconds until the login expires; absent if it never expires. */
  readonly endsInMs?: number;
}

/** Resource limits of one user. A limit that is 0 or absent does not apply. */
export interface UserLimits {
  /** Maximum number of open sessions. Opening another one rejects with `overloaded`. */
  readonly maxSessions?: number;
  /**
   * Maximum number of writes per second that each node accepts from the user. Further writes wait
   * in the client and are retried.
   */
  readonly writesPerSecond?: number;
}

/** A quota: limits on all keys under a prefix together. A limit of 0, or none, does not apply. */
export interface QuotaLimits {
  readonly keys?: number;
  /** Maximum total size of the keys and their values, in bytes. */
  readonly bytes?: number;
}

export interface QuotaDetails {
  readonly prefix: string;
  /** Current number of keys under the prefix. */
  readonly keys: number;
  /** Current total size of the keys under the prefix and their values, in bytes. */
  readonly bytes: number;
  /** The quota's limit on the number of keys; absent if there is none. */
  readonly maxKeys?: number;
  readonly maxBytes?: number;
}

export interface UserDetails extends UserLimits {
  readonly name: string;
  /** The names of the user's roles. Every client also has the guest roles: see `AccessStatus`. */
  readonly roles: readonly string[];
  readonly logins: readonly LoginDetails[];
  /** The number of sessions that the user has open. */
  readonly sessions: number;
}

/** The permissions of guests, which are clients that have not logged in. */
export interface AccessStatus {
  /** Whether guests have the role `root`, so that every client may do everything. */
  readonly isOpen: boolean;
  /** The roles that every client has, whether or not it has logged in. */
  readonly guestRoles: readonly string[];
}

export interface Identity {
  /** The user name. Absent for a guest, for a node, and for the program that embeds a node. */
  readonly user?: string;
  /** How the client authenticated. `guest` means that it did not, and `node` has all rights. */
  readonly login: LoginDetails['type'] | 'guest' | 'node';
  /** Milliseconds until the login expires; absent if it never expires. */
  readonly endsInMs?: number;
  /** The roles of the user. */
  readonly roles: readonly RoleDetails[];
  /** The roles that every client has in addition to those of its user. */
  readonly guestRoles: readonly RoleDetails[];
}

/** The user who opened a session or wrote a revision. */
export interface SessionOwner {
  /** The user name. Absent for a guest, for a node, and for a user who was removed. */
  readonly user?: string;
  readonly isGuest: boolean;
}

/** Options of `addUser`. */
export interface NewUserOptions extends CallOptions, UserLimits {
  readonly roles?: readonly string[];
  /** The user's password. Without one, the user logs in with a certificate or a token. */
  readonly password?: string;
  /** A name in the user's certificates: the common name, a DNS name or a URI. */
  readonly certificate?: string;
}

/** Options of `addRole`. */
export interface NewRoleOptions extends CallOptions {
  /**
   * Make nodes with an audit file also record the reads of users with this role; false by default.
   */
  readonly auditsReads?: boolean;
}

/** Options of `createToken`. */
export interface TokenOptions extends CallOptions {
  /** Time until the token expires, at most 365 days. By default it never expires. */
  readonly expires?: Duration;
}

export interface NewToken {
  /** The secret to pass to `connect({ token })`. It cannot be retrieved again. */
  readonly token: string;
  /** The id of the login, to pass to `removeLogin`. */
  readonly id: number;
}

/** Options of `enableAuth`. */
export interface CloseAccessOptions extends CallOptions {
  /** The roles that unauthenticated clients keep; none by default. */
  readonly guestRoles?: readonly string[];
}

/**
 * Manages access control: users, roles, rights (permissions) and quotas. Initially every client has
 * the built-in role `root`, which has all rights. `enableAuth` revokes that role from
 * unauthenticated clients.
 *
 * Changes take effect immediately, also on open connections and watches. Calls require the right
 * `admin`, except for `whoami`, `status`, `quotas`, `ownersOf`, `authorsOf` and changes to the
 * caller's own password and tokens. Without the required right, calls reject with `denied`. They
 * reject with `not-found` for an unknown user or role, with `invalid-argument` for a name that is
 * in use, and with `invalid-command` until the cluster is at level 3.
 *
 * @example
 * const { access } = client.registry;
 * await access.addRole('billing');
 * await access.grant('billing', { to: ['read', 'write'], prefix: 'billing/' });
 * await access.addUser('ada', { password, roles: ['billing'] });
 */
export interface ClusterAccess {
  /** Returns the user that this client is logged in as, and its roles. */
  whoami(options?: ReadOptions): Promise<Identity>;
  status(options?: ReadOptions): Promise<AccessStatus>;
  /**
   * Enables authentication: revokes the role `root` from unauthenticated clients. Their sessions
   * are no longer renewed. Rejects with `invalid-argument` unless some user could still change
   * rights afterwards, which requires the right `admin` and a login that never expires. It also
   * rejects while others could get in without a login: with a secret, without `tls.ca`, or with
   * `peerCertificates: 'any'`. A single node on loopback needs no `tls.ca`, and nodes with
   * `insecure: true` are exempt.
   */
  enableAuth(options?: CloseAccessOptions): Promise<void>;
  /** Disables authentication: gives every client all rights again. */
  disableAuth(options?: CallOptions): Promise<void>;

  /**
   * Returns the users who opened the sessions with these ids. Requires the right `sessions`. A node
   * does not know sessions that ended before it started or received a snapshot (see
   * `Timeline.knownAfter`), and reports them as owned by guests.
   */
  ownersOf(sessions: readonly number[], options?: ReadOptions): Promise<readonly SessionOwner[]>;
  /**
   * Returns the users who wrote these revisions, with or without a session. Requires the right
   * `sessions`. A node does not know the authors of revisions from before it started or received a
   * snapshot (see `Timeline.knownAfter`), and reports them as written by guests.
   */
  authorsOf(revisions: readonly number[], options?: ReadOptions): Promise<readonly SessionOwner[]>;
  /** Returns all users in the order in which they were added. */
  users(options?: ReadOptions): Promise<readonly UserDetails[]>;
  addUser(name: string, options?: NewUserOptions): Promise<void>;
  /** Removes a user and all of the user's logins. The user's sessions expire within their TTL. */
  removeUser(name: string, options?: CallOptions): Promise<void>;
  /**
   * Sets or replaces a user's password. The password never leaves this process: the cluster only
   * stores a verifier. Clients that logged in with the old password must log in again.
   */
  setPassword(user: string, password: string, options?: CallOptions): Promise<void>;
  /** Changes the given limits of a user, and keeps the rest. A value of 0 removes a limit. */
  limitUser(name: string, limits: UserLimits, options?: CallOptions): Promise<void>;
  grantRole(user: string, role: string, options?: CallOptions): Promise<void>;
  revokeRole(user: string, role: string, options?: CallOptions): Promise<void>;
  /**
   * Creates a token with which a program can log in as this user. If this client logged in with a
   * token, the new token expires no later than that one.
   *
   * @example
   * const { token } = await registry.access.createToken('reports', { expires: '30d' });
   */
  createToken(user: string, options?: TokenOptions): Promise<NewToken>;
  /**
   * Authenticates a client as this user if its certificate has this common name, DNS name or URI.
   * `CN=NAME` matches the common name only.
   */
  addCertificate(user: string, certificate: string, options?: CallOptions): Promise<void>;
  /** Revokes one password, token or certificate login; see `UserDetails.logins`. */
  removeLogin(id: number, options?: CallOptions): Promise<void>;

  /** Returns `root` and all other roles in the order in which they were added. */
  roles(options?: ReadOptions): Promise<readonly RoleDetails[]>;
  addRole(name: string, options?: NewRoleOptions): Promise<void>;
  /** Deletes a role, and revokes it from all users who have it. */
  removeRole(name: string, options?: CallOptions): Promise<void>;
  /**
   * Grants a right to a role.
   *
   * @example
   * await registry.access.grant('billing', { to: 'read', prefix: 'prices/' });
   * await registry.access.grant('ops', 'operate');
   */
  grant(role: string, right: Permission, options?: CallOptions): Promise<void>;
  /**
   * Revokes a right that was granted for exactly these names. Rejects with `not-found` if the role
   * does not have it.
   */
  revoke(role: string, right: Permission, options?: CallOptions): Promise<void>;

  /**
   * Returns the quotas with their current usage. An admin gets all quotas. Any other user gets
   * those whose keys are all readable to that user.
   */
  quotas(options?: ReadOptions): Promise<readonly QuotaDetails[]>;
  /**
   * Sets or replaces the quota of a prefix. A write by any user that would exceed the quota rejects
   * with `state-full`; deletes still succeed. An empty prefix matches all keys.
   *
   * @example
   * await registry.access.setQuota('billing/', { keys: 10_000, bytes: 100e6 });
   */
  setQuota(prefix: Key, limits: QuotaLimits, options?: CallOptions): Promise<void>;
  /** Removes the quota of a prefix. Rejects with `not-found` if the prefix has none. */
  removeQuota(prefix: Key, options?: CallOptions): Promise<void>;
}
