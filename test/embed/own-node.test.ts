/** The client of a service or replica calls the node of its own process without a socket. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { isDirect, localService, sample, warm } from './support/holder.ts';
import { Service } from './support/replicas.ts';

const secret = 'a secret that has more than 32 characters';
const password = 'a password for this test';

test('[SERVICE-60] a holder without a secret is a guest, unless it logs in', async (t) => {
  const { node, data } = localService(t);
  const { access } = node.registry;
  await access.addUser('root', { password, roles: ['root'] });
  assert.equal((await access.whoami()).login, 'guest');
  assert.equal(sample(node, 'client_connections'), 0);
  await node.stop();

  const root = localService(t, { data, user: 'root', password }, node.name).node;
  await root.registry.access.enableAuth();
  await root.registry.put('a', '1');
  assert.equal((await root.registry.get('a'))?.text(), '1');
  assert.equal(sample(root, 'client_connections'), 0);
  await root.stop();

  const guest = localService(t, { data }, node.name).node;
  await assert.rejects(guest.registry.put('a', '2'), { code: 'not-logged-in' });
  await assert.rejects(guest.registry.get('a'), { code: 'not-logged-in' });
  await guest.stop();
});

test('[SERVICE-60] a holder with a secret is a node, and the audit log names it', async (t) => {
  const { node, audit } = localService(t, { secret, registry: { name: 'shop' } });
  await node.registry.put('a', '1');
  assert.equal((await node.registry.access.whoami()).login, 'node');
  assert.equal(sample(node, 'client_connections'), 0);
  await node.stop();
  const lines = readFileSync(audit, 'utf8').trimEnd().split('\n');
  const put = lines.map((line) => JSON.parse(line)).find(({ request }) => request === 'put');
  assert.deepEqual([put.client, put.pid, put.keys], ['shop', process.pid, ['a']]);
  assert.equal(typeof put.certificate, 'string');
  await assert.rejects(node.registry.get('a'), { code: 'closed' });
});

test('[SERVICE-60] limits apply, and a loop of rejected calls lets the node run', async (t) => {
  const { node } = localService(t, { serviceLimits: { maxQueryBytes: 1_024 } });
  await node.start();
  let hasRun = false;
  setImmediate(() => (hasRun = true));
  await assert.rejects(node.registry.get('k'.repeat(1_024)), /maxQueryBytes|query/);
  assert.ok(hasRun);
});

test('[SERVICE-60] a burst of large writes waits, in its order', async (t) => {
  const { node } = localService(t, { registry: { requestTimeout: '1m' } });
  await node.start();
  const { registry } = node;
  await registry.put('a', '');
  const values = Array.from({ length: 160 }, (_, i) => 'v'.repeat(i % 2 ? 1 : 1_000_000));
  const puts = values.map((value) => registry.put('a', value));
  const stop = new AbortController();
  const aborted = registry.put('b', values[0]!, { signal: stop.signal });
  stop.abort();
  await assert.rejects(aborted, { code: 'aborted' });
  const versions = (await Promise.all(puts)).map(({ version }) => version);
  assert.deepEqual(
    versions,
    values.map((_, i) => i + 2),
  );
  await registry.put('a', '');
  assert.equal(await registry.get('b'), undefined);
});

test('[SERVICE-61] a process that takes over keeps its lock, watch and order', async (t) => {
  const { node, data } = localService(t);
  const source = `
    import { Holdfast } from '${import.meta.resolve('holdfast')}';
    const options = ${JSON.stringify({ data, discover: 'local' })};
    await Holdfast.service('${node.name}', { ...options, log() {} }).start();
    console.log('holds');`;
  const holder = spawn(process.execPath, ['--input-type=module', '-e', source]);
  t.after(() => holder.kill('SIGKILL'));
  await once(holder.stdout, 'data');
  const { registry } = node;
  const events = registry.watch({ key: 'count' })[Symbol.asyncIterator]();
  const first = events.next();
  const lock = await registry.acquire('own', { ttl: '1m' });
  assert.equal(node.status().node, undefined);

  holder.kill('SIGKILL');
  const counts = [1, 2, 3].map(() => registry.increment('count', 1, { timeout: '1m' }));
  assert.deepEqual(await Promise.all(counts), [1, 2, 3]);
  assert.equal((await first).value?.type, 'put');
  assert.equal(sample(node, 'client_connections'), 0);
  assert.equal(lock.signal.aborted, false);
  await lock.unlock();
});

test('[SERVICE-61] a replica changes its channel with the leadership', async () => {
  await using service = new Service({ secret });
  const nodes = await service.startMany(3);
  await until('three voters', () => service.withRole('voter').length === 3);
  const own = await until('a leader', () => service.leader);
  const other = nodes.find((node) => node !== own)!;
  const lock = await own.registry.acquire('own', { ttl: '1m' });
  let count = 0;
  for (const leader of [other, own]) {
    const moved = own.transfer(leader.id, { timeout: '1m' });
    const counts = [1, 2, 3].map(() => own.registry.increment('count', 1, { timeout: '1m' }));
    assert.deepEqual(await Promise.all(counts), [++count, ++count, ++count]);
    await moved;
    const sockets = (): string =>
      [own, other].map((one) => sample(one, 'client_connections')).join();
    await until(sockets, () => sockets() === (leader === own ? '0,0' : '0,1'));
  }
  assert.equal(lock.signal.aborted, false);
  await lock.unlock();
});

test('[SRV-110] permissions, limits and the audit log apply to reads', async (t) => {
  const { node, data } = localService(t);
  const { access } = node.registry;
  await access.addUser('root', { password, roles: ['root'] });
  await access.addRole('reader');
  await access.grant('reader', { prefix: 'a', to: 'read' });
  await access.addRole('audited', { auditsReads: true });
  await access.addUser('ada', { password, roles: ['reader', 'audited'] });
  await node.stop();
  const root = localService(t, { data, user: 'root', password }, node.name).node;
  await root.registry.access.enableAuth({ guestRoles: ['reader'] });
  await warm(root.registry);
  await root.stop();

  const serviceLimits = { maxQueryBytes: 1_024 };
  const guest = localService(t, { data, serviceLimits }, node.name).node;
  const rejected = [
    ['denied', () => guest.registry.get('b')],
    ['denied', () => guest.registry.list({ prefix: 'b' })],
    ['too-large', () => guest.registry.get('a'.repeat(1_024))],
  ] as const;
  for (const [code, read] of rejected) {
    await warm(guest.registry);
    await assert.rejects(read(), { code });
  }
  await guest.stop();

  const ada = localService(t, { data, user: 'ada', password }, node.name);
  for (let i = 0; i < 20; i++) await ada.node.registry.get('a');
  await ada.node.stop();
  assert.equal(readFileSync(ada.audit, 'utf8').match(/"request":"get"/g)?.length, 20);
});

test('[SERVICE-62] a follower serves its own reads, unless its state will not do', async () => {
  await using service = new Service({ secret });
  const nodes = await service.startMany(3);
  await until('three voters', () => service.withRole('voter').length === 3);
  const leader = await until('a leader', () => service.leader);
  const follower = nodes.find((node) => node !== leader)!;
  const { registry } = follower;
  const local = () => registry.get('a', { consistency: 'local' });
  await until('a direct read', () => isDirect(local));
  const readsBefore = sample(follower, 'read_seconds_count');
  for (let i = 0; i < 20; i++) {
    await leader.registry.put('a', `theirs ${i}`);
    assert.equal((await registry.get('a'))?.text(), `theirs ${i}`);
  }
  assert.ok(sample(follower, 'read_seconds_count') > readsBefore);
  for (let i = 0; i < 20; i++) {
    await registry.put('a', `own ${i}`);
    assert.equal((await local())?.text(), `own ${i}`);
  }
  assert.equal(await isDirect(() => leader.registry.get('a')), false);

  const watch = registry.watch({ prefix: 'config/' });
  await watch.started;
  for (let i = 0; i < 20; i++) {
    const put = leader.registry.put(`config/${i}`, '');
    const { value: event } = await watch[Symbol.asyncIterator]().next();
    assert.ok(await registry.get(event.key, { consistency: 'local' }), 'it follows the event');
    await put;
  }
  await watch.close();

  await leader.quarantine(follower.id);
  assert.equal(await isDirect(local), false);
  assert.equal((await registry.get('a'))?.text(), 'own 19');
  await leader.endQuarantine(follower.id);
  await service.stop([leader], { handOver: 0 });
  assert.equal((await registry.get('a', { timeout: '1m' }))?.text(), 'own 19');
});
