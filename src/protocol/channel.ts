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
