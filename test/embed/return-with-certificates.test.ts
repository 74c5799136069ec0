/** Nodes with their own certificates rejoin with an empty store, whatever the log begins with. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, test } from 'node:test';
import {
  Holdfast,
  MemoryLogStore,
  type HoldfastNode,
  type RegistryNodeOptions,
  type ServerTls,
} from '../../src/index.ts';
import { thirdOf } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const ca = pem('ca');
const INITIAL_MEMBERS = ['a', 'b', 'c'];
const RULES = ['id', 'address', 'any'] as const;

let listen: Readonly<Record<string, string>> = {};
const nodes = new Map<string, HoldfastNode>();

beforeEach(async () => {
  const addresses = await freeAddresses(4);
  listen = Object.fromEntries(['a', 'b', 'c', 'd'].map((id, i) => [id, addresses[i]!]));
});

afterEach(async () => {
  await Promise.all([...nodes.values()].map((node) => node.stop()));
  nodes.clear();
});

async function start(
  id: string,
  initialMembers: readonly string[],
  peerCertificates: ServerTls['peerCertificates'],
  settings: RegistryNodeOptions['settings'] = {},
  store = new MemoryLogStore(),
): Promise<HoldfastNode> {
  const node = await Holdfast.start({
    id,
    listen: listen[id]!,
    peers: Object.fromEntries(initialMembers.map((one) => [one, listen[one]!])),
    store,
    tls: { ca, cert: pem(id), key: pem(id), ...(peerCertificates && { peerCertificates }) },
    settings: { ...SETTINGS, ...settings },
    // The first call waits for the handshakes and the election of three nodes on one busy thread.
    registry: { requestTimeout: '60s' },
  });
  nodes.set(id, node);
  return node;
}

/** Waits until the log of every node begins with a snapshot. */
async function takeSnapshots(): Promise<void> {
  const [one] = nodes.values();
  await one!.registry.put('k', 'kept');
  for (const node of nodes.values()) {
    await until('a snapshot is saved', async () => (await node.saveSnapshot()) > 0);
  }
}

async function votes(id: string): Promise<void> {
  await until(`${id} votes`, () => {
    const { role, membership, storeId } = nodes.get(id)!.status();
    const isVoter = membership?.voters.includes(id as never) === true;
    return role !== 'joining' && isVoter && membership.members[id as never]?.storeId === storeId;
  });
  const found = await nodes.get(id)!.registry.get('k', { consistency: 'local' });
  assert.equal(found?.text(), 'kept');
}

for (const rule of thirdOf(RULES)) {
  test(`[NODE-114] after a snapshot, empty nodes get in by the rule ${rule}`, async () => {
    const settings = { trailingEntries: 1 };
    await Promise.all(INITIAL_MEMBERS.map((id) => start(id, INITIAL_MEMBERS, rule, settings)));
    await takeSnapshots();
    // A lost disk.
    await nodes.get('b')!.stop();
    await start('b', INITIAL_MEMBERS, rule, settings);
    await votes('b');
    await nodes.get('a')!.reinstall('c');
    await votes('c');
    await nodes.get('a')!.addMember({ id: 'd', address: listen.d! });
    await start('d', [], rule, settings);
    await votes('d');
  });
}

test('[NODE-114] a node joins though none of the initial members is left', async () => {
  const store = new MemoryLogStore();
  const alone = await start('a', ['a'], 'id', {}, store);
  await alone.registry.put('k', 'kept');
  await alone.stop();
  const a = await start('a', [], 'id', {}, store);
  await a.addMember({ id: 'b', address: listen.b! });
  const b = await start('b', [], 'id');
  await votes('b');
  await b.removeMember('a');
  await a.stop();
  nodes.delete('a');
  await b.addMember({ id: 'c', address: listen.c! });
  await start('c', [], 'id');
  await votes('c');
});

test('[TREE-58] a node that the others would not let in again is not emptied', async () => {
  const [a, b] = await Promise.all(INITIAL_MEMBERS.map((id) => start(id, INITIAL_MEMBERS, 'id')));
  await a!.registry.put('k', 'kept');
  const { storeId } = a!.status();
  // Existing connections stay open, but no other node trusts the new CA.
  const [own, other] = [pem('a'), pem('../renewal/first')];
  a!.renewCertificates({ cert: other, key: other, ca: ca + pem('../renewal/ca') });
  const error = await failure(a!.reinstall('a'));
  assert.equal(error.code, 'membership-refused');
  assert.match(error.message, /would fail to rejoin, because b .*certificate is not trusted/);
  assert.equal(a!.status().storeId, storeId);
  assert.equal((await a!.registry.get('k'))?.text(), 'kept');
  a!.renewCertificates({ cert: own, key: own });
  await b!.reinstall('a');
  await votes('a');
});
