/** Doubtful uses that worked in 0.6.0. They may cause a warning, but no error. */
import { existsSync } from 'node:fs';
import { register } from 'node:module';
import { compare, Holdfast, MemoryLogStore, op } from 'holdfast';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import { claimAddresses } from '../addresses.mjs';
import { check, equal, finish, ok, scratch } from '../checks.mjs';

const [listen, replica] = await claimAddresses(2);
process.chdir(scratch());
const node = await Holdfast.start({ id: 'a', listen, store: new MemoryLogStore(), http: true });
const { registry } = node;

async function resultOf(operation) {
  const { results } = await registry.txn().then(operation).commit();
  return results[0];
}

await check('builders ignore surplus arguments', async () => {
  for (const key of ['a', 'b', 'c', 'd']) await resultOf(op.put(key, 'v', {}, 'surplus'));
  equal((await resultOf(op.get('a', { consistency: 'local' }))).text(), 'v');
  equal((await resultOf(op.delete('a', 'd'))).key, 'a');
  equal(await resultOf(op.deletePrefix('b', { timeout: '1s' })), 1);
  equal(await resultOf(op.deleteRange('c', 'd', { timeout: '1s' })), 1);
  equal(await resultOf(op.count({}, 'surplus')), 1);
  equal((await resultOf(op.list({}, 'surplus'))).records[0].key, 'd');
});

await check('op.increment ignores invalid options', async () => {
  const all = [{ ttl: 0 }, { ttl: null }, { persist: true }, { timeout: '1s' }, null, '1s'];
  for (const options of all) await resultOf(op.increment('count', 1, options));
  const record = await registry.get('count');
  equal(Number(record.text()), all.length);
  equal(record.ttlMs, undefined);
});

await check('compare.held takes a lock with further properties', async () => {
  await registry.withLock('bucket', async ({ name, session, token }) => {
    const isHeld = compare.held({ name, session, token, tokens: 5 });
    ok((await registry.txn().if(isHeld).then(op.get('d')).commit()).succeeded);
  });
});

await check('PUT /ui/key ignores ttlMs', async () => {
  const response = await fetch(`http://${listen}/ui/key`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json', origin: `http://${listen}` },
    body: JSON.stringify({ key: 'edited', value: 'v', ttlMs: 60_000 }),
  });
  equal(response.status, 200, await response.text());
  equal((await registry.get('edited')).ttlMs, undefined);
});
await node.stop();

let services = 0;

/** Starts a new service with these variables and options, and writes a key. */
async function serves(variables, options) {
  const name = `shop-${++services}`;
  const all = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: name, ...variables };
  Object.assign(process.env, all);
  const service = Holdfast.service(name, { handOver: 0, shutdown: false, ...options });
  try {
    await service.start();
    equal(await service.registry.increment('starts'), 1);
  } finally {
    for (const variable of Object.keys(all)) delete process.env[variable];
    await service.stop();
  }
}

await check("SQLite at ':memory:' uses a file of that name", async () => {
  await serves({}, { store: new SqliteLogStore({ path: ':memory:' }) });
  ok(existsSync(':memory:'));
});

for (const variables of [
  { K_SERVICE: 'shop' },
  { AWS_LAMBDA_FUNCTION_NAME: 'shop' },
  { VERCEL_REGION: 'fra1' },
  { RENDER_SERVICE_ID: 'shop' },
  { HOLDFAST_STORE: 'redis' },
  { HOLDFAST_SKIP_ENTRY: 'none' },
  { HOLDFAST_VOTERS: '1.0', HOLDFAST_DISCOVER: replica },
]) {
  await check(`a service starts with ${JSON.stringify(variables)}`, () => serves(variables));
}

await check('a service starts with a HOLDFAST_STORE whose driver is missing', async () => {
  const hook = `export const resolve = (name, context, next) =>
    next(name === 'classic-level' ? 'not-installed' : name, context);`;
  register(`data:text/javascript,${encodeURIComponent(hook)}`);
  await serves({ HOLDFAST_STORE: 'level' });
  await serves({ HOLDFAST_STORE: 'level', HOLDFAST_DISCOVER: replica });
});

finish();
