/** Which certificates are accepted from a node, when each node has one with its own name. */
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterEach, test } from 'node:test';
import type { NodeId } from '../../src/raft/index.ts';
import {
  RenewableTls,
  type MembersOnRecord,
  type PeerIdentity,
  type TlsOptions,
} from '../../src/transport/index.ts';
import { makeToken } from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { TcpTestNetwork, type TcpTestNode } from './support/networks.ts';
import { heartbeat, nodeId } from './support/recorder.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');

const network = new TcpTestNetwork();
afterEach(() => network.closeAll());

interface Started {
  readonly certificate?: string;
  readonly identity?: Partial<PeerIdentity>;
  /** The members that the node has on record, by id. */
  readonly members?: Readonly<Record<string, Partial<MembersOnRecord[NodeId]>>>;
  readonly tls?: Partial<TlsOptions>;
}

/** Made by `a`. */
function tokenFor(id: string, madeAt = Date.now()): string {
  const claims = { id, clusterId: 'one', members: ['a', 'b'], by: 'a', madeAt };
  return makeToken(claims, pem('a'), createPrivateKey(pem('a')));
}

/** A node of a cluster that exists. */
async function start(
  id: string,
  { certificate = id, ...more }: Started = {},
): Promise<TcpTestNode> {
  const pair = { key: pem(certificate), cert: pem(certificate), ca: pem('ca') };
  const tls = { ...pair, requestClientCertificate: true, ...more.tls };
  const node = await network.start(id, { clusterId: 'one', ...more.identity }, '127.0.0.1:0', {
    tls,
  });
  const known = Object.entries(more.members ?? {}).map(([one, member]) => {
    return [one, { address: node.address, storeId: '', ...member }];
  });
  node.recorder.members = () => Object.fromEntries(known);
  return node;
}

function dial(from: TcpTestNode, ...others: readonly TcpTestNode[]): void {
  from.transport.setPeers(new Map(others.map((one) => [one.recorder.own.id, one.address])));
}

test('[NET-42] an outsider is no peer, though its certificate names it', async () => {
  const a = await start('a', { members: { a: {}, b: {} } });
  const web = await start('web', { members: { a: {} } });
  dial(web, a);
  await until('it is told', () => web.recorder.noticed(/does not know 'web' as a member/) > 0);
  assert.deepEqual(a.recorder.seen, []);
});

test('[NET-42] a certificate that names another node is rejected by both sides', async () => {
  const a = await start('a', { members: { a: {}, b: {} } });
  const b = await start('b', { certificate: 'web', members: { a: {}, b: {} } });
  dial(a, b);
  await until('a says why', () => a.recorder.noticed(/does not name 'b'/) > 0);
  dial(b, a);
  await until('b is told', () => b.recorder.noticed(/rejected this node.*name 'b'/) > 0);
  assert.deepEqual(a.recorder.seen, []);
});

test('[NET-43] who joined while a node was away is let in on the word of others', async () => {
  const a = await start('a', { members: { a: {}, b: {} } });
  const b = await start('b', { members: { a: {}, b: {}, d: {} } });
  const d = await start('d', { members: { a: {}, b: {}, d: {} } });
  dial(d, a);
  await until('it is unknown', () => d.recorder.noticed(/does not know 'd'/) > 0);
  dial(a, b);
  await until('it is let in', () => a.recorder.hasSeen('d'));
});

test('[NET-43] others that were connected all the time are asked for who is new', async () => {
  const a = await start('a', { members: { a: {}, b: {} } });
  const b = await start('b', { members: { a: {}, b: {} } });
  dial(a, b);
  await until('they are connected', () => a.recorder.hasSeen('b'));
  const ids = ['a', 'b', 'd'].map(nodeId);
  const record = { address: b.address, storeId: '' };
  b.recorder.members = () => Object.fromEntries(ids.map((id) => [id, record]));
  const d = await start('d', { members: { a: {} } });
  dial(d, a);
  await until('it is let in', () => a.recorder.hasSeen('d'));
});

test('[NET-44] a peer admitted before a node knew its cluster is verified again', async () => {
  const d = await start('d', { identity: { clusterId: '' } });
  const a = await start('a', { members: { a: {}, d: {} } });
  const web = await start('web', { members: { d: {} } });
  dial(a, d);
  dial(web, d);
  const both = (): boolean => d.recorder.hasSeen('a') && d.recorder.hasSeen('web');
  await until('both are let in', both);
  d.recorder.own = { ...d.recorder.own, clusterId: 'one' };
  d.recorder.members = () => ({ [nodeId('a')]: { address: a.address, storeId: '' } });
  web.transport.send(heartbeat('web', 'd', 1));
  a.transport.send(heartbeat('a', 'd', 2));
  await until('one is heard', () => d.recorder.received.length > 0);
  await until('one is told', () => web.recorder.noticed(/does not know 'web'/) > 0);
  assert.deepEqual(d.recorder.rounds(), [2]);
});

test('[NET-52] a node that is being filled believes the member that let it in', async () => {
  const a = await start('a', { members: { a: {}, d: {} } });
  const c = await start('c', { members: { a: {}, d: {} } });
  const web = await start('web', { members: { d: {} } });
  const d = await start('d', { members: { a: { isAssumed: true } } });
  dial(web, d);
  await until('one is told', () => web.recorder.noticed(/does not know 'web'/) > 0);
  dial(a, d);
  await until('it is let in', () => d.recorder.hasSeen('a'));
  const record = { address: c.address, storeId: '' };
  const ids = ['a', 'c', 'd'].map(nodeId);
  a.recorder.members = () => Object.fromEntries(ids.map((id) => [id, record]));
  dial(c, d);
  dial(d, a);
  await until('others are let in on its word', () => d.recorder.hasSeen('c'));
  assert.equal(a.recorder.seen.find(({ id }) => id === 'd')?.members, '');
  assert.equal(d.recorder.hasSeen('web'), false);
});

test('[NET-52] peers from the peer list are reverified once the log names members', async () => {
  const members = { a: { isAssumed: true }, b: { isAssumed: true } };
  const d = await start('d', { members });
  const [a, b] = [
    await start('a', { members: { a: {}, d: {} } }),
    await start('b', { members: { a: {}, d: {} } }),
  ];
  dial(a, d);
  dial(b, d);
  await until('both are let in', () => d.recorder.hasSeen('a') && d.recorder.hasSeen('b'));
  d.recorder.members = () => ({ [nodeId('a')]: { address: a.address, storeId: '' } });
  b.transport.send(heartbeat('b', 'd', 1));
  a.transport.send(heartbeat('a', 'd', 2));
  await until('one is heard', () => d.recorder.received.length > 0);
  await until('one is told', () => b.recorder.noticed(/does not know 'b'/) > 0);
  assert.deepEqual(d.recorder.rounds(), [2]);
});

test('[NET-45] a token that ran out counts for the store that joined with it', async () => {
  const madeAt = Date.now() - 7_200_000;
  const joinToken = tokenFor('d', madeAt);
  const other = await start('b', { members: { a: {}, d: { storeId: 'another' } } });
  const a = await start('a', { members: { a: {}, d: { storeId: 'store-d' } } });
  const d = await start('d', { certificate: 'web', members: { a: {}, b: {} }, tls: { joinToken } });
  dial(d, a, other);
  await until('the one lets it in', () => a.recorder.hasSeen('d'));
  assert.equal(a.recorder.noticed(/'d' still needs its join token.*before a leaves/), 1);
  await until('the other does not', () => other.recorder.noticed(/valid for an hour/) > 0);
});

test('[NET-46] by the rule `address`, a certificate names the host on record', async () => {
  const tls = { peerCertificates: 'address' } as const;
  const a = await start('a', { tls, members: { b: {}, c: { address: 'c.example:1' } } });
  const [b, c] = [
    await start('b', { members: { a: {} } }),
    await start('c', { members: { a: {} } }),
  ];
  dial(b, a);
  dial(c, a);
  await until('b is let in', () => a.recorder.hasSeen('b'));
  await until('c is told', () => c.recorder.noticed(/name the host of c.example:1/) > 0);
  assert.equal(a.recorder.hasSeen('c'), false);
});

test('[NET-50] by the rule `address`, a host in the peer list will do, too', async () => {
  const tls = { peerCertificates: 'address' } as const;
  const old = { address: 'b.example:1' };
  const a = await start('a', { tls, members: { b: { ...old, listed: '127.0.0.1:1' } } });
  const other = await start('d', { tls, members: { b: { ...old, listed: 'd.example:1' } } });
  const b = await start('b', { members: { a: {}, d: {} } });
  dial(b, a, other);
  await until('it is let in', () => a.recorder.hasSeen('b'));
  await until('another is not', () => b.recorder.noticed(/name the host of b.example:1/) > 0);
});

test('[NET-47] a peer that is reached at no address is rejected', async () => {
  const [a, b] = [await network.start('a'), await network.start('b')];
  b.recorder.own = { ...b.recorder.own, address: 'nonsense' };
  dial(b, a);
  await until('it is told', () => b.recorder.noticed(/address of a node must be host:port/) > 0);
  assert.deepEqual(a.recorder.seen, []);
});

test('[NET-42] a certificate with the names of a node with a token is not enough', async () => {
  const joinToken = tokenFor('d');
  const members = { a: {}, b: {}, d: {} };
  const d = await start('d', { certificate: 'web', members, tls: { joinToken } });
  const web = await start('b', { certificate: 'web', members });
  dial(web, d);
  await until('it is told', () => web.recorder.noticed(/does not name 'b'/) > 0);
  assert.deepEqual(d.recorder.seen, []);
});

test('[NET-44] a node that joins hears a leader that needs a token', async () => {
  const joinToken = tokenFor('c');
  const members = { a: {}, c: {}, d: {} };
  const c = await start('c', { certificate: 'web', members, tls: { joinToken } });
  const d = await start('d', { identity: { clusterId: '' } });
  dial(c, d);
  await until('it is let in', () => d.recorder.hasSeen('c'));
});

test('[NET-44] a node that joins with a token believes the members that it names', async () => {
  const tls = { joinToken: tokenFor('d') };
  const d = await start('d', { identity: { clusterId: '' }, tls });
  const [a, web] = [await start('a', { members: { d: {} } }), await start('web')];
  dial(web, d);
  await until('a client is told', () => web.recorder.noticed(/not for the cluster/) > 0);
  dial(a, d);
  await until('a member is let in', () => d.recorder.hasSeen('a'));
});

test('[CONF-16] a peer may still have the certificate that this node had before', async () => {
  const [key, cert, ca] = [pem('web'), pem('web'), pem('ca')];
  const shared = new RenewableTls({ key, cert, ca, peerCertificates: 'id' });
  const identity = { clusterId: 'one' };
  const a = await network.start('a', identity, '127.0.0.1:0', { tls: shared });
  const b = await start('b', { certificate: 'web', members: { a: {}, b: {} } });
  a.recorder.members = b.recorder.members;
  const owner = { id: 'a', address: a.address };
  shared.renew({ key: pem('a'), cert: pem('a') }, owner);
  // Afterwards another authority is added.
  const authorities = `${ca}\n${pem('../renewal/ca')}`;
  shared.renew({ key: pem('a'), cert: pem('a'), ca: authorities }, owner);
  dial(b, a);
  await until('it is let in', () => a.recorder.hasSeen('b'));
});
