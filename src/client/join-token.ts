/** Creates join tokens with a member's certificate. */
import { createPrivateKey } from 'node:crypto';
import { HoldfastError } from '../base/index.ts';
import { nodeIdSchema, type MemberStatus, type StatusReport } from '../protocol/index.ts';
import { dateNow } from '../system/index.ts';
import { certificatesIn, hostOf, makeToken, namesHost, namesId, readTls } from '../wire/index.ts';
import { statusOf } from './connect.ts';
import type { ConnectOptions } from './api/connect.ts';

/**
 * Creates a token that lets one node join the cluster within one hour, although its certificate
 * does not name it. Pass the token to the node as `tls.joinToken` of `Holdfast.start`.
 * `options.tls` must contain the certificate and key of a member. The key signs the token in this
 * process; the cluster is only asked for its id and members.
 *
 * The node also needs the token when it reconnects. The token is valid only while the member that
 * signed it belongs to the cluster, so soon give the node a certificate that names it.
 *
 * @throws HoldfastError `invalid-argument` for invalid options, `wrong-certificate` if the
 * certificate belongs to no member, `connection-lost` if no endpoint responds.
 */
export async function joinToken(id: string, options: ConnectOptions): Promise<string> {
  const named = nodeIdSchema.safeParse(id);
  if (!named.success) throw new HoldfastError('invalid-argument', named.error.issues[0]!.message);
  if (options.tls?.cert === undefined || options.tls.key === undefined) {
    const remedy = 'give the certificate and key of an existing node (--tls-cert, --tls-key)';
    const text = `a join token is signed with a member's key: ${remedy}`;
    throw new HoldfastError('invalid-argument', text);
  }
  const { clusterId, members } = await statusIn(options);
  const { cert = '', key = '' } = readTls(options.tls);
  const by = memberIn(cert, members);
  if (by === undefined) {
    const rule = "a join token needs a member's certificate, but yours names no member";
    throw new HoldfastError('wrong-certificate', `${rule}: use a node's certificate and key`);
  }
  const ids = members.map((member) => member.id);
  const claims = { id, clusterId, members: ids, by: by.id, madeAt: dateNow() };
  return makeToken(claims, cert, createPrivateKey(key));
}

/** Finds the member that a certificate belongs to, by the member's id, else by its host name. */
function memberIn(cert: string, members: readonly MemberStatus[]): MemberStatus | undefined {
  const [own] = certificatesIn(cert);
  if (own === undefined) return undefined;
  const isAt = ({ address }: MemberStatus): boolean => namesHost(own, hostOf(address) ?? '');
  return members.find(({ id }) => namesId(own, id)) ?? members.find(isAt);
}

async function statusIn(options: ConnectOptions): Promise<StatusReport> {
  const statuses = await statusOf(options);
  const found = statuses.find(({ status }) => status !== undefined && status.clusterId !== '');
  if (found?.status !== undefined) return found.status;
  const reasons = statuses.map(
    ({ endpoint, error }) => `${endpoint}: ${error ?? 'in no cluster yet'}`,
  );
  throw new HoldfastError(
    'connection-lost',
    `no endpoint returned a cluster id: ${reasons.join('; ')}`,
  );
}
