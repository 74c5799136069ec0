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

export interface EtcdNode {
  /** The cluster's level. */
  level(): number;
  /** The latest revision that this node has applied. */
  revision(): number;
  /** The oldest revision that the node can read. */
  compactRevision(): Revision;
  /**
   * The revision that an etcd client last passed to `Compact`; 0 if none has, and below level 4.
   */
  takeoverRevision(): number;
  status(): StatusReport;
  /**
   * Returns the node's state. `outside`: it is not a member, or has stopped. `behind`: it is
   * catching up with the leader. `current`: it has a leader, and has caught up.
   */
  condition(): 'outside' | 'behind' | 'leaderless' | 'current';
  readonly isQuarantined: boolean;
  /** The version of etcd that the node reports. */
  readonly version: string;
  limits(): { readonly maxTxnOps: number; readonly maxCommandBytes: number };
  /** The size of the state in bytes: keys, values and history. */
  stateBytes(): number;
  /**
   * Returns the lease id of a session, even of an ended session that the history still refers to.
   */
  shownLease(session: SessionId): LeaseId;
  /** Whether the members' addresses use TLS. */
  readonly usesTls: boolean;
  /**
   * Opens a reader for ranges at these revisions. Returns undefined while a command is being
   * applied over several event loop iterations.
   */
  openReader(revisions: readonly Revision[]): RangeReader | undefined;
  /** A watch's flow control window: the most bytes that the node sends without acknowledgement. */
  readonly watchWindowBytes: number;
  readonly logins: EtcdLogins;
  /** Opens an in-process request channel to the node, with the node's own permissions. */
  readonly openChannel: OpenChannel;
  /** Admits the client on a socket, or returns the reason for rejecting it. */
  admit(socket: Socket): AdmittedConnection | string;
}

type Steps<T> = Iterator<undefined, T, undefined>;

/** Reads ranges of any size from the node's store, in steps. It checks no permissions. */
export interface RangeReader {
  /** The latest revision when the reader was opened. Queries for revision 0 read this one. */
  readonly revision: Revision;
  /**
   * True once the node has dropped a revision that the reader uses. Its steps and records must not
   * be used any more.
   */
  readonly isLost: boolean;
  read(query: RangeQuery): Steps<{ records: readonly KeyRecord[]; more: boolean }>;
  count(query: RangeQuery): Steps<number>;
  /**
   * Computes how to resume a watch whose start revision was compacted. The reader must have been
   * opened at the compact revision. The result is undefined if the watch has lost events.
   */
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
  issueToken(
    user: { readonly name: string; readonly password: string },
    host: string,
  ): Promise<string | undefined>;
  /** Resolves to the login of a token. Rejects with `not-logged-in` or `invalid-argument`. */
  byToken(token: string, host: string): Promise<number>;
  /** Whether a login was removed, or has expired. */
  hasEnded(login: number): boolean;
  /** The ms until a token from `issueToken` expires; `Infinity` for other tokens. */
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

/** A connection that the node has accepted as a client, within its limits on clients. */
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
