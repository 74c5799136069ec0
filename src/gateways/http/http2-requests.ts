/** Adapts HTTP/2 streams to the same routes as HTTP/1.1 requests. */
import type { HttpRequest, HttpResponse } from '../../connections/index.ts';
import {
  encodeHeaders,
  IGNORED,
  type Connection,
  type Stream,
  type StreamHandler,
} from '../http2/index.ts';
import { MAX_OPEN_REQUESTS, REQUEST_HEAP_BYTES, type RequestHandler } from './request-handler.ts';
import { SAFE_HEADERS } from './reply.ts';
import { RequestBody } from './request-body.ts';

/** The flow control window: how much a client may send before the node reads it. */
const WINDOW_BYTES = 256 * 1024;

/** Returns the stream handler for one connection. */
export function http2Requests(
  connection: Connection,
  handler: RequestHandler,
): (stream: Stream) => StreamHandler {
  const { tracked } = connection;
  /**
   * The number of requests in progress. A cancelled request counts until its handler is done, so
   * cancelling cannot bypass the limit.
   */
  let open = 0;
  return (stream) => {
    if (open >= MAX_OPEN_REQUESTS) {
      stream.reset('refusedStream');
      return IGNORED;
    }
    open += 1;
    const heapBytes = REQUEST_HEAP_BYTES + stream.request.headerBytes;
    tracked.tally.heapBytes += heapBytes;
    const request = requestOf(stream, connection);
    const body = new RequestBody(tracked, handler.maxBodyBytes(request));
    const response = new Http2Response(stream, connection, body);
    const handle = async (): Promise<void> => {
      if (!response.hasEnded) await handler.handle({ request, body, response });
      open -= 1;
      tracked.count('heapBytes', -heapBytes);
    };
    void tracked.work.run(0, handle);
    return response;
  };
}

function requestOf({ request }: Stream, { tracked }: Connection): HttpRequest {
  const { method, path: url, headers } = request;
  const host = headers[':authority'] ?? headers['host'];
  return { method, url, httpVersion: '2.0', headers: { ...headers, host }, socket: tracked.socket };
}

/** The response on one stream. It also passes the stream's data on to the body. */
class Http2Response implements HttpResponse, StreamHandler {
  hasBegun = false;
  readonly #stream: Stream;
  readonly #connection: Connection;
  readonly #body: RequestBody;
  #onClose: (() => void) | undefined = undefined;

  constructor(stream: Stream, connection: Connection, body: RequestBody) {
    this.#stream = stream;
    this.#connection = connection;
    this.#body = body;
  }

  get hasEnded(): boolean {
    return this.#stream.hasEnded;
  }

  get awaitsData(): boolean {
    return !this.#body.isBetweenMessages;
  }

  data(bytes: Uint8Array, isLast: boolean): void {
    if (bytes.length > 0) this.#body.add(Buffer.from(bytes));
    const { window } = this.#stream;
    if (isLast) this.#body.end();
    else if (window < WINDOW_BYTES / 2) this.#stream.allow(WINDOW_BYTES - window);
  }

  closed(): void {
    this.#body.discard();
    this.#onClose?.();
  }

  begin(status: number, headers: Readonly<Record<string, string>>, isStream = false): void {
    this.hasBegun = true;
    this.#stream.isEnding = !isStream;
    this.#stream.respond(encodeHeaders({ ':status': String(status), ...SAFE_HEADERS, ...headers }));
  }

  write(bytes: Uint8Array, sent?: () => void): void {
    if (this.#stream.request.method !== 'HEAD') this.#stream.send(bytes, sent);
  }

  end(bytes?: Uint8Array, sent?: () => void): void {
    if (bytes !== undefined) this.write(bytes, sent);
    this.#stream.end();
  }

  abort(): void {
    this.#stream.reset('internal');
  }

  closeConnection(): void {
    this.#connection.close();
  }

  onClose(listener: () => void): void {
    this.#onClose = listener;
  }
}
