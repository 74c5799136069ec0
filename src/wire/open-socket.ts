import { connect as connectTcp, isIP, type LookupFunction, type Socket } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';
import type { HostAndPort } from './address.ts';
import { lookupHost } from './host-lookup.ts';
import type { TlsInput } from './pem.ts';
import { secureOptions } from './secure-context.ts';

/** After this much silence the operating system sends TCP keepalive probes. */
export const KEEP_ALIVE_DELAY_MS = 10_000;
/** The words by which an error names a slow lookup. */
export const SLOW_LOOKUP = 'waiting for the DNS lookup';

/** Node.js's default of 250 ms for each address is less than a round trip between continents. */
const EACH_ADDRESS = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 500 };

/** The sockets that wait for the addresses of their host. */
const resolving = new WeakSet<Socket>();

/**
 * Begins to connect to a node; `tls` undefined for plain TCP.
 * @param servername the name that the node's certificate must have; by default `host`
 * @param attempt selects the address of a name that is tried first. Node.js takes the first that
 * accepts TCP, and gives all but the last little time, so retries must vary the order.
 */
export function openSocket(
  { host, port }: HostAndPort,
  tls: TlsInput | undefined,
  servername?: string,
  attempt: number = 0,
): Socket {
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
  const target = { host, port, lookup, ...EACH_ADDRESS };
  // Set `rejectUnauthorized` explicitly, so that the environment variable
  // NODE_TLS_REJECT_UNAUTHORIZED cannot disable the certificate check.
  const socket: Socket =
    tls === undefined
      ? connectTcp(target)
      : connectTls({ ...secureOptions(tls), ...target, servername, rejectUnauthorized: true });
  if (isIP(host) === 0) resolving.add(socket);
  // Set both on the socket, because `tls.connect` ignores them as options in Node.js 20 and 22.
  // Nagle's algorithm is off, since it delays a small message until the previous one is
  // acknowledged.
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
}

/** Names the step that a new socket of `openSocket` waits for, as the end of a timeout's error. */
export function slowStep(socket: Socket): string {
  if (resolving.has(socket)) return ` (${SLOW_LOOKUP})`;
  if (socket.connecting) return ' (waiting for the TCP connection)';
  const isInTls = socket instanceof TLSSocket && !socket.authorized;
  return ` (connected, waiting for the ${isInTls ? 'TLS' : "node's"} handshake)`;
}

/** Returns an `attempt` for a caller that keeps no count for each address. */
export function randomAttempt(environment: { random(): number }): number {
  return Math.floor(environment.random() * 2 ** 30);
}
