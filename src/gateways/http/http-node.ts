/** The interface that the HTTP server needs from its node. */
import type { Socket } from 'node:net';
import type { NamedMachine, Registry } from '../../client/index.ts';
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
  /** One word, such as `leader`. */
  readonly name: string;
  /** A human-readable reason why the check fails; undefined when it passes. */
  readonly fault: string | undefined;
}

/** A user of the live page. */
export interface PageUser {
  /** The id of the login with which the registry is used; see `HttpLogins`. */
  readonly login: number;
  /** The token that authenticated the request; undefined for other credentials. */
  readonly token?: string | undefined;
  readonly host: string;
  /** The names in the certificate, if there is one. */
  readonly certificateNames: readonly string[];
}

/** Keys from `start` on, and before `end` if there is one; as byte strings. */
export interface KeyRange {
  readonly start: string;
  readonly end: string | undefined;
}

/** What to show to a login. The registry still authorizes each call. */
export interface LoginAccess {
  /** The name of the user; undefined for guests and nodes. */
  readonly user: string | undefined;
  readonly seesSessions: boolean;
  readonly reads: readonly KeyRange[];
  readonly seesLocks: readonly KeyRange[];
}

/** The credential of a request. `name` is the user's name, or the token's id. */
export type Secret =
  | { readonly way: 'password'; readonly name: string; readonly password: string }
  | {
      readonly way: 'token';
      readonly name: string;
      readonly secret: Uint8Array;
      /** The whole token. */
      readonly text: string;
    };

/** Authenticates requests. A login is identified by a number. */
export interface HttpLogins {
  /** Access is open: every client has all permissions. */
  readonly isOpen: boolean;
  /** The revision of the last permission change; 0 before the first. */
  readonly changedAt: number;
  /** Resolves once the node knows the permissions, which requires a leader after some restarts. */
  whenReady(): Promise<void>;
  byCertificate(socket: Socket): number;
  /** Rejects with `not-logged-in` or `overloaded`. */
  bySecret(secret: Secret, host: string): Promise<number>;
  /** The cookie for a token that was created by a password login. It ends when either ends. */
  cookieFor(login: number, token: string, host: string): string;
  /** Resolves to the token in a cookie, or to any other text. Rejects with `not-logged-in`. */
  tokenInCookie(cookie: string, host: string): Promise<string>;
  /** Records a request with an unreadable token or cookie in the audit log. */
  rejected(way: 'token', host: string): void;
  /** Undefined for a login that has ended. */
  accessOf(login: number): LoginAccess | undefined;
}

/** A registry, and the state machines beside it. */
export interface PageRegistry extends Registry {
  machine<Calls>(definition: NamedMachine<Calls>): Calls;
}

/** A node that takes part in its cluster. */
export interface HttpNode {
  /** The conditions under which the node can serve clients. */
  readiness(): readonly Check[];
  /** The conditions of `/health`, if they differ: a replica stays ready without a leader. */
  health?(): readonly Check[];
  /**
   * Present on a replica that runs no node. It cannot check logins, so it shows nothing of a
   * cluster whose access may be closed.
   */
  readonly spare?: { readonly mayBeClosed: boolean };
  /** The cluster's level. */
  level(): number;
  metrics(): readonly Metric[];
  status(): StatusReport;
  /** The status of all members, this node first. */
  members(): Promise<readonly MemberReport[]>;
  /** Absent on a spare, and on a node with a state machine of its own. */
  readonly registry?: Registry;
  /** Absent where `registry` is, like the next two. */
  readonly logins?: HttpLogins;
  /** The registry with the permissions of this user, who is named in the log and the audit file. */
  registryOf?(user: PageUser): PageRegistry;
  /**
   * Like `registryOf`, but reads from the leader, which alone knows the sessions' remaining TTLs.
   */
  throughLeader?(user: PageUser): Registry;
  /** Ends what `registryOf` and `throughLeader` have opened. */
  close?(): void;
}
