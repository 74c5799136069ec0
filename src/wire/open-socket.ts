import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { HostAndPort } from './address.ts';
import { lookupOptions } from './host-lookup.ts';
import type { TlsInput } from './pem.ts';
import { secureOptions } from './secure-context.ts';

/** After this much silence the operating system sends TCP keepalive probes. */
export const KEEP_ALIVE_DELAY_MS = 10_000;

/**
 * Begins to connect to a node; `tls` undefined for plain TCP.
 * @param servername the name that the node's certificate must have; by default `host`
 */
export function openSocket(
  { host, port }: HostAndPort,
  tls: TlsInput | undefined,
  servername?: string,
): Socket {
  const target = { host, port, ...lookupOptions() };
  // Set `rejectUnauthorized` explicitly, so that the environment variable
  // NODE_TLS_REJECT_UNAUTHORIZED cannot disable the certificate check.
  const socket =
    tls === undefined
      ? connectTcp(target)
      : connectTls({ ...secureOptions(tls), ...target, servername, rejectUnauthorized: true });
  // Set both on the socket, because `tls.connect` ignores them as options in Node.js 20 and 22.
  // Nagle's algorithm is off, since it delays a small message until the previous one is
  // acknowledged.
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
}
