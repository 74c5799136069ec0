/** What the HTTP server needs of the node that it belongs to. */
import type { Socket } from 'node:net';
import type { NamedMachine, Registry } from '../../client/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { StatusReport } from '../../protocol/index.ts';

/** The status of one member, or why it did not answer. */
export interface MemberReport {
  readonly id: string;
  readonly address: string;
  readonly status?: StatusReport;
  readonly problem?: string;
}

/** One condition of a node that can serve clients. */
export interface Check {
  /** One word, such as `leader`. */
  readonly name: string;
  /** Why the condition does not hold, as a text for people; undefined when it does. */
  readonly fault: string | undefined;
}

/** Who uses the live page. */
export interface PageUser {
  /** The id of the login with which the registry is used; see `HttpLogins`. */
  readonly login: number;
  /** The token that has proven the login; undefined for others. */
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

/** What to show to a login. The registry judges each call by itself. */
export interface LoginAccess {
  /** The name of the user; undefined for guests and nodes. */
  readonly user: string | undefined;
  readonly seesSessions: boolean;
  readonly reads: readonly KeyRange[];
  readonly seesLocks: readonly KeyRange[];
}

/** What a request says to prove who sends it. `name` is that of the user, or the id of a token. */
export type Secret =
  | { readonly way: 'password'; readonly name: string; readonly password: string }
  | {
      readonly way: 'token';
      readonly name: string;
      readonly secret: Uint8Array;
      /** The whole token. */
      readonly text: string;
    };

/** Tells as whom requests act. Logins are numbers. */
export interface HttpLogins {
  /** Everybody has all rights. */
  readonly isOpen: boolean;
  /** The revision of the last change of rights; 0 before the first. */
  readonly changedAt: number;
  /** Resolves once the node knows the permissions, which takes a leader after some restarts. */
  whenReady(): Promise<void>;
  byCertificate(socket: Socket): number;
  /** Rejects with `not-logged-in` or `overloaded`. */
  bySecret(secret: Secret, host: string): Promise<number>;
  /** The cookie for a token that the login of a password has created. It ends with both. */
  cookieFor(login: number, token: string, host: string): string;
  /** Resolves to the token in a cookie, or to any other text. Rejects with `not-logged-in`. */
  tokenInCookie(cookie: string, host: string): Promise<string>;
  /** Notes a request whose token or cookie cannot be read, for the audit log. */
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
  /** The registry with the rights of this user, who is named in the log and the audit file. */
  registryOf?(user: PageUser): PageRegistry;
  /** The same as the leader sees it, which alone knows how long sessions have left. */
  throughLeader?(user: PageUser): Registry;
  /** Ends what `registryOf` and `throughLeader` have opened. */
  close?(): void;
}
