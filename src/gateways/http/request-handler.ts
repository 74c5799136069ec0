import type { HttpExchange, HttpRequest } from '../../connections/index.ts';
import type { RequestBody } from './request-body.ts';

/** The most requests per connection that may await their responses. */
export const MAX_OPEN_REQUESTS = 1000;
/** Heap bytes per request and its response, excluding headers. */
export const REQUEST_HEAP_BYTES = 4096;

export interface Exchange extends HttpExchange {
  readonly body: RequestBody;
}

/** The server's interface for HTTP/1.1 and HTTP/2 connections. */
export interface RequestHandler {
  maxBodyBytes(request: HttpRequest): number;
  /** Resolves when all work for the request is done. It does not reject. */
  handle(exchange: Exchange): Promise<void>;
}
