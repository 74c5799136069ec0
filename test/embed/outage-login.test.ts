/** The page's login while the cluster cannot store a token. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

function post(node: HoldfastNode, route: string, body: unknown, cookie = ''): Promise<Response> {
  const headers = { 'content-type': 'application/json', cookie };
  return fetch(`http://${node.address}/${route}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
}

async function logIn(node: HoldfastNode): Promise<string> {
  const response = await post(node, 'login', { user: 'ops', password: 'first' });
  assert.equal(response.status, 200, await response.text());
  const [cookie = '', ...attributes] = response.headers.get('set-cookie')!.split('; ');
  assert.ok(attributes.includes('Max-Age=3600') && attributes.includes('HttpOnly'));
  return cookie;
}

async function statusWith(node: HoldfastNode, cookie: string): Promise<number> {
  const response = await fetch(`http://${node.address}/ui/cluster`, { headers: { cookie } });
  await response.arrayBuffer();
  return response.status;
}

test('[HTTP-32] without a majority a login holds at its node, until it is ended', async (t) => {
  const [a = '', b = ''] = await freeAddresses(2);
  const start = (id: string, store: MemoryLogStore): Promise<HoldfastNode> =>
    Holdfast.start({ id, peers: { a, b }, store, settings: SETTINGS, http: true, insecure: true });
  const store = new MemoryLogStore();
  const [first, second] = await Promise.all([start('a', new MemoryLogStore()), start('b', store)]);
  await using node = first;
  await using other = second;
  const { access } = node.registry;
  await until('the level has users', () => node.status().level?.level === NEWEST_LEVEL);
  await access.addUser('ops', { roles: ['root'], password: 'first' });
  await access.enableAuth();
  await other.stop();

  const [left, replaced, late] = await Promise.all([logIn(node), logIn(node), logIn(node)]);
  assert.equal(await statusWith(node, left), 200);
  assert.equal(await statusWith(node, `${left}x`), 401);
  assert.equal((await post(node, 'logout', {}, left)).status, 200);
  assert.equal(await statusWith(node, left), 401);

  const inAnHour = Date.now() + 3_600_000;
  const clock = t.mock.method(Date, 'now', () => inAnHour);
  assert.equal(await statusWith(node, late), 401);
  clock.mock.restore();

  await using returned = await start('b', store);
  await returned.registry.get('k');
  assert.equal(await statusWith(node, replaced), 200);
  assert.equal(await statusWith(returned, replaced), 401);
  await access.setPassword('ops', 'second');
  assert.equal(await statusWith(node, replaced), 401);
});
