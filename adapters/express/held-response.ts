/**
 * Holds a response back until its session is stored. express-session sends all but the last byte
 * while it still saves. A browser follows a redirect at once, and may reach another process.
 */
import { ServerResponse } from 'node:http';

/** What Express and express-session add to a request. `Store.load` passes one without `res`. */
export interface SessionRequest {
  readonly res?: unknown;
  readonly sessionID: string;
}

/** Resolves when the unfinished writes of a session have ended; undefined if it has none. */
type WritesOf = (id: string) => Promise<unknown> | undefined;

/** A request that regenerates or reloads its session comes here several times. */
const held = new WeakSet<ServerResponse>();

/** How long the last chunk of a body waits for `end`, which may itself wait for that chunk. */
const UNTIL_END_MS = 100;

/** Call this after express-session has wrapped `end`, in which it begins its save. */
export function holdResponse(request: SessionRequest, writesOf: WritesOf): void {
  const response = request.res;
  if (!(response instanceof ServerResponse) || held.has(response)) return;
  held.add(response);
  holdLastChunk(response);
  const end = response.end.bind(response) as (...given: unknown[]) => ServerResponse;

  const endCorked = (given: unknown[]): void => {
    const { socket } = response;
    socket?.cork();
    try {
      end(...given);
    } finally {
      const writes = writesOf(request.sessionID);
      if (writes === undefined) socket?.uncork();
      else void writes.then(() => socket?.uncork());
    }
  };

  response.end = (...given: unknown[]): ServerResponse => {
    // After a `save` or `destroy` that the program has not awaited, express-session may have
    // nothing left to do. It would end the response at once, which also uncorks the socket.
    const unawaited = writesOf(request.sessionID);
    if (unawaited === undefined) endCorked(given);
    else {
      // This sends nothing yet, but later handlers see that the request has its response.
      if (!response.headersSent) response.writeHead(response.statusCode);
      unawaited.then(() => endCorked(given)).catch((error: Error) => response.destroy(error));
    }
    return response;
  };
}

/** A piped body with a `Content-Length`, such as a file, is complete before `end` is called. */
function holdLastChunk(response: ServerResponse): void {
  const write = response.write.bind(response) as (...given: unknown[]) => boolean;
  let written = 0;
  response.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    const encoding = typeof rest[0] === 'string' ? (rest[0] as BufferEncoding) : undefined;
    written += Buffer.byteLength(chunk, encoding);
    if (written !== Number(response.getHeader('content-length'))) return write(chunk, ...rest);
    const { socket } = response;
    socket?.cork();
    const timer = setTimeout(() => socket?.uncork(), UNTIL_END_MS);
    response.once('finish', () => clearTimeout(timer));
    write(chunk, ...rest);
    // A pipe would wait for `drain`, which a corked socket does not emit.
    return true;
  };
}
