/** Uses both stores from CommonJS, in a client that may only read and write their prefix. */
const assert = require('node:assert/strict');
const { promisify } = require('node:util');
const session = require('express-session');
const { connect, Holdfast, MemoryLogStore } = require('holdfast');
const { rateLimitStore } = require('holdfast/adapters/express-rate-limit');
const { sessionStore } = require('holdfast/adapters/express-session');

async function main(listen) {
  const node = await Holdfast.start({ id: 'a', listen, store: new MemoryLogStore() });
  const { access } = node.registry;
  await access.addUser('ops', { roles: ['root'], password: 'a long enough password' });
  await access.addRole('web');
  for (const to of ['read', 'write']) await access.grant('web', { to, prefix: 'web/' });
  await access.addUser('web', { roles: ['web'] });
  const { token } = await access.createToken('web');
  await access.enableAuth();
  const client = await connect({ endpoints: [listen], token });

  await assert.rejects(rateLimitStore(client.registry, 'a').increment('ada'), { code: 'denied' });
  const limiter = rateLimitStore(client.registry, 'a', { prefix: 'web/rates/' });
  await limiter.increment('ada');
  assert.equal((await limiter.increment('ada')).totalHits, 2);

  const store = sessionStore(session, client.registry, { prefix: 'web/logins/' });
  const call = (method, ...given) => promisify(store[method]).apply(store, given);
  await call('set', 'a', { cookie: { originalMaxAge: 60_000 }, user: 'ada' });
  await call('touch', 'a', { cookie: {} });
  assert.equal((await call('load', 'a')).user, 'ada');
  await call('destroy', 'a');
  assert.equal(await call('length'), 0);
  await client.close();
  await node.stop();
  console.log('done');
}

void main(process.argv[2]);
