import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { HostAndPort } from './address.ts';

/** After this much silence the operating system sends TCP keepalive probes. */
export const KEEP_ALIVE_DELAY_MS = 10_000;

/** Begins to connect to a node; `tls` undefined for plain TCP. */
export function openSocket(
  { host, port }: HostAndPort,
  tls: ConnectionOptions | undefined,
): Socket {
  // The certificate check is set explicitly, because the environment variable
  // NODE_TLS_REJECT_UNAUTHORIZED changes the default.
  const socket =
    tls === undefined
      ? connectTcp({ host, port })
      : connectTls({ ...tls, host, port, rejectUnauthorized: true });
  // Set on the socket, because `tls.connect` ignores both as options in Node.js 20 and 22. With
  // Nagle's algorithm, a small message waits until the one before it was acknowledged.
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
}
