import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { HoldfastError } from '../base/index.ts';
import {
  certificateFault,
  ClientChains,
  formatAddress,
  KEEP_ALIVE_DELAY_MS,
  secureOptions,
  whenTrustEnds,
  type HostAndPort,
  type RenewableTexts,
} from '../wire/index.ts';
import type { TrackedConnection } from './tracked-connection.ts';
import type { ConnectionTracker } from './tracker.ts';

/** The node's TLS key, certificate and CA, in PEM format. */
export type PortTls = RenewableTexts;

export interface PortOptions {
  readonly where: HostAndPort;
  readonly tracker: ConnectionTracker;
  /** Whether the port serves only HTTP. */
  readonly isHttp: boolean;
  readonly tls: PortTls | undefined;
  /**
   * Whether to request a client certificate. The callback `accepted` must verify it, since a
   * rejection by TLS itself would give the client no reason.
   */
  readonly requestCert: boolean;
  /** The ALPN protocols to offer, in order of preference. */
  readonly protocols?: readonly string[] | undefined;
  /** Receives each new connection; on a TLS port, after the handshake. */
  readonly accepted: (connection: TrackedConnection) => void;
  /** Called when the operating system fails to accept a connection. */
  readonly failed?: (error: Error) => void;
}

const SOCKET_OPTIONS = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_DELAY_MS,
} as const;

/** A TCP or TLS port whose connections are tracked from the moment they are accepted. */
export class Port {
  readonly #options: PortOptions;
  readonly #server: Server;
  readonly #open = new Set<TrackedConnection>();
  /**
   * Connections in their TLS handshake, keyed by their endpoint addresses: nothing else links a TLS
   * socket to its underlying TCP socket.
   */
  readonly #inHandshake = new Map<string, TrackedConnection>();

  constructor(options: PortOptions) {
    this.#options = options;
    const { tls } = options;
    this.#server = tls === undefined ? createServer(SOCKET_OPTIONS) : this.#secureServer(tls);
    this.#server.on('connection', (tcp: Socket) => this.#accept(tcp));
  }

  /** `host:port`, with the port that the system chose for port 0. */
  get address(): string {
    const { where } = this.#options;
    const bound = this.#server.address();
    if (bound === null || typeof bound === 'string') return formatAddress(where);
    return formatAddress({ host: where.host, port: bound.port });
  }

  get connections(): ReadonlySet<TrackedConnection> {
    return this.#open;
  }

  /** Rejects with `HoldfastError` `address-in-use` or `invalid-argument`. */
  listen(): Promise<void> {
    const { where, isHttp } = this.#options;
    const what = `cannot listen ${isHttp ? 'for HTTP ' : ''}on ${formatAddress(where)}`;
    return new Promise((resolve, reject) => {
      const failed = (error: NodeJS.ErrnoException): void => {
        const taken = error.code === 'EADDRINUSE';
        const reason = taken ? 'another process is using that port' : error.message;
        const code = taken ? 'address-in-use' : 'invalid-argument';
        reject(new HoldfastError(code, `${what}: ${reason}`, { cause: error }));
      };
      this.#server.once('error', failed);
      // `exclusive`: the workers of `node:cluster` would otherwise share the port, and a connection
      // could reach any worker's node.
      this.#server.listen({ host: where.host, port: where.port, exclusive: true }, () => {
        this.#server.off('error', failed).on('error', (error) => this.#options.failed?.(error));
        resolve();
      });
    });
  }

  /** Stops accepting; resolves when every accepted connection has ended. */
  stop(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }

  destroyAll(): void {
    for (const { socket } of this.#open) socket.destroy();
  }

  #accept(tcp: Socket): void {
    const { tracker, tls, isHttp, accepted } = this.#options;
    const connection = tracker.accept(tcp, { isTls: tls !== undefined, isHttp });
    this.#open.add(connection);
    tcp.once('close', () => this.#open.delete(connection));
    if (tls === undefined) return accepted(connection);
    const key = endpointsOf(tcp);
    this.#inHandshake.set(key, connection);
    tcp.once('close', () => {
      if (this.#inHandshake.get(key) === connection) this.#inHandshake.delete(key);
    });
  }

  #secureServer(tls: PortTls): Server {
    const { requestCert, protocols, accepted, tracker } = this.#options;
    let inUse = secureOptions(tls);
    const server = createTlsServer({
      ...SOCKET_OPTIONS,
      ...inUse,
      requestCert,
      rejectUnauthorized: false,
      ...(protocols === undefined ? {} : { ALPNProtocols: [...protocols] }),
    });
    server.prependListener('connection', () => {
      const current = secureOptions(tls);
      if (current !== inUse) server.setSecureContext(current);
      inUse = current;
    });
    const chains = new ClientChains(server, tls);
    server.on('secureConnection', (socket) => {
      const connection = this.#endHandshake(socket);
      if (connection === undefined) {
        socket.on('error', () => undefined).destroy();
        return;
      }
      connection.secured(socket);
      const trust = chains.trustOf(socket);
      if (trust) whenTrustEnds(socket, trust, tls, (why) => connection.cut('certificate', why));
      const fault = socket.getPeerX509Certificate() && certificateFault(socket);
      if (fault !== undefined) tracker.onUntrusted?.(socket);
      accepted(connection);
    });
    server.on('tlsClientError', (error, socket) => {
      this.#endHandshake(socket)?.cut('protocol', `TLS failed: ${tlsFailureText(error)}`);
      socket.destroy();
    });
    return server;
  }

  /**
   * Removes a TLS socket's connection from `#inHandshake` and returns it; undefined if the other
   * side has already disconnected.
   */
  #endHandshake(socket: Socket): TrackedConnection | undefined {
    if (socket.remoteAddress === undefined) return undefined;
    const key = endpointsOf(socket);
    const connection = this.#inHandshake.get(key);
    this.#inHandshake.delete(key);
    return connection;
  }
}

/** Describes a failed TLS handshake by its most likely cause, or else by OpenSSL's message. */
function tlsFailureText(error: Error): string {
  if (!/wrong version number|http request/.test(error.message)) return error.message.trim();
  return 'a plaintext connection to a TLS port';
}

function endpointsOf(socket: Socket): string {
  return `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;
}
