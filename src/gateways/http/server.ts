import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { HoldfastError, messageOf, type Outcome } from '../../base/index.ts';
import { connectionOf, type HttpRequest } from '../../connections/index.ts';
import { Connections, type RequestsOf } from '../http2/index.ts';
import { speaksHttp2 } from '../../wire/index.ts';
import { http2Requests } from './http2-requests.ts';
import type { HttpNode } from './http-node.ts';
import type { MountedApi } from './mounted-api.ts';
import { HttpError, send, text, type Reply } from './reply.ts';
import { HttpConnection, KEEP_ALIVE_MS } from './http-connection.ts';
import { readPaced } from './paced-reading.ts';
import { MAX_BODY_BYTES } from './request-body.ts';
import { MAX_OPEN_REQUESTS, type Exchange, type RequestHandler } from './request-handler.ts';
import { loginError, type Principal } from './auth/principal.ts';
import { authorizeRequest, unauthenticatedError, type Right } from './rights.ts';
import { mayReadMetrics, NEEDS_METRICS_TOKEN } from './rights.ts';
import { routeOf, type Shown } from './routes.ts';
import { LiveData } from './ui/live-data.ts';

export interface HttpApiOptions {
  /** Host names of this node, without ports. */
  readonly names: readonly string[];
  /** Which routes are enabled; all by default. */
  readonly shown?: Shown;
  /** The version of etcd that `/version` reports. */
  readonly etcdVersion?: string;
  readonly mounted?: MountedApi | undefined;
  /** The bearer tokens of which `/metrics` requires one; it is open without this option. */
  readonly metricsTokens?: readonly string[] | undefined;
  /** Probes and metrics wait for its result. */
  readonly beforeProbe?: (() => Promise<void>) | undefined;
  readonly log: (level: 'info' | 'warn' | 'error', line: string) => void;
}

const HTTP2_LIMITS = { maxStreams: MAX_OPEN_REQUESTS, maxHeaderBytes: 16 * 1024 } as const;

/**
 * Serves the HTTP requests for one node, from the moment the process listens. `serve` receives the
 * connections, from the node's own port or from a separate one.
 */
export class HttpApiServer implements RequestHandler {
  readonly #options: HttpApiOptions;
  readonly #server: Server;
  readonly #connections = new Map<Socket, HttpConnection>();
  /** The HTTP/2 connections. Unused with a mounted API, which manages them itself. */
  readonly #http2 = new Connections(HTTP2_LIMITS);
  #isClosed = false;
  /** The node; undefined until it has joined its cluster. */
  #node: HttpNode | undefined = undefined;
  #live: LiveData | undefined = undefined;
  #preparing: () => string | undefined = () => undefined;

  constructor(options: HttpApiOptions) {
    this.#options = options;
    // This server never listens, and enforces no timeouts: the connection tracker does that.
    // `keepAliveTimeout` only sets the header `Keep-Alive`.
    this.#server = createServer({ keepAliveTimeout: KEEP_ALIVE_MS }, (request, response) => {
      this.#connections.get(request.socket)?.begin(request, response, this);
    });
    this.#server.on('timeout', () => undefined);
    this.#server.on('clientError', (error, socket) => {
      this.#connections.get(socket as Socket)?.failed(error);
    });
    this.#server.on('connect', ({ socket }: IncomingMessage) => {
      this.#connections
        .get(socket)
        ?.tracked.cut('protocol', 'it sent CONNECT, but this port is not a proxy');
    });
  }

  /**
   * Registers a callback that describes the node's startup work, for use until `started` is called.
   */
  starting(preparing: () => string | undefined): void {
    this.#preparing = preparing;
  }

  /**
   * Starts serving a node that has joined its cluster. A replica calls this whenever its node
   * changes.
   */
  started(node: HttpNode): void {
    this.#live?.close();
    this.#node = node;
    if ((this.#options.shown ?? 'page') === 'page') this.#live = new LiveData(node);
  }

  /** Takes over a tracked connection, whose next bytes are a request. */
  serve(socket: Socket): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    if (speaksHttp2(socket) || (socket instanceof TLSSocket && socket.alpnProtocol === 'h2')) {
      this.#serveHttp2(socket);
      return;
    }
    const connection = new HttpConnection(socket);
    this.#connections.set(socket, connection);
    socket.once('close', () => this.#connections.delete(socket));
    this.#server.emit('connection', socket);
    readPaced(socket, connection.tracked.work);
  }

  /** Closes all connections, each once its client has read what was sent. */
  close(): void {
    this.#isClosed = true;
    this.#live?.close();
    void this.#http2.close();
    for (const socket of this.#connections.keys()) socket.destroySoon();
  }

  maxBodyBytes({ url = '' }: HttpRequest): number {
    const { mounted } = this.#options;
    return mounted?.owns(url) === true ? mounted.maxBodyBytes : MAX_BODY_BYTES;
  }

  async handle(exchange: Exchange): Promise<void> {
    const reply = await this.#reply(exchange);
    if (reply !== undefined) send(exchange.response, reply);
  }

  #serveHttp2(socket: Socket): void {
    const requestsOf: RequestsOf = (connection) => http2Requests(connection, this);
    const { mounted } = this.#options;
    if (mounted !== undefined) return mounted.serveHttp2(socket, requestsOf);
    this.#http2.serve(socket, (connection) => {
      connection.protocol = 'http';
      connection.sendSettings();
      return { stream: requestsOf(connection), closed: () => undefined };
    });
  }

  /** Routes a request, and returns its reply; undefined if the mounted API responds itself. */
  async #reply(exchange: Exchange): Promise<Reply | undefined> {
    const { request, body } = exchange;
    let principal: Principal | undefined;
    try {
      const { path, query } = targetOf(request);
      const { mounted, names, shown = 'page' } = this.#options;
      if (mounted?.owns(path) === true) {
        authorizeRequest(request, 'guest', names);
        const connection = this.#connections.get(request.socket);
        if (connection !== undefined) connection.protocol = 'json';
        // Ignore the result of `admit`: the mounted API (etcd's) reports a rejected connection in
        // its own format.
        connectionOf(request.socket).admit();
        await mounted.handle(path, exchange);
        return undefined;
      }
      const route = routeOf(request.method ?? '', path, shown);
      const trust = authorizeRequest(request, route.right, names);
      const { beforeProbe, metricsTokens } = this.#options;
      if (route.right === 'metrics' && !mayReadMetrics(request, metricsTokens))
        throw new HttpError(401, NEEDS_METRICS_TOKEN);
      if (beforeProbe && (route.right === 'probe' || route.right === 'metrics'))
        await beforeProbe();
      const live = this.#live;
      if (NEED_LOGIN.has(route.right)) principal = await live?.principals.of(request, trust);
      if (live === undefined && trust === 'stranger') throw unauthenticatedError();
      if (route.right === 'cluster' && principal?.isKnown === false) throw loginError();
      const preparing = this.#preparing();
      return await route.handle({
        node: this.#node,
        preparing,
        etcdVersion: this.#options.etcdVersion,
        live,
        principal,
        query,
        request,
        body,
      });
    } catch (error) {
      const status = statusOf(error, principal);
      if (status === 500) this.#options.log('error', `HTTP request failed: ${messageOf(error)}`);
      const headers = error instanceof HttpError ? error.headers : undefined;
      // Use `Bearer`, since `Basic` would make browsers show their own password dialog.
      const more = status === 401 ? { 'www-authenticate': 'Bearer' } : undefined;
      const outcome = { 'holdfast-outcome': outcomeOf(error) };
      return text(status, messageOf(error), { ...(headers ?? more), ...outcome });
    }
  }
}

const NEED_LOGIN: ReadonlySet<Right> = new Set(['cluster', 'view', 'change']);

/**
 * Parses the request target. A proxy may send an absolute URL, and `OPTIONS *` means the server.
 */
function targetOf({ url = '/', method }: HttpRequest): {
  readonly path: string;
  readonly query: URLSearchParams;
} {
  if (url === '*' && method === 'OPTIONS') return { path: url, query: new URLSearchParams() };
  const whole = url.startsWith('/') ? `http://node${url}` : url;
  if (!/^https?:/i.test(whole) || !URL.canParse(whole))
    throw new HttpError(400, 'invalid request path');
  const { pathname: path, searchParams: query } = new URL(whole);
  return { path, query };
}

const STATUS: Readonly<Partial<Record<HoldfastError['code'], number>>> = {
  'invalid-argument': 400,
  'invalid-command': 400,
  'invalid-key': 400,
  'too-large': 413,
  'no-such-machine': 404,
  'wrong-version': 409,
  locked: 409,
  'not-held': 409,
  'not-found': 409,
  compacted: 410,
  overloaded: 429,
  'not-logged-in': 401,
  denied: 403,
  'state-full': 507,
  timeout: 504,
  'no-quorum': 503,
  'no-leader': 503,
  stopped: 503,
  closed: 503,
  quarantined: 503,
};

function outcomeOf(error: unknown): Outcome {
  if (error instanceof HoldfastError) return error.outcome;
  return error instanceof HttpError ? 'not-applied' : 'unknown';
}

function statusOf(error: unknown, principal: Principal | undefined): number {
  if (error instanceof HttpError) return error.status;
  // Return 401 instead of 403, since an anonymous user may have the permission after logging in.
  if (error instanceof HoldfastError && error.code === 'denied' && principal?.isKnown === false) {
    return 401;
  }
  return error instanceof HoldfastError ? (STATUS[error.code] ?? 500) : 500;
}
