/** Gives a service's client in this process the identity that it would have on the node's port. */
import { X509Certificate } from 'node:crypto';
import { NODE } from '../../registry/index.ts';
import { certificateNames, type ClientProgram } from '../../wire/index.ts';
import type { ConnectedClient } from '../requests/connected-client.ts';
import { sharedCertificate, type PortSecurity } from './member-rules.ts';

interface OwnClient {
  readonly client: ConnectedClient;
  /** Undefined for a guest, who may log in later. */
  readonly login: number | undefined;
}

/** Returns undefined if only a TLS handshake can decide what the client's certificate grants. */
export function ownClient(
  port: PortSecurity,
  program: ClientProgram | undefined,
): OwnClient | undefined {
  const client = { address: undefined, program, certificateNames: [], failsOver: true };
  if (port.peerRule === undefined) return { client, login: undefined };
  const shared = sharedCertificate(port);
  if (shared === undefined) return undefined;
  const names = certificateNames(new X509Certificate(shared));
  return { client: { ...client, certificateNames: names }, login: NODE };
}
