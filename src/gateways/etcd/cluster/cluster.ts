/** etcd's service Cluster. Its members are the nodes, each under a number made of its id. */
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
  // The members that this node knows now are those of the time of the call, or later ones.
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

/** Clients of etcd do not name a member before it starts. Nodes have their names from then on. */
function memberAdd(): Promise<never> {
  return reject('a new member needs a name: use `holdfast member add NAME=HOST:PORT`');
}

function memberUpdate(): Promise<never> {
  return reject('a member announces its address itself: restart it with another `--listen`');
}

function reject(text: string): Promise<never> {
  return Promise.reject(new StatusError(StatusCode.failedPrecondition, `etcdserver: ${text}`));
}
