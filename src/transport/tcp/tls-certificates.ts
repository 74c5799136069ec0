/** Provides the certificates that `PeerVerifier` needs, from a node's TLS options and sockets. */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { certificatesIn, namesId, isTls } from '../../wire/index.ts';
import type { PeerCertificates, TlsOptions } from './options.ts';
import type { CertificateSource } from './peer-verifier.ts';

/**
 * Returns which certificates are accepted from peers, or undefined when none are required. The
 * default is `id` if this node's own certificate names its id or it has a join token, else `any`.
 */
export function ruleOf(tls: TlsOptions | undefined, id: string): PeerCertificates | undefined {
  if (tls?.requestClientCertificate !== true) return undefined;
  if (tls.peerCertificates !== undefined) return tls.peerCertificates;
  const isNamed = tls.joinToken !== undefined || namesId(new X509Certificate(tls.cert), id);
  return isNamed ? 'id' : 'any';
}

export function tlsCertificates(
  tls: TlsOptions | undefined,
  id: string,
): CertificateSource<Socket> {
  // Cache each socket's peer certificate: Node.js 20 returns a server's certificate only once.
  const shown = new WeakMap<Socket, X509Certificate>();
  return {
    rule: ruleOf(tls, id),
    joinToken: tls?.joinToken,
    own: () => certificatesIn(tls?.cert ?? '')[0],
    authorities: () => certificatesIn(tls?.ca ?? ''),
    peerCertificate: (socket) => {
      const known = shown.get(socket);
      if (known !== undefined) return known;
      if (!isTls(socket) || !socket.authorized) return undefined;
      const certificate = socket.getPeerX509Certificate();
      if (certificate !== undefined) shown.set(socket, certificate);
      return certificate;
    },
  };
}
