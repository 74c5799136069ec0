import { STATUS_CODES, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import {
  connectionOf,
  type Activity,
  type DisconnectCause,
  type ProtocolHandler,
  type TrackedConnection,
} from '../../connections/index.ts';
import { queueMicrotask } from '../../system/index.ts';
import { Http1Response } from './http1-response.ts';
import { RequestBody } from './request-body.ts';
import { MAX_OPEN_REQUESTS, REQUEST_HEAP_BYTES, type RequestHandler } from './request-handler.ts';

/**
 * The idle timeout of an HTTP connection. It exceeds that of most scrapers and load balancers, so
 * that they close the connection first.
 */
export const KEEP_ALIVE_MS = 65_000;
/** Heap bytes per header name or value, in addition to its text. */
const HEADER_HEAP_BYTES = 48;
/** The header size limit of Node.js's HTTP parser. */
const MAX_HEADER_BYTES = 16 * 1024;

const STATUS_OF_DISCONNECT: Readonly<Partial<Record<DisconnectCause, number>>> = {
  headers: 408,
  body: 408,
  memory: 503,
  capacity: 503,
  closing: 503,
  protocol: 400,
};

/** An HTTP/1.1 connection, as the tracker sees it. Its requests are handled one at a time. */
export class HttpConnection implements ProtocolHandler {
  protocol: 'http' | 'json' = 'http';
  readonly idleMs: number = KEEP_ALIVE_MS;
  /** Always 0, since responses are written straight to the socket. */
  readonly outputBytes = 0;
  heapBytes = 0;
  readonly tracked: TrackedConnection;
  readonly #socket: Socket;
  /** The responses that have not ended, oldest first. */
  readonly #open = new Set<ServerResponse>();
  /** The latest request, until all of its body has arrived. */
  #arriving: { readonly request: IncomingMessage; readonly body: RequestBody } | undefined =
    undefined;
  #requests = 0;
  /** The value of `#parsedBytes` when a request's headers or body last ended. */
  #markBytes = 0;
  #status: number | undefined = undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.tracked = connectionOf(socket);
    this.tracked.serve(this);
  }

  get #parsedBytes(): number {
    return this.#socket.bytesRead - this.#socket.readableLength;
  }

  /** The buffered bytes of incomplete headers. `RequestBody` counts the bytes of a body itself. */
  get inputBytes(): number {
    if (this.#arriving !== undefined) return 0;
    return Math.min(this.#parsedBytes - this.#markBytes, MAX_HEADER_BYTES);
  }

  activity(): Activity {
    const step = this.#requests;
    if (this.tracked.work.waitingBytes > 0) return { phase: 'busy', step };
    const newBytes = this.#parsedBytes - this.#markBytes;
    const { request, body } = this.#arriving ?? {};
    if (request?.complete === false && body?.isBetweenMessages === false && this.#open.size <= 1) {
      // Cap the progress that extends the deadline, or an oversized body could be sent forever.
      return { phase: 'body', step, progressBytes: Math.min(newBytes, 2 * body.maxBytes) };
    }
    if (this.#open.size > 0) return { phase: 'busy', step };
    return { phase: step === 0 || newBytes > 0 ? 'headers' : 'idle', step };
  }

  /**
   * Called when a request's headers have arrived. The request is handled once all earlier responses
   * are sent, so a client that does not read cannot make the node build more.
   */
  begin(request: IncomingMessage, response: ServerResponse, handler: RequestHandler): void {
    if (this.#open.size >= MAX_OPEN_REQUESTS) {
      this.tracked.cut('protocol', `more than ${MAX_OPEN_REQUESTS} requests wait for a response`);
    }
    if (this.#socket.destroyed) return;
    const body = new RequestBody(this.tracked, handler.maxBodyBytes(request));
    const heapBytes = request.rawHeaders.reduce(
      (sum, text) => sum + text.length + HEADER_HEAP_BYTES,
      REQUEST_HEAP_BYTES,
    );
    this.heapBytes += heapBytes;
    this.#requests += 1;
    this.#arriving = { request, body };
    this.#markBytes = this.#parsedBytes;
    this.#open.add(response);
    // Use events instead of `for await`: leaving that loop early would close the connection and
    // lose the response.
    request.on('data', (chunk: Buffer) => body.add(chunk)).on('error', () => body.discard());
    request.on('end', () => {
      body.end();
      if (this.#arriving?.request !== request) return;
      this.#arriving = undefined;
      this.#markBytes = this.#parsedBytes;
    });
    response.on('close', () => {
      this.#open.delete(response);
      this.heapBytes -= heapBytes;
      body.discard();
    });
    const exchange = { request, body, response: new Http1Response(response, this.tracked) };
    const handle = (): void => void handler.handle(exchange);
    const startPaced = (): void => void this.tracked.work.run(0, handle);
    // A pipelined response gets its socket when the previous one ends. The `socket` event fires
    // before the response can be written, hence the microtask.
    if (response.socket === null) response.once('socket', () => queueMicrotask(startPaced));
    else handle();
    this.tracked.account();
  }

  /** Handles `clientError`: the parser has rejected the input, or the client is gone. */
  failed(error: NodeJS.ErrnoException): void {
    if (error.code?.startsWith('HPE_') !== true || error.code === 'HPE_INVALID_EOF_STATE') {
      this.#socket.destroy();
      return;
    }
    if (error.code === 'HPE_HEADER_OVERFLOW') this.#status = 431;
    this.tracked.cut('protocol', error.message);
  }

  onForcedClose(cause: DisconnectCause, reason: string): void {
    const status = this.#status ?? STATUS_OF_DISCONNECT[cause];
    const [current] = this.#open;
    const hasResponded =
      current?.headersSent ?? (this.#arriving !== undefined || this.inputBytes === 0);
    if (status === undefined || hasResponded || !this.#socket.writable) return;
    const body = `${reason}\n`;
    const head = [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      'Content-Type: text/plain; charset=utf-8',
      `Content-Length: ${Buffer.byteLength(body)}`,
      'Connection: close',
    ];
    this.#socket.write(`${head.join('\r\n')}\r\n\r\n${body}`);
  }
}
