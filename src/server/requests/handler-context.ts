/** What a request handler and its parts need from the node, the connection and each other. */
import type { HoldfastError } from '../../base/index.ts';
import type { TrackedConnection } from '../../connections/index.ts';
import type { CallOptions, CallResult, RaftNode } from '../../node/index.ts';
import type { RecoveringNode } from '../auth/rights-recovery.ts';
import type {
  BackupOrigin,
  Diagnostic,
  MaintainAction,
  LeaderNotice,
  Request,
  Response,
  StatusReport,
} from '../../protocol/index.ts';
import type { KeyRange, RegistryStateMachine, RegistryView, Steps } from '../../registry/index.ts';
import type { ClientLogin } from '../auth/client-login.ts';
import type { Logins } from '../auth/logins.ts';
import type { Backups } from './backups.ts';
import type { ClientLimiter } from './client-limits.ts';
import type { ConnectedClient } from './connected-client.ts';
import type { Grants } from './lock-grants.ts';
import type { ServiceLimits } from '../limits.ts';
import type { LongQueries } from './long-queries.ts';
import type { OpenRequest } from './open-request.ts';
import type { ReadSlices } from './read-slices.ts';
import type { UserLimiter } from './user-limits.ts';
import type { WatchHub } from '../watches/watch-hub.ts';
import type { WatchTarget } from '../watches/watcher.ts';

export type RequestOf<Type extends Request['type']> = Extract<Request, { type: Type }>;

/** Carries out an operator's request to this node; see `MaintainAction`. */
export type Maintain = (action: MaintainAction, options: CallOptions) => Promise<void>;

/** Returns diagnostics of this node for an operator; see `Diagnostic`. */
export type Diagnose = (diagnostic: Diagnostic) => Promise<string>;

/** Shared by all request handlers of a node. */
export interface HandlerContext {
  readonly node: ServedNode;
  /**
   * This node's applied state. It cannot be read while a long command is unfinished, so
   * `readBarrier` waits until then.
   */
  readonly registry: RegistryView;
  readonly stateMachine: Pick<RegistryStateMachine, 'query' | 'peek' | 'leaderSide'>;
  readonly hub: WatchHub;
  readonly grants: Grants;
  readonly longQueries: LongQueries;
  readonly readSlices: ReadSlices;
  readonly backups: Backups;
  readonly logins: Logins;
  readonly limits: ServiceLimits;
  readonly users: UserLimiter;
  /**
   * Called before each final response is sent, except `watchEnded`. That includes every put, so it
   * must be quick and allocate nothing.
   */
  ended(open: OpenRequest, response: Response, client: ConnectedClient): void;
  /**
   * Called with a response that cannot be sent, because the client is gone or has cancelled the
   * request.
   */
  undelivered(open: OpenRequest, response: Response, client: ConnectedClient): void;
  /**
   * Runs a query as this login, and then updates the node's clock for the slow request log. Returns
   * the result, or the steps of a long query, which the caller passes to `longQueries`.
   */
  query(request: Uint8Array, login: number): Uint8Array | Steps<Uint8Array>;
  /** Reports a new watch to the audit log. */
  watches(range: KeyRange, client: ConnectedClient): void;
  /** Returns the client, annotated with its authenticated user. */
  named(client: ConnectedClient, login: number): ConnectedClient;
  /** Returns the node's status, filtered by the login's permissions. */
  statusReport(login: number): StatusReport;
  /** Returns the error for a command that enables authentication, if this node rejects those. */
  readonly checkNoWayIn?: () => HoldfastError | undefined;
  readonly maintain: Maintain;
  /** Serves diagnostic requests; undefined if the node offers none. */
  readonly diagnose: Diagnose | undefined;
  /** The reason for the quarantine; undefined if the node is not quarantined. */
  quarantined(): string | undefined;
  backupOrigin(): BackupOrigin;
  /** The leader's address, or '' when it is not known. */
  leaderAddress(): string;
  /** Returns the message that notifies a client of the leader and the cluster's level. */
  leaderNotice(): LeaderNotice;
}

/** Sends responses to the client. */
export interface ResponseSink extends WatchTarget {
  readonly client: ConnectedClient;
  /** Counts the memory of the client's requests; undefined for a client in this process. */
  readonly connection?: TrackedConnection | undefined;
  /** Whether watch events may be sent now; `writable` by default. */
  readonly takesEvents?: boolean;
  /** Asks to write the queued responses now, since no further one can share their write. */
  flush?(): void;
  /** Disconnects the client for a protocol violation, and sends it the reason if possible. */
  abandon(reason: string): void;
}

/** The request handler, which ends each request with one final response. */
export interface RequestEnds extends WatchTarget {
  /** The id of the client's login; see `RequestHandler.login`. */
  readonly login: number;
  isOpen(id: number, open: OpenRequest): boolean;
  finish(response: Response): void;
  /** Sends the registry's result of a command or query. */
  respond(id: number, payload: Uint8Array): void;
  fail(id: number, error: HoldfastError): void;
  /** Ends a request that `ClientLimiter.begin` has counted, and responds if it is still open. */
  complete(id: number, open: OpenRequest, result: CallResult): void;
}

/** Shared by the parts of one client's request handler. */
export interface ClientScope {
  readonly context: HandlerContext;
  readonly sink: ResponseSink;
  readonly share: ClientLimiter;
  readonly login: ClientLogin;
  readonly ends: RequestEnds;
}

/** What serving clients takes of a node. */
export type ServedNode = RecoveringNode &
  Pick<RaftNode, 'id' | 'clock' | 'status' | 'members' | 'isBehind' | 'reachableLevel'> &
  Pick<RaftNode, 'isOverloaded'> &
  Pick<RaftNode, 'propose' | 'ownState' | 'leaderQuery' | 'changeMembership' | 'transfer'>;
