/** Which certificates may join as a node when clients have certificates, too. */
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, test } from 'node:test';
import {
  connect,
  Holdfast,
  joinToken,
  MemoryLogStore,
  type HoldfastNode,
  type RegistryNodeOptions,
  type ServerTls,
} from '../../src/index.ts';
import { makeToken } from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { certify } from './support/certificates.ts';
import { SETTINGS } from './support/cluster.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const ca = pem('ca');

/** The files have both, certificate and key. */
function pair(name: string): { readonly ca: string; readonly cert: string; readonly key: string } {
  return { ca, cert: pem(name), key: pem(name) };
}

let addresses: string[] = [];
let peers: Record<string, string> = {};
let log: string[] = [];
const nodes: HoldfastNode[] = [];

beforeEach(async () => {
  addresses = await freeAddresses(4);
  peers = { a: addresses[0]!, b: addresses[1]! };
  log = [];
});

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

function note(_level: string, line: string): void {
  log.push(line);
}

async function start(
  id: string,
  tls: ServerTls,
  more: Partial<RegistryNodeOptions> = {},
): Promise<void> {
  const options = {
    id,
    listen: peers[id] ?? addresses[3]!,
    peers,
    store: new MemoryLogStore(),
    tls,
  };
  nodes.push(await Holdfast.start({ ...options, settings: SETTINGS, log: note, ...more }));
}

async function found(
  certificates: Readonly<Record<string, string>> = { a: 'a', b: 'b' },
): Promise<void> {
  await Promise.all(Object.entries(certificates).map(([id, name]) => start(id, pair(name))));
}

/** Starts `d`, which a client has added. */
async function startAdded(tls: ServerTls, signal?: AbortSignal): Promise<HoldfastNode> {
  await using client = await connect({ endpoints: Object.values(peers), tls: pair('web') });
  await client.registry.put('secret', 'v');
  await client.addMember({ id: 'd', address: addresses[3]! });
  await start('d', tls, { peers: {}, ...(signal === undefined ? {} : { signal }) });
  return nodes.at(-1)!;
}

async function joins(tls: ServerTls): Promise<void> {
  const node = await startAdded(tls);
  const votes = (): boolean =>
    node.members().some(({ id, role }) => id === 'd' && role === 'voter');
  await until('it votes', votes);
  assert.equal((await node.registry.get('secret'))?.text(), 'v');
}

async function staysOutside(tls: ServerTls, reason: RegExp): Promise<void> {
  const abort = new AbortController();
  const starting = startAdded(tls, abort.signal).catch(() => undefined);
  try {
    await until(`the reason ${reason}`, () => log.some((line) => reason.test(line)));
  } finally {
    abort.abort();
  }
  const node = await starting;
  // A node that trusts none of its peers does not even start.
  if (node === undefined) return;
  const { role, lastIndex, commitIndex } = node.status();
  assert.deepEqual([role, lastIndex, commitIndex], ['joining', 0, 0]);
  await nodes.pop()!.stop();
}

test('[NODE-110] a certificate that names the node lets it join', async () => {
  await found();
  await joins(pair('d'));
});

test("[NODE-110] a client's certificate lets no node join, even an added one", async () => {
  await found();
  await staysOutside(pair('web'), /does not name 'd'/);
});

test('[NODE-111] a client cannot add itself as a node by its certificate', async () => {
  await found();
  const endpoints = Object.values(peers);
  await using client = await connect({ endpoints, tls: pair('web') });
  const adding = client.addMember({ id: 'web', address: addresses[3]! });
  await assert.rejects(adding, {
    code: 'membership-refused',
    message: /a client cannot add itself as a member/,
  });
});

test("[NODE-112] a member's join token lets in a node without a name of its own", async () => {
  await found();
  const target = { endpoints: Object.values(peers) };
  const token = await joinToken('d', { ...target, tls: pair('a') });
  await joins({ ...pair('web'), joinToken: token });
});

test("[NODE-112] a join token is for one node and one hour, and never a client's", async () => {
  await found();
  const { clusterId } = nodes[0]!.status();
  const made = (name: string, changes: object): string => {
    const known = { clusterId, members: ['a', 'b'], by: 'a' };
    const claims = { id: 'd', ...known, madeAt: Date.now(), ...changes };
    return makeToken(claims, pem(name), createPrivateKey(pem(name)));
  };
  const wrong: readonly (readonly [token: string, reason: RegExp])[] = [
    [made('web', {}), /not signed with a member's certificate/],
    [made('web', { by: 'web' }), /not signed with a member's certificate/],
    [made('a', { id: 'e' }), /is for 'e'/],
    [made('a', { clusterId: 'other' }), /join token of 'd' is not for the cluster/],
    [made('a', { madeAt: Date.now() - 3_600_000 }), /valid for an hour/],
  ];
  for (const [token, reason] of wrong)
    await staysOutside({ ...pair('web'), joinToken: token }, reason);
});

test('[NODE-113] nodes can share one certificate', async () => {
  await found({ a: 'a', b: 'a' });
  await using client = await connect({ endpoints: Object.values(peers), tls: pair('web') });
  await client.registry.put('k', 'v');
  const reported = (await client.status()).map(({ status }) => status?.open);
  assert.deepEqual(reported, [undefined, undefined]);
});

test('[NODE-113] by default, a certificate for another host does not join', async () => {
  const authority = await certify('ca');
  const forHost = async (name: string, alternativeNames: string) => {
    const { cert, key } = await certify(name, { by: authority, alternativeNames });
    return { ca: authority.cert, cert, key };
  };
  const [one, two] = [await forHost('one', 'IP:127.0.0.1'), await forHost('two', 'IP:127.0.0.1')];
  await Promise.all([start('a', one), start('b', two)]);
  await nodes[0]!.registry.put('k', 'v');
  await using neighbor = await connect({ endpoints: Object.values(peers), tls: two });
  assert.equal((await neighbor.registry.access.whoami()).login, 'guest');

  await nodes.find(({ id }) => id === 'b')!.stop();
  const abort = new AbortController();
  const wiki = await forHost('wiki', 'DNS:wiki.test');
  const starting = start('b', wiki, { signal: abort.signal }).catch(() => undefined);
  const reason = /does not name the host of .*--peer-certificates/;
  await until('the reason', () => log.some((line) => reason.test(line))).finally(() =>
    abort.abort(),
  );
  await starting;
});

test('[NODE-112] a node with a join token follows the rule of its signer', async () => {
  const authority = await certify('ca');
  const forHost = async (name: string) => {
    const { cert, key } = await certify(name, { by: authority, alternativeNames: 'IP:127.0.0.1' });
    return { ca: authority.cert, cert, key };
  };
  const one = await forHost('one');
  const two = await forHost('two');
  await Promise.all([start('a', one), start('b', two)]);
  const token = await joinToken('d', { endpoints: [peers['a']!], tls: one });
  await nodes[0]!.addMember({ id: 'd', address: addresses[3]! });
  await start('d', { ...(await forHost('three')), joinToken: token }, { peers: {} });
  const votes = () => nodes[0]!.members().some(({ id, role }) => id === 'd' && role === 'voter');
  await until('it votes', votes);
});

test('[NODE-113] the option peerCertificates replaces the default rule', async () => {
  await Promise.all(['a', 'b'].map((id) => start(id, { ...pair(id), peerCertificates: 'any' })));
  await joins(pair('web'));
  await using client = await connect({ endpoints: [peers['a']!], tls: pair('web') });
  const [first] = await client.status();
  assert.equal(first?.status?.open, 'any certificate from the CA may join as a node');
});
