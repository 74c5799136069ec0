/** The interface that the HTTP server needs from its node. */
import type { Socket } from 'node:net';
import type { NamedMachine, Registry } from '../../client/index.ts';
import type { Jobs, QueueDetails } from '../../client/api/jobs.ts';
import type { Metric } from '../../metrics/index.ts';
import type { StatusReport } from '../../protocol/index.ts';

/** The status of one member, or why it did not respond. */
export interface MemberReport {
  readonly id: string;
  readonly address: string;
  readonly status?: StatusReport;
  readonly problem?: string;
}

/** One readiness check. */
export interface Check {
  /** The name of the check: one word, such as `leader`. */
  readonly name: string;
  /** A human-readable reason why the check fails; undefined when it passes. */
  readonly fault: string | undefined;
  /** What a person must do although the check passes. */
  readonly advice?: string | undefined;
}

/** A user of the live page. */
export interface PageUser {
  /**
   * The id of the login whose permissions apply to this user's registry calls; see `HttpLogins`.
   */
  readonly login: number;
  /** The token that authenticated the request; undefined for other credentials. */
  readonly token?: string | undefined;
  readonly host: string;
  /** The names in the client's certificate; empty without one. */
  readonly certificateNames: readonly string[];
}

/** The key range [start, end), as byte strings. Without `end` it has no upper bound. */
export interface KeyRange {
  readonly start: string;
  readonly end: string | undefined;
}

/** What the page may show to a login. The registry still authorizes each call. */
export interface LoginAccess {
  /** The name of the user; undefined for guests and nodes. */
  readonly user: string | undefined;
  readonly seesSessions: boolean;
  readonly reads: readonly KeyRange[];
  readonly seesLocks: readonly KeyRange[];
}

/** The credential of a request. `name` is the user's name, or the token's id. */
export type Secret =
  | { readonly method: 'password'; readonly name: string; readonly password: string }
  | {
      readonly method: 'token';
      readonly name: string;
      readonly secret: Uint8Array;
      /** The whole token. */
      readonly text: string;
    };

/** Authenticates requests. A login is identified by a number. */
export interface HttpLogins {
  /** True while authentication is disabled, so that every client has all permissions. */
  readonly isOpen: boolean;
  /** The revision of the last permission change; 0 before the first. */
  readonly changedAt: number;
  /** Resolves once the node knows the permissions, which requires a leader after some restarts. */
  whenReady(): Promise<void>;
  byCertificate(socket: Socket): number;
  /**
   * Resolves to the login id of a password or token. Rejects with `not-logged-in` or `overloaded`.
   */
  bySecret(secret: Secret, host: string): Promise<number>;
  /**
   * Returns the cookie for a token that was created by the password login `login`. The cookie is
   * valid until the token or that login ends.
   */
  cookieFor(login: number, token: string, host: string): string;
  /**
   * Resolves to the token in a cookie from `cookieFor`. Any other text is returned unchanged.
   * Rejects with `not-logged-in`.
   */
  tokenInCookie(cookie: string, host: string): Promise<string>;
  /** Records a request with an unreadable token or cookie in the audit log. */
  rejected(method: 'token', host: string): void;
  /** Returns what a login may see; undefined if it has ended. */
  accessOf(login: number): LoginAccess | undefined;
}

/** The registry's API, plus access to jobs and users' state machines. */
export interface PageRegistry extends Registry {
  readonly jobs: Jobs;
  machine<Calls>(definition: NamedMachine<Calls>): Calls;
}

/** A node that takes part in its cluster. */
export interface HttpNode {
  /** The conditions under which the node can serve clients. */
  readiness(): readonly Check[];
  /**
   * The checks for `/health`, if they differ from `readiness`: a replica is ready without a leader.
   */
  health?(): readonly Check[];
  /**
   * Present on a spare, a replica that runs no node. A spare cannot check logins, so it shows
   * nothing if the cluster may require authentication.
   */
  readonly spare?: { readonly mayBeClosed: boolean };
  /** The cluster's level. */
  level(): number;
  metrics(): readonly Metric[];
  /** With a login, it names only the nearly reached limits which that login may see. */
  status(login?: number): StatusReport;
  /** Fetches the status of all members, including this node. */
  members(): Promise<readonly MemberReport[]>;
  /**
   * The node's registry. Absent on a spare, and on a node that runs a custom state machine instead.
   */
  readonly registry?: Registry;
  /**
   * The node's authentication. Present only with `registry`, as are `registryOf` and
   * `throughLeader`.
   */
  readonly logins?: HttpLogins;
  /** The registry with the permissions of this user, who is named in the log and the audit file. */
  registryOf?(user: PageUser): PageRegistry;
  /**
   * Like `registryOf`, but reads from the leader, which alone knows the sessions' remaining TTLs.
   */
  throughLeader?(user: PageUser): Registry;
  /** The queues and schedules that this user may read. */
  queuesOf?(user: PageUser): readonly QueueDetails[];
  mayReadQueue?(login: number, name: string): boolean;
  /** Closes the registry clients that `registryOf` and `throughLeader` have opened. */
  close?(): void;
}
