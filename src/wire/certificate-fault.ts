/** Checks the certificate of a connection. */
import type { TLSSocket } from 'node:tls';
import { hasExpired } from './certificate-trust.ts';

/** Unlike `instanceof`, this does not load `node:tls`. */
export const isTls = (socket: object): socket is TLSSocket => 'encrypted' in socket;

/**
 * Returns why the other side's certificate is missing or untrusted; undefined if it is trusted.
 *
 * `socket.authorized` alone is not enough. Node.js sets it for every resumed TLS 1.3 session, even
 * if the first connection presented no certificate (nodejs/node issue 35317). And a resumed session
 * keeps the result of the first check, even after the certificate has expired.
 */
export function certificateFault(socket: TLSSocket): string | undefined {
  if (socket.getPeerX509Certificate() === undefined) return 'is missing';
  if (!socket.authorized) return `is not trusted (${String(socket.authorizationError)})`;
  return hasExpired(socket) ? 'is not trusted (CERT_HAS_EXPIRED)' : undefined;
}
