/** The interface between the registry client and the connections to a cluster. */
import { unreachable, type Consistency, HoldfastError } from '../../base/index.ts';
import type { StopSignal } from '../time/waiting.ts';
import type {
  Channel,
  ChannelEvents,
  Diagnostic,
  MaintainAction,
  MemberChange,
  Request,
  Response,
  StatusReport,
} from '../../protocol/index.ts';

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
  /** Returns what the next attempt sends. Absent: each attempt sends `request`. */
  readonly renewed?: () => LinkRequest;
  /**
   * Whether applying the request twice does no harm, so that it may be sent again when its outcome
   * is unknown. That is true for reads, and for writes with a session and a sequence number.
   */
  readonly repeatable: boolean;
  /** A write that may share a request with others, each with its own result. */
  readonly joins?: boolean;
  readonly timeoutMs: number;
  readonly signal?: StopSignal | undefined;
}

export interface LinkResult {
  readonly response: Extract<Response, { type: 'ok' | 'status' }>;
  /** Monotonic time at which the answered attempt was sent. */
  readonly sentAtMs: number;
  /** Whether an earlier attempt may have been applied as well. */
  readonly doubted: boolean;
}

/** Returns the status in the answer to the request `status`. */
export function statusIn({ response }: LinkResult): StatusReport {
  if (response.type === 'status') return response.status;
  throw new HoldfastError('internal', `a status was answered with ${response.type}`);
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
 * A watch, or a wait for the grant of a lock. The link places it on a connection, and on another
 * one when the connection is lost.
 */
export interface WatchSubscriber {
  request(id: number): Request;
  response(response: WatchResponse): void;
  /**
   * The connection was lost, or its node cannot serve now. Nothing arrives until the subscriber is
   * placed again.
   */
  detached?(): void;
  /** Whether the link should place it again. If not, `WatchAttachment.resume` does. */
  readonly wanted: boolean;
  /** The link is closed, or refused the request for good: nothing will arrive any more. */
  ended(error: HoldfastError): void;
}
/** Controls a subscriber that was passed to `Link.watch`. */
export interface WatchAttachment {
  /** Allows the node to send this many more bytes. */
  credit(bytes: number): void;
  /**
   * Asks the current connection for a progress mark at a revision. Must be repeated when the
   * subscriber is placed on another connection.
   */
  progress(revision: number): void;
  /** Places the subscriber on a connection, unless it already is on one. */
  resume(): void;
  /** Removes the subscriber from its connection, if it has one, and places it again. */
  renew(): void;
  close(): void;
}

/**
 * Sends calls to the cluster. It finds a node that serves, repeats calls that may be repeated until
 * their time is over, and reports their outcome.
 */
export interface Link {
  call(call: LinkCall): Promise<LinkResult>;
  /** Like `call`, but without a promise, for calls that are made often. */
  begin(call: LinkCall, outcome: CallOutcome): void;
  watch(subscriber: WatchSubscriber): WatchAttachment;
  /** The id of the node that the link is connected to; '' when there is none. */
  readonly nodeId: string;
  /** This client's own address of that connection; undefined for a channel within the process. */
  readonly localAddress?: string | undefined;
  /** Sets a function to call before each message that arrives is processed. */
  onArrival(check: () => void): void;
  /**
   * Adds a function to call when the link moves to a cluster that was restored from its own, before
   * anything is sent there. Absent if the link never does.
   */
  onRestore?(listener: () => void): void;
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
/** Why an endpoint refuses the client, when another attempt cannot succeed. */
export type RejectionCode = (typeof REJECTION_CODES)[number];

/** Returns the code of a refusal if it is permanent. */
export function rejectionCode(code: string): RejectionCode | undefined {
  return REJECTION_CODES.find((known) => known === code);
}

/** Events of a channel that must first connect. Requests are sent only once it is open. */
export interface EndpointEvents extends ChannelEvents {
  /** The machine of the node has accepted the connection. The node itself may be busy. */
  reached?(): void;
  /** Part of a long response has arrived. */
  arriving?(): void;
  /**
   * `nodeId` is the id of the node at the other end. `localAddress` is the address of this end, if
   * it has one.
   */
  opened(nodeId: string, localAddress?: string, clusterId?: string): void;
  closed(reason: string, code?: RejectionCode): void;
}
/** Starts to connect. `opened` or `closed` is called later, or before this returns. */
export type OpenEndpoint = (address: string, events: EndpointEvents) => Channel;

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
