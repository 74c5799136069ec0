/** The stores for Express, and the keys that two releases share during a deploy. */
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
finish();
