/** The interface that the etcd gateway needs from its node. */
import type { Socket } from 'node:net';
import type { TrackedConnection } from '../../../connections/index.ts';
import type { OpenChannel, StatusReport } from '../../../protocol/index.ts';
import type {
  KeyRecord,
  LeaseId,
  LoginMethod,
  OutdatedWatch,
  RangeQuery,
  Resumption,
  Revision,
  SessionId,
} from '../../../registry/schema/index.ts';

/** The lowest cluster level for this API, which needs puts that name their lease. */
export const NEEDED_LEVEL = 3;

export interface EtcdNode {
  /** The cluster's level. */
  level(): number;
  /** The latest revision that this node has applied. */
  revision(): number;
  /** The oldest revision that the node can read. */
  compactRevision(): Revision;
  /** The revision of the last call of `Compact`; 0 without one, and below level 4. */
  takeoverRevision(): number;
  status(): StatusReport;
  /** `outside`: the node is no member, or has stopped. `behind`: it is still applying its log. */
  condition(): 'outside' | 'behind' | 'leaderless' | 'current';
  readonly isQuarantined: boolean;
  /** The version of etcd that the node reports. */
  readonly version: string;
  limits(): { readonly maxTxnOps: number; readonly maxCommandBytes: number };
  /** The size of the state: keys, values and history. */
  stateBytes(): number;
  /** The lease id of a session, even of an ended one that history still has. */
  shownLease(session: SessionId): LeaseId;
  /** Whether the members' addresses use TLS. */
  readonly usesTls: boolean;
  /** Opens a reader for ranges at these revisions. Undefined during a long command. */
  openReader(revisions: readonly Revision[]): RangeReader | undefined;
  /** The bytes that are sent to a watch before it has to acknowledge some. */
  readonly watchWindowBytes: number;
  readonly logins: EtcdLogins;
  /** Opens a channel with the node's own permissions. */
  readonly openChannel: OpenChannel;
  /** Admits the client on a socket, or returns the reason for rejecting it. */
  admit(socket: Socket): AdmittedConnection | string;
}

type Steps<T> = Iterator<undefined, T, undefined>;

/** Reads ranges of any size from the node's store, in steps. It checks no permissions. */
export interface RangeReader {
  /** The latest revision when the reader was opened. Queries for revision 0 read this one. */
  readonly revision: Revision;
  /** The node has dropped a needed revision. Steps and records must not be used any more. */
  readonly isLost: boolean;
  read(query: RangeQuery): Steps<{ records: readonly KeyRecord[]; more: boolean }>;
  count(query: RangeQuery): Steps<number>;
  /** Undefined if the watch has lost events. The reader is at the compact revision. */
  resume(watch: OutdatedWatch): Steps<Resumption | undefined>;
  close(): void;
}

/** Authenticates clients. A login is identified by a number. */
export interface EtcdLogins {
  /** Authentication is disabled: every client has all permissions. */
  readonly isOpen: boolean;
  /**
   * Resolves to a token for a user with this password. A wrong password rejects with
   * `not-logged-in`, or resolves to undefined while authentication is disabled. Rejects with
   * `overloaded` while many passwords are being checked.
   *
   * @param host the IP address of the client
   */
  passFor(
    user: { readonly name: string; readonly password: string },
    host: string,
  ): Promise<string | undefined>;
  /** Resolves to the login of a token. Rejects with `not-logged-in` or `invalid-argument`. */
  byToken(token: string, host: string): Promise<number>;
  /** Whether a login was removed, or has expired. */
  hasEnded(login: number): boolean;
  /** The ms until a token from `passFor` expires; `Infinity` for other tokens. */
  msLeft(token: string): number;
  /**
   * Resolves to the verifier that the cluster stores for a new password. Rejects with `overloaded`.
   */
  hashPassword(password: string): Promise<LoginMethod>;
}

/** The time and memory budgets of a client's connection. */
export interface ClientConnection extends Pick<
  TrackedConnection,
  'awaitAdmission' | 'count' | 'maxResponseHeapBytes'
> {
  readonly work: Pick<TrackedConnection['work'], 'run'>;
}

/** A connection that was admitted. */
export interface AdmittedConnection {
  readonly connection: ClientConnection;
  /** The client has no certificate that identifies a user. */
  readonly isGuest: boolean;
  /**
   * Returns a function that opens channels with the permissions of a login.
   *
   * @param login undefined for the login of the client's certificate, or the guest's
   * @param software the client's software, for the log
   */
  channelsFor(login: number | undefined, software: string): OpenChannel;
}
