/** Another API on the connections of this server, with clients and responses of its own. */
import type { Socket } from 'node:net';
import type { HttpExchange } from '../../connections/index.ts';
import type { RequestsOf } from '../http2/index.ts';

export interface MountedApi {
  /** Whether this API serves requests for a path, whatever their method is. */
  owns(path: string): boolean;
  readonly maxBodyBytes: number;
  /**
   * May stream its response for as long as it likes. Its connections count as clients. Resolves
   * when the body was handled. If it rejects, it has not begun a response.
   */
  handle(path: string, exchange: HttpExchange): Promise<void>;
  /** Takes over an HTTP/2 connection, and passes the requests that are not gRPC to `others`. */
  serveHttp2(socket: Socket, others: RequestsOf): void;
}
