/** Checks the certificate of a connection. */
import type { TLSSocket } from 'node:tls';
import { hasExpired } from './certificate-trust.ts';

/**
 * Why the other side has not presented a certificate from the right CA; undefined when it has.
 * `authorized` alone is not enough: Node.js reports it for every resumed TLS 1.3 session, even if
 * the first connection presented no certificate (nodejs/node issue 35317). A session that began
 * with a certificate keeps it, together with the result of its check, even after it has expired.
 */
export function certificateFault(socket: TLSSocket): string | undefined {
  if (socket.getPeerX509Certificate() === undefined) return 'is missing';
  if (!socket.authorized) return `is not trusted (${String(socket.authorizationError)})`;
  return hasExpired(socket) ? 'is not trusted (CERT_HAS_EXPIRED)' : undefined;
}
