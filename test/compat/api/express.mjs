/** The stores for Express, and the keys that two releases share during a deploy. */
// oxlint-disable typescript/no-misused-promises -- `EventEmitter` declares no callbacks.
import { EventEmitter } from 'node:events';
import { promisify } from 'node:util';
import { testService } from 'holdfast';
import { rateLimitStore } from 'holdfast/adapters/express-rate-limit';
import { sessionStore } from 'holdfast/adapters/express-session';
import { check, deepEqual, equal, finish } from '../checks.mjs';

const { registry } = testService();

await check('rateLimitStore continues a stored counter', async () => {
  await registry.put('rate-limits/login/ada', '4', { ttl: '1m' });
  const store = rateLimitStore(registry, 'login', { maxKeys: 10 });
  store.init({ windowMs: 60_000 });
  equal((await store.increment('ada')).totalHits, 5);
});

await check('sessionStore reads a stored session', async () => {
  await registry.put('express-sessions/a/000', '{"user":');
  await registry.put('express-sessions/a/001', '"ada"}');
  const store = sessionStore({ Store: EventEmitter }, registry, { maxKeys: 10 });
  deepEqual(await promisify(store.get.bind(store))('a'), { user: 'ada' });
});

await check('sessionStore: promises, all, ids', async () => {
  const store = sessionStore({ Store: EventEmitter }, registry, { prefix: 'listed/' });
  await store.set('a', { user: 'ada' });
  deepEqual([await store.ids(), await store.all()], [['a'], [{ user: 'ada', id: 'a' }]]);
});

await check('both stores hash an unusual id as before', async () => {
  const [id, hashed] = ['2001:db8::/56', '#I7e7LckQVdXNJcoaQM1kbUdaIkz49oc3SGiMgXUFHKE'];
  await registry.put(`rate-limits/${hashed}/${hashed}`, '4', { ttl: '1m' });
  equal((await rateLimitStore(registry, id).increment(id)).totalHits, 5);
  await registry.put(`logins/${hashed}/000`, '{"user":"ada"}');
  const store = sessionStore({ Store: EventEmitter }, registry, { prefix: 'logins/' });
  deepEqual(await promisify(store.get.bind(store))(id), { user: 'ada' });
});

await check('ids of up to 64 usual characters stay readable', async () => {
  const store = rateLimitStore(registry, 'ids');
  const longest = 'Az09_.:@-'.padEnd(64, 'x');
  for (const id of [longest, `${longest}x`]) await store.increment(id);
  equal((await registry.get(`rate-limits/ids/${longest}`)).text(), '1');
  equal(await registry.count({ prefix: 'rate-limits/ids/#' }), 1);
});

await check('rateLimitStore: prefix, get, decrement, resetKey, resetAll', async () => {
  const store = rateLimitStore(registry, 'api', { prefix: 'limits/' });
  equal(store.prefix, 'limits/api/');
  for (const id of ['ada', 'ada', 'bob']) await store.increment(id);
  await store.decrement('ada');
  const { totalHits, resetTime } = await store.get('ada');
  deepEqual([totalHits, resetTime instanceof Date], [1, true]);
  await store.resetKey('ada');
  deepEqual([await store.get('ada'), (await store.get('bob')).totalHits], [undefined, 1]);
  await store.resetAll();
  equal(await store.get('bob'), undefined);
});
finish();
