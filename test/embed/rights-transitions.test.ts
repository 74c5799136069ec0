/** Permissions hold while a node restarts, starts empty, or is reinstalled. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import {
  connect,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  type HoldfastNode,
} from '../../src/index.ts';
import { diagnoseNode } from '../../src/client/connect.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

/** A node that waits for a leader does not respond, so calls that should fail get little time. */
const IN_VAIN_MS = 500;
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Fills a cluster, saves a snapshot at node `a`, changes permissions, and stops all nodes. Then
 * starts `a` alone, which cannot apply the log behind its snapshot. After a `crash` it has no newer
 * snapshot than that.
 */
async function restartedAlone(
  before: (node: HoldfastNode) => Promise<void>,
  behindSnapshot: (node: HoldfastNode) => Promise<void>,
  end: 'crash' | 'stop' = 'crash',
): Promise<HoldfastNode> {
  const store = new MemoryLogStore();
  await using cluster = await startCluster((id) => (id === 'a' ? { store, log: () => {} } : {}));
  const node = cluster.nodes[0]!;
  await node.registry.put('pay/key', 'secret');
  await node.registry.access.addUser('ops', { roles: ['root'] });
  await node.registry.access.createToken('ops');
  await before(node);
  await node.registry.revision();
  await node.saveSnapshot();
  await behindSnapshot(node);
  await node.registry.revision();
  const saving = mock.method(store, 'saveSnapshot');
  if (end === 'crash') saving.mock.mockImplementation(() => Promise.reject(new Error('no power')));
  // As the leader, it has applied the end of its own session when it saves its last snapshot.
  if (node.status().role !== 'leader') await node.transfer('a');
  await node.stop();
  await cluster[Symbol.asyncDispose]();
  saving.mock.restore();
  const [a, b, c] = cluster.endpoints as [string, string, string];
  const gateways = { etcd: true, http: true };
  return await Holdfast.start({
    id: 'a',
    peers: { a, b, c },
    insecure: true,
    store,
    settings: SETTINGS,
    ...gateways,
  });
}

/** The entry points at which a client gets data that requires permissions. */
async function waysIn(address: string, timeout: number, token?: string): Promise<string[]> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const http = async (path: string, body?: object): Promise<boolean> => {
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://${address}${path}`, { headers, ...post });
    await response.text();
    return response.ok;
  };
  const native = async (use: (client: Client) => Promise<unknown>): Promise<boolean> => {
    const login = token === undefined ? {} : { token };
    await using client = await connect({ endpoints: [address], requestTimeout: timeout, ...login });
    await use(client);
    return true;
  };
  const local = { consistency: 'local', timeout } as const;
  const tried = Object.entries({
    read: native(({ registry }) => registry.get('pay/key', local)),
    watch: native(async ({ registry }) => {
      const signal = AbortSignal.timeout(timeout);
      const events = registry.watch({ prefix: 'pay/', from: 1, signal });
      if ((await events[Symbol.asyncIterator]().next()).done === true) throw rejected();
    }),
    quarantine: native((client) => client.endQuarantine('a', { timeout })),
    etcd: http('/v3/kv/range', { key: base64('pay/key'), serializable: true }),
    page: http('/ui/keys'),
    cluster: http('/ui/pulse'),
  });
  const results = await Promise.all(tried.map(([, result]) => result.catch(isRejection)));
  return tried.flatMap(([way], i) => (results[i] === true ? [way] : []));
}

type Client = Awaited<ReturnType<typeof connect>>;

function rejected(): HoldfastError {
  return new HoldfastError('timeout', 'no event arrived');
}

function isRejection(error: unknown): false {
  if (error instanceof HoldfastError) return false;
  throw error;
}

const nothing = (): Promise<void> => Promise.resolve();
const close = (node: HoldfastNode): Promise<void> => node.registry.access.enableAuth();
const ALL_WAYS = ['read', 'watch', 'quarantine', 'etcd', 'page', 'cluster'];
/** Keys are not read from a state that may be older than before the restart: see [NODE-983]. */
const WAYS_BEFORE_REPLAY = ['watch', 'quarantine', 'cluster'];

/** `npm run test:long` runs it. */
const skip = process.env['HOLDFAST_LONG'] === undefined;

test('[SM-153] a restarted node stays closed without a leader', async () => {
  await using node = await restartedAlone(nothing, close);
  assert.deepEqual(await waysIn(node.address, IN_VAIN_MS), []);
  assert.equal((await fetch(`http://${node.address}/metrics`)).status, 200);
});

test('[SM-153] a restarted node rejects a token that was removed', { skip }, async () => {
  let made = { id: 0, token: '' };
  const create = async (node: HoldfastNode): Promise<void> => {
    made = await node.registry.access.createToken('ops');
    await close(node);
  };
  const remove = ({ registry }: HoldfastNode): Promise<void> =>
    registry.access.removeLogin(made.id);
  await using node = await restartedAlone(create, remove);
  assert.deepEqual(await waysIn(node.address, IN_VAIN_MS, made.token), []);
});

test('[SM-153] a restarted node serves users if its log changes no rights', { skip }, async () => {
  let token = '';
  const create = async (node: HoldfastNode): Promise<void> => {
    ({ token } = await node.registry.access.createToken('ops'));
    await close(node);
  };
  await using node = await restartedAlone(create, async ({ registry }) => {
    await registry.put('pay/other', '');
  });
  assert.deepEqual(await waysIn(node.address, 3_000, token), WAYS_BEFORE_REPLAY);
  assert.deepEqual(await waysIn(node.address, IN_VAIN_MS), []);
});

test('[SM-153] a node that was stopped in order serves its users without a leader', async () => {
  let token = '';
  const createAndClose = async (node: HoldfastNode): Promise<void> => {
    ({ token } = await node.registry.access.createToken('ops'));
    await close(node);
  };
  await using node = await restartedAlone(nothing, createAndClose, 'stop');
  assert.deepEqual(await waysIn(node.address, 3_000, token), ALL_WAYS);
  assert.deepEqual(await waysIn(node.address, IN_VAIN_MS), []);
});

test('[SM-153] a restarted node serves all clients if access stays open', async () => {
  await using node = await restartedAlone(nothing, ({ registry }) =>
    registry.access.addRole('new'),
  );
  assert.deepEqual(await waysIn(node.address, 3_000), WAYS_BEFORE_REPLAY);
});

test('[SM-153] a node with an empty store admits no client before it is filled', async () => {
  const [listen, other] = (await freeAddresses(2)) as [string, string];
  const controller = new AbortController();
  const { signal } = controller;
  const peers = { a: listen, b: other };
  const store = new MemoryLogStore();
  const starting = Holdfast.start({ id: 'a', listen, peers, store, settings: SETTINGS, signal });
  await (await connect({ endpoints: [listen] })).close();
  await assert.rejects(diagnoseNode({ endpoints: [listen] }, { type: 'configuration' }), {
    code: 'no-leader',
    message: /until it has received users and roles from a leader/,
  });
  controller.abort();
  await assert.rejects(starting, { code: 'aborted' });
});

test('[SM-154] a session from before the rise of the level is not that of guests', async () => {
  const stores = new Map(['a', 'b', 'c'].map((id) => [id, new MemoryLogStore()]));
  // A cluster that is restarted before its first election begins at the first level.
  const slow = { ...SETTINGS, electionTimeoutMs: 60_000 };
  const bootstrapped = await startCluster((id) => ({ store: stores.get(id)!, settings: slow }));
  await bootstrapped[Symbol.asyncDispose]();
  const held = (id: string): object => ({ store: stores.get(id)!, holdLevel: true });
  await using cluster = await startCluster(held, bootstrapped.endpoints);
  const node = cluster.nodes[0]!;
  await using guest = await connect({ endpoints: [node.address] });
  const lock = await node.registry.acquire('scheduler');
  const ofGuest = await guest.registry.openSession();
  assert.equal(node.status().level?.level, 1);
  await node.raiseLevel();
  const { access } = node.registry;
  await access.addRole('public');
  await access.addUser('ops', { roles: ['root'] });
  await access.createToken('ops');
  await access.enableAuth({ guestRoles: ['public'] });
  await assert.rejects(guest.registry.closeSession(lock.session), { code: 'denied' });
  await guest.registry.closeSession(ofGuest.id);
});

test('[SM-154] a user claims a session of guests by renewing it in an open cluster', async () => {
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, etcd: true });
  await node.registry.put('began', '');
  const { access } = node.registry;
  await access.addUser('ops', { roles: ['root'] });
  await access.createToken('ops');
  await access.addUser('ada');
  const { token } = await access.createToken('ada');
  const lease = async (path: string, ID: number, authorization = ''): Promise<unknown> => {
    const request = { method: 'POST', headers: { authorization }, body: `{"ID":${ID},"TTL":60}` };
    const response = await fetch(`http://${node.address}/v3/lease/${path}`, request);
    return ((await response.json()) as { result?: { TTL?: string } }).result?.TTL;
  };
  for (const id of [1001, 1002]) await lease('grant', id);
  assert.equal(await lease('keepalive', 1001, token), '60');
  await access.enableAuth();
  assert.equal(await lease('keepalive', 1001, token), '60');
  for (let i = 0; i < 2; i++) assert.equal(await lease('keepalive', 1002, token), undefined);
});

test('[SM-125] the program of a node stays a node while that is reinstalled', async () => {
  await using cluster = await startCluster();
  const [a, , c] = cluster.nodes as [HoldfastNode, HoldfastNode, HoldfastNode];
  await a.registry.put('began', '');
  const { access } = a.registry;
  await access.addUser('ops', { roles: ['root'] });
  await access.createToken('ops');
  await access.enableAuth();
  const lock = await c.registry.lock('nightly');
  const { storeId } = c.status();
  const reinstalled = a.reinstall('c', { timeout: '20s' });
  // The new node is empty for a moment only, so the program calls without a pause.
  const codes = new Set<string>();
  const note = (error: HoldfastError): unknown => codes.add(error.code);
  const over = new AbortController();
  const calling = [0, 1, 2].map(async () => {
    while (!over.signal.aborted) await c.registry.increment('count').catch(note);
  });
  await reinstalled.finally(() => over.abort());
  await Promise.all(calling);
  await until('the node has another store', () => c.status().storeId !== storeId);
  const ofGuests = ['not-logged-in', 'denied', 'session-expired'];
  assert.deepEqual(
    ofGuests.filter((code) => codes.has(code)),
    [],
  );
  assert.equal(lock.signal.aborted, false);
});
