/** Provides the certificates that `PeerVerifier` needs, from a node's TLS options and sockets. */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { certificatesIn, namesId, isTls, readToken } from '../../wire/index.ts';
import type { PeerCertificates, TlsOptions } from './options.ts';
import type { CertificateSource } from './peer-verifier.ts';

/**
 * Returns which certificates are accepted from peers, or undefined when none are required. The
 * default is `id` if a member's certificate names its id, and otherwise `address`. That member is
 * the signer of the join token, or else this node.
 */
export function ruleOf(tls: TlsOptions | undefined, id: string): PeerCertificates | undefined {
  if (tls?.requestClientCertificate !== true) return undefined;
  if (tls.peerCertificates !== undefined) return tls.peerCertificates;
  const token = readToken(tls.joinToken ?? '');
  const certificate = token?.certificates[0] ?? new X509Certificate(tls.cert);
  return namesId(certificate, token?.by ?? id) ? 'id' : 'address';
}

export function tlsCertificates(
  tls: TlsOptions | undefined,
  id: string,
): CertificateSource<Socket> {
  return {
    rule: ruleOf(tls, id),
    joinToken: tls?.joinToken,
    own: () => certificatesIn(tls?.cert ?? '')[0],
    authorities: () => certificatesIn(tls?.ca ?? ''),
    peerCertificate: (socket) =>
      isTls(socket) && socket.authorized ? socket.getPeerX509Certificate() : undefined,
  };
}
