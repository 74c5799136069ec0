import type { Socket } from 'node:net';
import { Connection } from './connection.ts';
import { encodeHeaders } from './hpack/index.ts';
import { IGNORED } from './stream.ts';

const LIMITS = { maxStreams: 16, maxHeaderBytes: 16 * 1024 } as const;
const FORBIDDEN = encodeHeaders({ ':status': '403', 'content-type': 'text/plain; charset=utf-8' });

/**
 * Responds to the requests of a tracked connection with 403 and a text, and then closes it. A
 * client that waits for the server's SETTINGS gets none, so it moves on to another server.
 */
export function rejectRequests(socket: Socket, text: string): Connection {
  return new Connection(socket, LIMITS, (connection) => ({
    stream: (stream) => {
      stream.respond(FORBIDDEN);
      if (stream.request.method !== 'HEAD') stream.send(Buffer.from(text));
      stream.end();
      connection.close();
      return IGNORED;
    },
    closed: () => undefined,
  }));
}
