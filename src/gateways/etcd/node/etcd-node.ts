/** What the API needs of the node that it belongs to. */
import type { Socket } from 'node:net';
import type { TrackedConnection } from '../../../connections/index.ts';
import type { OpenChannel, StatusReport } from '../../../protocol/index.ts';
import type {
  KeyRecord,
  LeaseId,
  LoginWay,
  OutdatedWatch,
  RangeQuery,
  Resumption,
  Revision,
  SessionId,
} from '../../../registry/schema/index.ts';

/** The level whose formats this API needs: puts that name their lease. */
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
  /** `outside`: the node is no member, or has stopped. `behind`: it has a log to apply. */
  condition(): 'outside' | 'behind' | 'leaderless' | 'current';
  readonly isQuarantined: boolean;
  /** The version of etcd that the node reports. */
  readonly version: string;
  limits(): { readonly maxTxnOps: number; readonly maxCommandBytes: number };
  /** The size of the state: keys, values and history. */
  stateBytes(): number;
  /** The lease id of a session, which may have ended within history. */
  shownLease(session: SessionId): LeaseId;
  /** Whether the addresses of the members are for TLS. */
  readonly usesTls: boolean;
  /** Opens a reader for ranges at these revisions. Undefined during a long command. */
  openReader(revisions: readonly Revision[]): RangeReader | undefined;
  /** So many bytes are sent to a watch before it has to confirm some. */
  readonly watchWindowBytes: number;
  readonly logins: EtcdLogins;
  /** Opens a channel with the rights of the node itself. */
  readonly openChannel: OpenChannel;
  /** Takes the client at the other end of a socket, or returns why it does not. */
  admit(socket: Socket): Visit | string;
}

type Steps<T> = Iterator<undefined, T, undefined>;

/** Reads ranges of any size from the node's store, in steps. It checks no permissions. */
export interface RangeReader {
  /** The latest revision when it was opened, which queries for revision 0 read. */
  readonly revision: Revision;
  /** The node has dropped a revision. No step may be taken then, and no record be read. */
  readonly isLost: boolean;
  read(query: RangeQuery): Steps<{ records: readonly KeyRecord[]; more: boolean }>;
  count(query: RangeQuery): Steps<number>;
  /** Undefined if the watch has lost events. The reader is at the compact revision. */
  resume(watch: OutdatedWatch): Steps<Resumption | undefined>;
  close(): void;
}

/** Tells as whom clients act. Logins are numbers. */
export interface EtcdLogins {
  /** Everybody has all rights, so that nobody has to log in. */
  readonly isOpen: boolean;
  /**
   * Resolves to a token for a user with this password; for a wrong one to undefined while nobody
   * has to log in. Otherwise rejects with `not-logged-in` for a wrong one, and with `overloaded`
   * while many are being checked.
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
  /** The ms until a token from `passFor` ends; `Infinity` for other tokens. */
  msLeft(token: string): number;
  /** Resolves to what the cluster keeps of a new password. Rejects with `overloaded`. */
  hashPassword(password: string): Promise<LoginWay>;
}

/** The time and the memory that a node gives to the connection of a client. */
export interface ClientConnection extends Pick<
  TrackedConnection,
  'awaitAdmission' | 'count' | 'maxResponseHeapBytes'
> {
  readonly work: Pick<TrackedConnection['work'], 'run'>;
}

/** A connection that was admitted. */
export interface Visit {
  readonly connection: ClientConnection;
  /** No certificate tells who the client is. */
  readonly isGuest: boolean;
  /**
   * Returns what opens channels with the rights of a login.
   *
   * @param login undefined for the login of the client's certificate, or that of guests
   * @param software what the client is, for the log
   */
  channelsFor(login: number | undefined, software: string): OpenChannel;
}
