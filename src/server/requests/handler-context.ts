/** What a conversation with a client needs from its node, and from the connection to the client. */
import type { TrackedConnection } from '../../connections/index.ts';
import type { CallOptions, RaftNode } from '../../node/index.ts';
import type {
  BackupOrigin,
  Diagnostic,
  MaintainAction,
  LeaderNotice,
  Response,
  StatusReport,
} from '../../protocol/index.ts';
import type { KeyRange, RegistryStateMachine, Steps } from '../../registry/index.ts';
import type { Logins } from '../auth/logins.ts';
import type { Backups } from './backups.ts';
import type { ConnectedClient } from './connected-client.ts';
import type { Grants } from './lock-grants.ts';
import type { ServiceLimits } from '../limits.ts';
import type { LongQueries } from './long-queries.ts';
import type { OpenRequest } from './open-request.ts';
import type { UserLimiter } from './user-limits.ts';
import type { WatchHub } from '../watches/watch-hub.ts';
import type { WatchTarget } from '../watches/watcher.ts';

/** Carries out an operator's request to this node; see `MaintainAction`. */
export type Maintain = (action: MaintainAction, options: CallOptions) => Promise<void>;

/** Tells an operator how this node does; see `Diagnostic`. */
export type Diagnose = (diagnostic: Diagnostic) => Promise<string>;

/** What all conversations of a node share. */
export interface HandlerContext {
  readonly node: RaftNode;
  /**
   * As far as this node has applied the log. It cannot be read while a long command is unfinished;
   * then `readBarrier` waits.
   */
  readonly registry: RegistryStateMachine;
  readonly hub: WatchHub;
  readonly grants: Grants;
  readonly longQueries: LongQueries;
  readonly backups: Backups;
  readonly logins: Logins;
  readonly limits: ServiceLimits;
  readonly users: UserLimiter;
  /**
   * Hears about each final response before it leaves. Called for every put, so it must be quick and
   * allocate nothing.
   */
  ended(open: OpenRequest, response: Response, client: ConnectedClient): void;
  /**
   * Hears how a request ended whose client is gone or has cancelled it, so that the response cannot
   * be sent.
   */
  unheard(open: OpenRequest, response: Response, client: ConnectedClient): void;
  /**
   * Reads the registry for a login, and then the node's clock: the log of slow requests needs the
   * time. Steps are for `longQueries`.
   */
  query(request: Uint8Array, login: number): Uint8Array | Steps<Uint8Array>;
  /** Hears of each watch that begins. */
  watches(range: KeyRange, client: ConnectedClient): void;
  /** The client with the user that it has logged in as. */
  named(client: ConnectedClient, login: number): ConnectedClient;
  /** As far as the login may see it. */
  statusReport(login: number): StatusReport;
  /** The node is that of a replica without certificates, whose own registry is a guest. */
  readonly keepsAccessOpen?: boolean;
  readonly maintain: Maintain;
  /** Absent: nothing can be asked. */
  readonly diagnose: Diagnose | undefined;
  /** Why clients are refused; undefined when they are not. */
  quarantined(): string | undefined;
  backupOrigin(): BackupOrigin;
  /** The leader's address, or '' when it is not known. */
  leaderAddress(): string;
  /** Tells a client of the leader and the cluster's level. */
  leaderNotice(): LeaderNotice;
}

/** Takes the responses to the client. */
export interface ResponseSink extends WatchTarget {
  readonly client: ConnectedClient;
  /** Counts the memory of the client's requests; undefined for a client in this process. */
  readonly connection?: TrackedConnection | undefined;
  /** Whether watches may send; by default while it is writable. */
  readonly takesEvents?: boolean;
  /**
   * Ends the conversation because the client broke a rule. The client is told the reason if
   * possible.
   */
  abandon(reason: string): void;
}
