/** Uses the manual's listings while the process with the store is frozen, and at a quota. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import session from 'express-session';
import { sessionStore } from 'holdfast/adapters/express-session';
import Keyv from 'keyv';
import { logOutEverywhere } from './everywhere.mjs';
import { keyvStore } from './keyv-store.mjs';
import { routes } from './routes.mjs';

Object.assign(process.env, {
  HOLDFAST_DISCOVER: 'local',
  HOLDFAST_DATA: join(import.meta.dirname, 'data'),
  COOKIE_SECRET: 'a secret for this test',
});
const holder = fork(join(import.meta.dirname, 'earlier.mjs'), ['holdfast']);
process.on('exit', () => holder.kill('SIGKILL'));
await once(holder, 'message');

const { app, node } = await import('./app.mjs');
const { imports } = await import('./imports.mjs');
const { signups } = await import('./signups.mjs');
const { registry } = node;
// The limiter has counted this request, and takes that back during the outage.
app.post('/login/freeze', (_request, response) => response.json(holder.kill('SIGSTOP')));
await node.start();
const server = app.use(routes, imports, signups).listen(0, '127.0.0.1');
await once(server, 'listening');

const url = `http://127.0.0.1:${server.address().port}`;
const body = new URLSearchParams({ password: 'right' });
const post = (path, cookie = '') =>
  fetch(url + path, { method: 'POST', body, headers: { cookie }, redirect: 'manual' });
const statusOf = async (path, cookie) => (await post(path, cookie)).status;
const signUp = () =>
  fetch(`${url}/signup`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{ "email": "ada@example.com" }',
  });
const homeOf = async (cookie) => (await fetch(url, { headers: { cookie } })).text();
const [cache, otherCache] = [1, 2].map(() => new Keyv({ store: keyvStore(registry) }));

const [cookie] = (await post('/login')).headers.get('set-cookie').split(';');
for (const key of ['replaced', 'deleted', 'grown']) await cache.set(key, 'old');
assert.equal(await cache.get('replaced'), 'old');
const cleared = new Keyv({ store: keyvStore(registry, 'cleared/') });
await cleared.set('key', 'old');

assert.equal((await signUp()).status, 200);
assert.equal(await statusOf('/login/freeze'), 200);
const [statuses, signup, missed] = await Promise.all([
  Promise.all([statusOf('/login'), statusOf('/logout', cookie), statusOf('/import')]),
  signUp(),
  cache.get('grown'),
  cache.set('replaced', 'new'),
  cache.delete('deleted'),
  cleared.clear(),
]);
assert.deepEqual([statuses, signup.status, missed], [[500, 500, 500], 500, undefined]);
holder.kill('SIGCONT');
await registry.put('probe', '', { timeout: '30s' });
assert.equal(await cleared.get('key'), undefined);
for (const key of ['replaced', 'deleted']) {
  assert.equal(await cache.get(key), undefined);
  for (let left = 300; await otherCache.get(key); await sleep(100)) assert.ok(--left > 0, key);
}
assert.match(await homeOf(cookie), /ada/);

for (const prefix of ['keyv/', 'express-sessions/', 'rate-limits/']) {
  await registry.access.setQuota(prefix, { bytes: 1 });
}
await cache.set('grown', 'new, and longer');
assert.equal(await otherCache.get('grown'), undefined);
assert.equal(await statusOf('/login'), 500);
assert.match(await homeOf(cookie), /ada/);
await logOutEverywhere(sessionStore(session, registry), 'ada');
assert.match(await homeOf(cookie), /nobody/);

const plain = new Keyv({ store: keyvStore(registry, 'plain/'), useKeyPrefix: false });
await plain.set('a', 1);
await plain.clear();
assert.equal(await plain.get('a'), undefined);
console.log('done');
process.exit();
