import { connect as connectTcp, isIP, type LookupFunction, type Socket } from 'node:net';
import type { NetConnectOpts } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { isTls } from './certificate-fault.ts';
import { formatAddress, type HostAndPort } from './address.ts';
import { lookupHost } from './host-lookup.ts';
import type { TlsInput } from './pem.ts';
import { SECRET_HOST } from './secret-certificates.ts';
import { isOfSecret, SAME_SECRET } from './secret.ts';
import { secureOptions } from './secure-context.ts';
import { withShortPath } from './socket-path.ts';

/** After this much silence the operating system sends TCP keepalive probes. */
export const KEEP_ALIVE_DELAY_MS = 10_000;
/** The words by which an error names a slow lookup. */
export const SLOW_LOOKUP = 'waiting for the DNS lookup';

/** Part of Node.js's error message when the peer closes the connection during the TLS handshake. */
export const ENDED_EARLY = 'disconnected before secure TLS connection';

/** Node.js's default of 250 ms for each address is less than a round trip between continents. */
const EACH_ADDRESS = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 500 };

/** The sockets that wait for the addresses of their host. */
const resolving = new WeakSet<Socket>();

export interface DialTarget extends HostAndPort {
  /** A Unix socket that leads to this address, which is in another network. */
  readonly socketPath?: string | undefined;
}

const routes = new Map<string, string | undefined>();

/**
 * Sets the `socketPath` of an address for the whole process. That suits only a command, which uses
 * one cluster.
 */
export function routeThroughSocket(address: string, socketPath: string | undefined): void {
  routes.set(address, socketPath);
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
  const { host, port, socketPath = routes.get(formatAddress(target)) } = target;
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
  if (socketPath === undefined && isIP(host) === 0) resolving.add(socket);
  // Set both on the socket, because `tls.connect` ignores them as options in Node.js 20 and 22.
  // Nagle's algorithm is off, since it delays a small message until the previous one is
  // acknowledged.
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
}

/** Calls `opened` once a socket of `openSocket` has reached a node that it may trust. */
export function whenOpen(socket: Socket, opened: () => void): Socket {
  if (!isTls(socket)) return socket.once('connect', opened);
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
    }
  });
}

/** Names the step that a new socket of `openSocket` waits for, as the end of a timeout's error. */
export function slowStep(socket: Socket): string {
  if (resolving.has(socket)) return ` (${SLOW_LOOKUP})`;
  if (socket.connecting) return ' (waiting for the TCP connection)';
  const isInTls = isTls(socket) && !socket.authorized;
  return ` (connected, waiting for the ${isInTls ? 'TLS' : "node's"} handshake)`;
}

/** Returns an `attempt` for a caller that keeps no count for each address. */
export function randomAttempt(environment: { random(): number }): number {
  return Math.floor(environment.random() * 2 ** 30);
}
