/**
 * A second API, such as etcd's, that shares this server's connections and writes its own responses.
 */
import type { Socket } from 'node:net';
import type { HttpExchange } from '../../connections/index.ts';
import type { RequestsOf } from '../http2/index.ts';

export interface MountedApi {
  /** Whether this API serves requests for a path, whatever their method is. */
  owns(path: string): boolean;
  readonly maxBodyBytes: number;
  /**
   * Serves a request, and may stream the response indefinitely. Its connection counts as a client.
   * Resolves once the body is handled. Rejects only before a response has begun.
   */
  handle(path: string, exchange: HttpExchange): Promise<void>;
  /** Takes over an HTTP/2 connection, and passes the requests that are not gRPC to `others`. */
  serveHttp2(socket: Socket, others: RequestsOf): void;
}
