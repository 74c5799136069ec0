/** Another API on the connections of this server, with clients and answers of its own. */
import type { IncomingMessage, ServerResponse } from 'node:http';

export interface GuestApi {
  /** Whether this API answers requests for a path, whatever their method is. */
  owns(path: string): boolean;
  /** May answer in pieces, and for as long as it likes. Its connections count as clients. */
  answer(path: string, body: Buffer, request: IncomingMessage, response: ServerResponse): void;
}
