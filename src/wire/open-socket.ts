import { connect as connectTcp, isIP, type LookupFunction, type Socket } from 'node:net';
import type { NetConnectOpts } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { isTls } from './certificate-fault.ts';
import { formatAddress, type HostAndPort } from './address.ts';
import { lookupHost } from './host-lookup.ts';
import type { TlsInput } from './pem.ts';
import { offerKey } from './port-key.ts';
import { SECRET_HOST } from './secret-certificates.ts';
import { isOfSecret, SAME_SECRET } from './secret.ts';
import { secureOptions } from './secure-context.ts';
import { withShortPath } from './socket-path.ts';

/** After this much silence the operating system sends TCP keepalive probes. */
export const KEEP_ALIVE_DELAY_MS = 10_000;

/** Part of Node.js's error message when the peer closes the connection during the TLS handshake. */
export const ENDED_EARLY = 'disconnected before secure TLS connection';

/** Node.js's default of 250 ms for each address is less than a round trip between continents. */
const EACH_ADDRESS = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 500 };

/** The sockets that wait for the addresses of their host. */
const resolving = new WeakSet<Socket>();

/** The errors of handshakes in which the secrets differed, or one side had none. */
const secretErrors = new WeakSet<Error>();

/** The sockets that have to show a key before they are open. */
const keys = new WeakMap<Socket, string>();

/** What it takes besides its address to reach the holder of a service's store. */
export interface HolderRoute {
  /** A Unix socket that leads to this address, which is in another network. It needs no key. */
  readonly socketPath?: string | undefined;
  /** See `port-key.ts`. */
  readonly portKey?: string | undefined;
}

export type DialTarget = HostAndPort & HolderRoute;

const routes = new Map<string, HolderRoute>();

/** Sets the route to an address for the whole process. That suits only a command. */
export function setRoute(address: string, route: HolderRoute): void {
  routes.set(address, route);
}

export function hasPortKey(address: string): boolean {
  return routes.get(address)?.portKey !== undefined;
}

/**
 * Begins to connect to a node; `tls` undefined for plain TCP. Use the socket only after
 * `whenOpen`, which completes the check of the certificate.
 * @param servername the name that the node's certificate must have; by default `host`
 * @param attempt selects the address of a name that is tried first. Node.js takes the first that
 * accepts TCP, and gives all but the last little time, so retries must vary the order.
 */
export function openSocket(
  target: DialTarget,
  tls: TlsInput | undefined,
  servername?: string,
  attempt: number = 0,
): Socket {
  const route = routes.get(formatAddress(target));
  const { host, port, socketPath = route?.socketPath, portKey = route?.portKey } = target;
  const lookup: LookupFunction = (_host, _options, reply) => {
    const addresses = lookupHost(host).finally(() => resolving.delete(socket));
    addresses.then(
      (all) =>
        reply(
          null,
          all.map((_, i) => all[(attempt + i) % all.length]!),
        ),
      (error: NodeJS.ErrnoException) => reply(error, []),
    );
  };
  // Set `rejectUnauthorized` explicitly, so that the environment variable
  // NODE_TLS_REJECT_UNAUTHORIZED cannot disable the certificate check.
  const rejectUnauthorized = !isOfSecret(tls);
  const connect = (where: NetConnectOpts): Socket =>
    tls === undefined
      ? connectTcp(where)
      : connectTls({ ...secureOptions(tls), ...where, host, servername, rejectUnauthorized });
  const socket =
    socketPath === undefined
      ? connect({ host, port, lookup, ...EACH_ADDRESS })
      : withShortPath(socketPath, (path) => connect({ path }));
  if (isTls(socket)) explainSecrets(socket, isOfSecret(tls));
  if (socketPath === undefined && portKey !== undefined) keys.set(socket, portKey);
  if (socketPath === undefined && isIP(host) === 0) resolving.add(socket);
  // Nagle's algorithm is off, since it delays a small message until the previous one is
  // acknowledged.
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
}

/** Calls `opened` once a socket of `openSocket` has reached a node that it may trust. */
export function whenOpen(socket: Socket, opened: () => void): Socket {
  if (!isTls(socket)) {
    const key = keys.get(socket);
    return socket.once('connect', key === undefined ? opened : () => offerKey(socket, key, opened));
  }
  return socket.once('secureConnect', () => {
    if (socket.authorized) return opened();
    // Node.js would drop the handshake's last message, from which the node learns the reason.
    const fail = (): Socket => socket.destroy(new Error(String(socket.authorizationError)));
    socket.once('data', fail).once('end', fail).end();
  });
}

/** Rewords the errors of a handshake for users of a secret, who have seen no certificate. */
function explainSecrets(socket: TLSSocket, hasSecret: boolean): void {
  let needsSecret = false;
  socket.prependOnceListener('secure', () => {
    needsSecret = socket.getPeerCertificate()?.subject?.CN === SECRET_HOST;
  });
  socket.once('error', (error) => {
    if (hasSecret && error.message.includes(ENDED_EARLY)) {
      error.message = 'it closed the connection: it has no secret, or is stopping or overloaded';
    } else if (socket.authorizationError && (hasSecret || needsSecret)) {
      const own = hasSecret ? 'it has another secret' : 'this process has no secret';
      error.message = `${needsSecret ? own : 'it has certificates, and no secret'}: ${SAME_SECRET}`;
      secretErrors.add(error);
    }
  });
}

export function isSecretError(error: Error): boolean {
  return secretErrors.has(error);
}

export function isResolving(socket: Socket): boolean {
  return resolving.has(socket);
}

/** Names the step that a new socket of `openSocket` waits for, as the end of a timeout's error. */
export function slowStep(socket: Socket): string {
  if (isResolving(socket)) return ' (waiting for the DNS lookup)';
  if (socket.connecting) return ' (waiting for the TCP connection)';
  const isInTls = isTls(socket) && !socket.authorized;
  return ` (connected, waiting for the ${isInTls ? 'TLS' : "node's"} handshake)`;
}

/** Returns an `attempt` for a caller that keeps no count for each address. */
export function randomAttempt(environment: { random(): number }): number {
  return Math.floor(environment.random() * 2 ** 30);
}
