import type { Request, Response } from './requests.ts';

/** One client's connection to one node, over a socket or in process. */
export interface Channel {
  /** Never waits and never throws. A request that cannot be sent gets an error response. */
  send(request: Request): void;
  /** Stops watches and waiting requests. Pending writes may still be applied. */
  close(): void;
}

/** The receiving end of a channel. */
export interface ChannelEvents {
  /** Each request gets exactly one final response, in any order. Watches get many before it. */
  response(response: Response): void;
  /** No more responses will come. The outcome of every pending request is unknown. */
  closed(reason: string): void;
}

/** Opens a channel to a node. The server implements it in process, the client over a socket. */
export type OpenChannel = (events: ChannelEvents) => Channel;
