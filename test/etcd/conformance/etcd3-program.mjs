/**
 * A service that uses `etcd3` from npm: it writes under a lease and a lock, and watches the
 * changes, for the given ms, while nodes stop and restart. Prints what went wrong.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const [endpoints = '', duration = ''] = process.argv.slice(2);
const client = new Etcd3({ hosts: endpoints.split(',').map((one) => `http://${one}`) });
const faults = [];
const RETRY_MS = 50;
const PATIENCE_MS = 10_000;

/** Retries the call until it succeeds. */
async function insist(what, call) {
  const endAt = Date.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (Date.now() > endAt) throw new Error(`${what}: ${error.message}`, { cause: error });
      await sleep(RETRY_MS);
    }
  }
}

function check(what, holds) {
  if (!holds) faults.push(what);
}

const seen = [];
const watcher = await client.watch().prefix('count/').create();
watcher.on('put', ({ key }) => seen.push(String(key)));

const lease = client.lease(30);
await insist('a put with a lease', () => lease.put('service/etcd3').value('here'));
const lock = client.lock('job').ttl(30);
await insist('a lock', () => lock.acquire());
const rival = client.lock('job').ttl(30);
check(
  'two clients hold one lock',
  await rival.acquire().then(
    () => false,
    () => true,
  ),
);

const endAt = Date.now() + Number(duration);
let count = 0;
while (Date.now() < endAt) {
  count += 1;
  const key = `count/${String(count).padStart(8, '0')}`;
  await insist('a put', () => client.put(key).value(String(count)));
}
await insist('a transaction', () =>
  client
    .if('done', 'Create', '==', 0)
    .then(client.put('done').value(String(count)))
    .commit(),
);

const keys = await insist('a range', () => client.getAll().prefix('count/').keys());
check(`${keys.length} of ${count} keys are there`, keys.length === count);
const counted = await insist('a count', () => client.getAll().prefix('count/').count());
check(`the count is ${counted}, not ${count}`, counted === count);
check('the lease was lost', (await insist('a get', () => client.get('service/etcd3'))) === 'here');
const patientUntil = Date.now() + PATIENCE_MS;
while (new Set(seen).size < count && Date.now() < patientUntil) await sleep(RETRY_MS);
check(`the watch saw ${new Set(seen).size} of ${count} keys`, new Set(seen).size === count);
// A put that was sent again after a fault may be there twice, but never out of order.
const inOrder = seen.every((key, i) => i === 0 || key >= seen[i - 1]);
check('the watch saw keys out of order', inOrder);

await lock.release();
await lease.revoke();
await watcher.cancel();
client.close();
console.log(JSON.stringify({ count, faults }));
process.exitCode = faults.length === 0 ? 0 : 1;
