import { once } from 'node:events';
import { createServer, isIP, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { HoldfastError, messageOf } from '../base/index.ts';
import {
  certificateFault,
  ClientChains,
  formatAddress,
  isOfSecret,
  KEEP_ALIVE_DELAY_MS,
  lookupHost,
  parseAddress,
  SAME_SECRET,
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
  /** The IP addresses on which the port listens. */
  readonly hosts: Set<string> = new Set();
  isStopped = false;
  readonly #options: PortOptions;
  readonly #server: Server;
  /** One server for each address. All but the first pass their connections to `#server`. */
  readonly #listening: Server[] = [];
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

  /**
   * Listens on each address of the host that this machine has. Rejects with `HoldfastError`
   * `address-in-use` or `invalid-argument`.
   */
  async listen(): Promise<void> {
    const { where, isHttp, tracker, failed } = this.#options;
    try {
      const found = isIP(where.host) ? [{ address: where.host }] : await lookupHost(where.host);
      for (const one of found) {
        await this.add(one.address).catch((error: NodeJS.ErrnoException) => {
          const isAbsent = error.code === 'EADDRNOTAVAIL' || error.code === 'EAFNOSUPPORT';
          if (this.hosts.size === 0 && (!isAbsent || one === found.at(-1))) throw error;
          if (!isAbsent) failed?.(error);
        });
      }
    } catch (error) {
      const what = `cannot listen ${isHttp ? 'for HTTP ' : ''}on ${formatAddress(where)}`;
      const taken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
      const reason = taken ? 'another process is using that port' : messageOf(error);
      const code = taken ? 'address-in-use' : 'invalid-argument';
      throw new HoldfastError(code, `${what}: ${reason}`, { cause: error });
    }
    tracker.onPortOpen?.(this);
  }

  /** Listens on one more IP address. Resolves to false if it already does, or has stopped. */
  async add(ip: string): Promise<boolean> {
    if (this.isStopped || this.hosts.has(ip)) return false;
    const pass = (tcp: Socket): boolean => this.#server.emit('connection', tcp);
    const server = this.hosts.size === 0 ? this.#server : createServer(SOCKET_OPTIONS, pass);
    this.hosts.add(ip);
    // Without a host, Node.js listens on `::`, or on `0.0.0.0` if the kernel lacks IPv6.
    const where = { port: parseAddress(this.address).port, ...(ip !== '::' && { host: ip }) };
    // `exclusive`: the workers of `node:cluster` would otherwise share the port, and a connection
    // could reach any worker's node.
    await once(server.listen({ ...where, exclusive: true }), 'listening').catch((error) => {
      this.hosts.delete(ip);
      throw error;
    });
    this.#listening.push(server.on('error', (error) => this.#options.failed?.(error)));
    if (this.#options.tracker.isBackground) server.unref();
    if (this.isStopped) server.close();
    return true;
  }

  /** Stops accepting; resolves when every accepted connection has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.#listening.map((one) => new Promise((done) => one.close(done))));
  }

  destroyAll(): void {
    for (const { socket } of this.#open) socket.destroy();
  }

  #accept(tcp: Socket): void {
    const { tracker, tls, isHttp, accepted } = this.#options;
    const connection = tracker.accept(tcp, { isTls: tls !== undefined, isHttp });
    if (tracker.isBackground) tcp.unref();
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
      this.#endHandshake(socket)?.cut('protocol', tlsFailureText(error, tls));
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
function tlsFailureText(error: Error, tls: PortTls): string {
  const isPlain = /wrong version number|http request/.test(error.message);
  if (isPlain && isOfSecret(tls)) return `it has no secret: ${SAME_SECRET}`;
  return `TLS failed: ${isPlain ? 'a plaintext connection to a TLS port' : error.message.trim()}`;
}

function endpointsOf(socket: Socket): string {
  return `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;
}
