/** What the certificates of members and clients allow them as clients. */
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { HoldfastError } from '../../base/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import type { PeerCertificates } from '../../transport/index.ts';
import { certificateFault, hostOf, namesHost, namesId } from '../../wire/index.ts';
import type { MemberRequest } from './socket-client.ts';

type Members = Readonly<Record<string, { readonly address: string }>>;

/** Whether the client shows the certificate of a member, where certificates name members. */
export function isMember(
  socket: Socket,
  rule: PeerCertificates | undefined,
  members: Members,
): boolean {
  const names = namesOf(socket, rule);
  return Object.entries(members).some(([id, { address }]) => names(id, address));
}

/**
 * A client that adds a node with the name in its own certificate could join as that node. A client
 * whose certificate names a member is a node already.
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
  const remedy = 'add it with another one, such as that of a member';
  return new HoldfastError('membership-refused', `${why}, and no client lets itself in: ${remedy}`);
}

/** Returns a function that tells whether the client's certificate names a node. */
function namesOf(
  socket: Socket,
  rule: PeerCertificates | undefined,
): (id: string, address: string) => boolean {
  if (rule === undefined || rule === 'any' || !(socket instanceof TLSSocket)) return () => false;
  if (certificateFault(socket) !== undefined) return () => false;
  const certificate = socket.getPeerX509Certificate()!;
  return (id, address) =>
    rule === 'id' ? namesId(certificate, id) : namesHost(certificate, hostOf(address) ?? '');
}

/**
 * The warning in `status` when every client's certificate is accepted from a node, too. Where nodes
 * need none, it matters once clients have to log in.
 */
export function openPortWarning(
  rule: PeerCertificates | undefined,
  isOpenToAll: boolean,
): Pick<StatusReport, 'open' | 'plainNodes'> {
  if (rule === 'any') return { open: 'any certificate of the authority may join as a node' };
  if (rule !== undefined) return {};
  const open = 'no certificates: whoever reaches this port can act as a node';
  return isOpenToAll ? { plainNodes: true } : { open, plainNodes: true };
}
