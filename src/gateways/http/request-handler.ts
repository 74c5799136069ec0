import type { HttpExchange, HttpRequest } from '../../connections/index.ts';
import type { RequestBody } from './request-body.ts';

/** Requests of one connection that may wait for their responses. */
export const MAX_OPEN_REQUESTS = 1000;
/** The heap that a request with its response takes, beside its headers. */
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
