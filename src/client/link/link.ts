/** The interface between the registry client and the connections to a cluster. */
import { bugError, unreachable, type Consistency, type HoldfastError } from '../../base/index.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type {
  Channel,
  ChannelEvents,
  Diagnostic,
  DirectReads,
  MaintainAction,
  MemberChange,
  Request,
  Response,
  StatusReport,
} from '../../protocol/index.ts';
import type { DialFault } from './dial-faults.ts';

/** A request without its id and timeout, which differ for each attempt. */
export type LinkRequest =
  | { readonly type: 'propose'; readonly command: Uint8Array }
  | { readonly type: 'query'; readonly consistency: Consistency; readonly query: Uint8Array }
  | { readonly type: 'leaderQuery'; readonly query: Uint8Array }
  | { readonly type: 'status' }
  | { readonly type: 'member'; readonly change: MemberChange }
  | { readonly type: 'transfer'; readonly to: string }
  | { readonly type: 'maintain'; readonly action: MaintainAction }
  | { readonly type: 'examine'; readonly diagnostic: Diagnostic };

export interface LinkCall {
  readonly request: LinkRequest;
  /** Returns the request for the next attempt. If absent, each attempt sends `request`. */
  readonly renewed?: () => LinkRequest;
  /**
   * Whether the request is idempotent, so that it may be retried when its outcome is unknown. That
   * is true for reads, and for writes with a session and a sequence number.
   */
  readonly repeatable: boolean;
  /**
   * Whether the write may be batched with other writes into one request. Each keeps its own result.
   */
  readonly joins?: boolean;
  /** Whether the caller waits out a rate limit itself, because later writes must wait too. */
  readonly isOrdered?: boolean;
  /** Whether the write is exempt from `maxInFlight`, as a release is. */
  readonly isEssential?: boolean;
  /** Lets the follower in this process serve a query, if its result has at least this revision. */
  readonly minRevision?: number | undefined;
  readonly deadline: CallDeadline;
  /** A batch has the deadline of one of its writes, but that signal ends only that write. */
  readonly isBatch?: boolean;
}

export interface LinkResult {
  readonly response: Extract<Response, { type: 'ok' | 'status' }>;
  /** Monotonic time at which the successful attempt was sent. */
  readonly sentAtMs: number;
  /**
   * Whether an earlier attempt of the call ended with an unknown outcome, and so may have been
   * applied.
   */
  readonly wasInDoubt: boolean;
}

/** Extracts the status from the response to a `status` request. */
export function statusIn({ response }: LinkResult): StatusReport {
  if (response.type === 'status') return response.status;
  throw bugError(`unexpected response to a status request: ${response.type}`);
}

/**
 * Receives the outcome of a call. One of the methods is called once, possibly before `begin`
 * returns.
 */
export interface CallOutcome {
  onResponse(result: LinkResult): void;
  failed(error: HoldfastError): void;
}

export type WatchResponse = Exclude<Response, { type: 'error' }>;

/**
 * A watch, or a wait for a lock grant. The link attaches it to a connection, and reattaches it to
 * another one when that connection is lost.
 */
export interface WatchSubscriber {
  request(id: number): Request;
  response(response: WatchResponse): void;
  /**
   * The connection was lost, or its node cannot serve now. Nothing arrives until the subscriber is
   * reattached.
   */
  detached?(): void;
  /**
   * Whether the link should reattach the subscriber automatically. If false, the subscriber calls
   * `WatchAttachment.resume` when it is ready.
   */
  readonly wanted: boolean;
  /** The link is closed, or the request was permanently rejected: nothing more will arrive. */
  ended(error: HoldfastError): void;
}
/** Controls a subscriber that was passed to `Link.watch`. */
export interface WatchAttachment {
  /** Grants flow control credit: the node may send this many more bytes. */
  credit(bytes: number): void;
  /**
   * Asks the node to send a progress mark once the watch has reached `revision`. The request must
   * be repeated when the subscriber is reattached.
   */
  progress(revision: number): void;
  /** Attaches the subscriber to a connection, unless it is already attached. */
  resume(): void;
  /** Detaches the subscriber from its connection, if it has one, and attaches it again. */
  renew(): void;
  close(): void;
}

/**
 * Sends calls to the cluster. It finds a working node, retries calls until their deadline where
 * that is safe, and reports their outcome.
 */
export interface Link {
  call(call: LinkCall): Promise<LinkResult>;
  /** Like `call`, but reports to `outcome`, which saves a promise on hot paths. */
  begin(call: LinkCall, outcome: CallOutcome): void;
  /** Returns the reads of the node in this thread, if such a query would be sent there now. */
  direct?(consistency: Consistency, minRevision: number): DirectReads | undefined;
  /** Whether this process may have a node besides the connected one, as a replica does. */
  readonly mayHaveFollower?: boolean;
  watch(subscriber: WatchSubscriber): WatchAttachment;
  /** The id of the node that the link is connected to; '' when there is none. */
  readonly nodeId: string;
  /** The id of the cluster that the link is bound to. Absent if it never follows another. */
  readonly clusterId?: string;
  /** The cluster's level, as far as nodes have reported it. Absent if the link cannot know it. */
  readonly level?: number;
  /** The revision that the current node has announced; 0 or absent if it announced none. */
  readonly revision?: number;
  /** Whether the link is connected to a node that knows no leader. */
  readonly isLeaderless?: boolean;
  /** The client's local address on the current connection; undefined for an in-process channel. */
  readonly localAddress?: string | undefined;
  /** Sets a function to call before each incoming message is processed. */
  onArrival(check: () => void): void;
  /**
   * Adds a listener for when the link moves to a cluster restored from a backup. It is called
   * before any call is sent to that cluster. Absent if the link never follows a restore.
   */
  onRestore?(listener: () => void): void;
  /**
   * Renews sessions from now on without their node, if that is known to stand still. Returns
   * whether it did. Only the processes of one machine can.
   */
  readonly renewOffline?: ((sessions: readonly number[], ttlMs: number) => boolean) | undefined;
  /** Rejects all calls in progress. */
  close(): void;
}

const REJECTION_CODES = [
  'not-logged-in',
  'wrong-cluster',
  'wrong-version',
  'wrong-certificate',
  'invalid-argument',
] as const;
/** The permanent reasons for which an endpoint rejects a client. A retry cannot succeed. */
export type RejectionCode = (typeof REJECTION_CODES)[number];

/** Returns the code if it is a permanent rejection, and otherwise undefined. */
export function rejectionCode(code: string): RejectionCode | undefined {
  return REJECTION_CODES.find((known) => known === code);
}

/** Events of a channel that must first connect. Requests are sent only once it is open. */
export interface EndpointEvents extends ChannelEvents {
  /**
   * Called when the TCP connection is established. The node itself may still be too busy to
   * respond.
   */
  reached?(): void;
  /** Receives functions that name the pending step of the connection: see `slowStep`. */
  dialing?(slowStep: () => string, isResolving: () => boolean): void;
  /** Called when part of a long response has arrived. */
  arriving?(): void;
  /**
   * Called when the channel is ready for requests. `nodeId` is the id of the node at the other end.
   * `localAddress` is the address of this end, if it has one.
   */
  opened(nodeId: string, localAddress?: string, clusterId?: string): void;
  closed(reason: string, code?: RejectionCode, fault?: DialFault): void;
}
/**
 * Starts to connect to a node. `events.opened` or `events.closed` is called, possibly before this
 * function returns.
 */
export type OpenEndpoint = (address: string, events: EndpointEvents) => Channel;

/** A client's ways to its cluster: the link, and connections to single members. */
export interface Route {
  readonly link: Link;
  readonly open: OpenEndpoint;
  /** Returns where to ask for a backup. Absent on the routes of services, which save none. */
  readonly backupSource?: () => BackupEndpoints;
}

export interface BackupEndpoints {
  /** Tried in order. The first node that accepts the request sends the whole backup. */
  readonly endpoints: readonly string[];
  readonly open: OpenEndpoint;
  readonly connectTimeoutMs: number;
  readonly silenceMs: number;
}

/** Returns the request to send for one attempt. */
export function attemptOf(request: LinkRequest, id: number, timeoutMs: number): Request {
  switch (request.type) {
    case 'propose':
      return { type: 'propose', id, timeoutMs, command: request.command };
    case 'query':
      return {
        type: 'query',
        id,
        timeoutMs,
        consistency: request.consistency,
        query: request.query,
      };
    case 'leaderQuery':
      return { type: 'leaderQuery', id, timeoutMs, query: request.query };
    case 'status':
      return { type: 'status', id };
    case 'member':
      return { type: 'member', id, timeoutMs, change: request.change };
    case 'transfer':
      return { type: 'transfer', id, timeoutMs, to: request.to };
    case 'maintain':
      return { type: 'maintain', id, timeoutMs, action: request.action };
    case 'examine':
      return { type: 'examine', id, diagnostic: request.diagnostic };
    default:
      return unreachable(request);
  }
}
