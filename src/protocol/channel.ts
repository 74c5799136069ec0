import type { Consistency } from '../base/index.ts';
import type { ByteString, QueryResponse, Revision } from '../registry/schema/index.ts';
import type { Request, Response } from './requests.ts';

/** One client's connection to one node, over a socket or in process. */
export interface Channel {
  /**
   * Sends a request. Never waits or throws: a request that cannot be sent gets an error response.
   */
  send(request: Request): void;
  /**
   * Closes the channel, which stops watches and waiting requests. Pending writes may still be
   * applied.
   */
  close(): void;
  /** Only a channel to a node in the same thread has it. */
  readonly direct?: DirectReads | undefined;
}

/**
 * Reads a node's state synchronously. A read that returns undefined must be sent as a request,
 * which waits or fails as necessary.
 */
export interface DirectReads {
  /** The node's state has at least this revision. */
  readonly revision: number;
  /** Whether to read from this node in place of the leader, directly or by a request. */
  suits(consistency: Consistency, minRevision: number): boolean;
  /** Revision 0 is the latest. The result is a part of the state: copy it at once. */
  get(
    key: ByteString,
    consistency: Consistency,
    revision: Revision,
  ): Extract<QueryResponse, { type: 'get' | 'range' }> | undefined;
  query(query: Uint8Array, consistency: Consistency): Uint8Array | undefined;
}

/** The receiving end of a channel. */
export interface ChannelEvents {
  /**
   * Called with each response. A request that `hasResponse` gets exactly one final response, not
   * necessarily in request order. A watch or a backup gets many others before the final one.
   */
  response(response: Response): void;
  /** Called when the channel has closed. The outcome of every pending request is unknown. */
  closed(reason: string): void;
}

/** Opens a channel to a node in this process. Network clients use `OpenEndpoint` instead. */
export type OpenChannel = (events: ChannelEvents) => Channel;

/**
 * An in-process channel that stands in for a connection. Its first response, in a later iteration
 * of the event loop, is a notice of the leader.
 */
export interface OwnChannel extends Channel {
  readonly identity: Readonly<Record<'nodeId' | 'clusterName' | 'clusterId', string>>;
}
