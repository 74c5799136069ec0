/** etcd's Cluster service. Each node is a member, with a numeric id derived from its node id. */
import type { MemberStatus } from '../../../protocol/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import { idOf, type Client } from '../node/index.ts';
import { unary, type Service } from '../services/index.ts';

export const CLUSTER: Service = {
  MemberList: unary('MemberListRequest', 'MembersResponse', memberList),
  MemberAdd: unary('MemberAddRequest', 'MembersResponse', memberAdd),
  MemberRemove: unary('MemberIdRequest', 'MembersResponse', memberRemove),
  MemberPromote: unary('MemberIdRequest', 'MembersResponse', memberPromote),
  MemberUpdate: unary('MemberUpdateRequest', 'MembersResponse', memberUpdate),
};

async function memberList(
  client: Client,
  { linearizable }: Message<'MemberListRequest'>,
  timeoutMs: number,
): Promise<Draft<'MembersResponse'>> {
  // The read is only a barrier: afterwards this node has applied every membership change that was
  // committed before the call.
  if (linearizable) {
    await client.calls.query('stats', { type: 'stats' }, 'linearizable', timeoutMs);
  }
  return members(client);
}

function members({ node, headers }: Client): Draft<'MembersResponse'> {
  const scheme = node.usesTls ? 'https' : 'http';
  const found = node.status().members.map(({ id, address, role }) => {
    const urls = [`${scheme}://${address}`];
    const isLearner = role === 'learner';
    return { ID: idOf(id), name: id, peerURLs: urls, clientURLs: urls, isLearner };
  });
  return { header: headers.at(), members: found };
}

/** @throws StatusError */
function memberWith({ node }: Client, number: bigint): MemberStatus {
  const member = node.status().members.find(({ id }) => idOf(id) === number);
  if (member === undefined) throw etcdError('memberNotFound');
  return member;
}

async function memberRemove(
  client: Client,
  { ID }: Message<'MemberIdRequest'>,
  timeoutMs: number,
): Promise<Draft<'MembersResponse'>> {
  const { id } = memberWith(client, ID);
  await client.calls.operate({ type: 'member', change: { type: 'remove', id }, timeoutMs });
  return members(client);
}

async function memberPromote(
  client: Client,
  { ID }: Message<'MemberIdRequest'>,
  timeoutMs: number,
): Promise<Draft<'MembersResponse'>> {
  const { id, role } = memberWith(client, ID);
  if (role !== 'learner') throw etcdError('notLearner');
  await client.calls.operate({ type: 'member', change: { type: 'promote', id }, timeoutMs });
  return members(client);
}

/** etcd's `MemberAdd` has no member name, but Holdfast needs the name when a node is added. */
function memberAdd(): Promise<never> {
  return reject('a new member needs a name: use `holdfast member add NAME=HOST:PORT`');
}

function memberUpdate(): Promise<never> {
  const remedy =
    'restart it with the new one in `--listen` (or `--advertise`) and in its own entry of ' +
    '`--peers`, and the others adopt it';
  return reject(`a member advertises its own address: ${remedy}`);
}

function reject(text: string): Promise<never> {
  return Promise.reject(new StatusError(StatusCode.failedPrecondition, `etcdserver: ${text}`));
}
