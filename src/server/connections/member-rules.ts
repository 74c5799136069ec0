/** Rules for client connections that depend on whether the certificate names a member. */
import type { Socket } from 'node:net';
import { HoldfastError } from '../../base/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import type { PeerCertificates } from '../../transport/index.ts';
import { certificateFault, hostOf, namesHost, namesId, isTls } from '../../wire/index.ts';
import { isOfSecret } from '../../wire/index.ts';
import type { MemberRequest } from './socket-client.ts';

type Members = Readonly<Record<string, { readonly address: string }>>;

/** The options of a service that decide what a certificate grants. */
export interface PortSecurity {
  readonly peerRule?: PeerCertificates | undefined;
  readonly tls?:
    | { readonly cert: string; readonly peerCertificates?: PeerCertificates }
    | undefined;
  readonly replica?: unknown;
}

/** Returns this node's certificate if all nodes share its names, as replicas and secrets do. */
export function sharedCertificate({ tls, replica, peerRule }: PortSecurity): string | undefined {
  const isShared = isOfSecret(tls) || (replica !== undefined && peerRule !== undefined);
  return isShared ? tls?.cert : undefined;
}

/**
 * Returns the rule by which a client's certificate logs in as a node. `address` counts only where
 * it was chosen: a client may share a member's host, and must not lose its restrictions by default.
 */
export function loginRule({ peerRule, tls }: PortSecurity): PeerCertificates | undefined {
  return peerRule === 'address' ? tls?.peerCertificates : peerRule;
}

/**
 * Whether the client presents a member's certificate. Always false if certificates do not identify
 * members.
 */
export function isMember(
  socket: Socket,
  rule: PeerCertificates | undefined,
  members: Members,
): boolean {
  const names = namesOf(socket, rule);
  return Object.entries(members).some(([id, { address }]) => names(id, address));
}

/**
 * Rejects adding a node that the client's own certificate names, since the client could then join
 * as that node. A client whose certificate names a member is already a node, and is exempt.
 */
export function checkOwnMember(
  { change }: MemberRequest,
  socket: Socket,
  rule: PeerCertificates | undefined,
  members: Members,
): HoldfastError | undefined {
  if (change.type !== 'add') return undefined;
  const { id, address } = change;
  if (!namesOf(socket, rule)(id, address) || isMember(socket, rule, members)) return undefined;
  const why = `your own certificate names ${rule === 'id' ? id : address}`;
  const remedy = 'send this request with another certificate, such as that of a member';
  return new HoldfastError(
    'membership-refused',
    `${why}, and a client cannot add itself as a member: ${remedy}`,
  );
}

/** Returns a function that checks whether the client's certificate names a node. */
function namesOf(
  socket: Socket,
  rule: PeerCertificates | undefined,
): (id: string, address: string) => boolean {
  if (rule === undefined || rule === 'any' || !isTls(socket)) return () => false;
  if (certificateFault(socket) !== undefined) return () => false;
  const certificate = socket.getPeerX509Certificate()!;
  return (id, address) =>
    rule === 'id' ? namesId(certificate, id) : namesHost(certificate, hostOf(address) ?? '');
}

/**
 * Returns the warning for `status` if a client could pose as a node: every certificate of the CA is
 * accepted from nodes, nodes need none, or all have one secret. The last two appear only once
 * authentication is enabled.
 */
export function openPortWarning(
  { peerRule: rule, tls }: PortSecurity,
  isOpenToAll: boolean,
): Pick<StatusReport, 'open' | 'plainNodes'> {
  if (rule === 'any') return { open: 'any certificate from the CA may join as a node' };
  if (isOfSecret(tls) && !isOpenToAll) return { open: 'whoever has the secret needs no login' };
  if (rule !== undefined) return {};
  const open = 'no certificates: anyone who reaches this port can act as a node; set up TLS';
  return isOpenToAll ? { plainNodes: true } : { open, plainNodes: true };
}
