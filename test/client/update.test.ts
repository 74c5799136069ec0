import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { awaitingMember } from '../../src/base/index.ts';
import { codecs, type RegistryRecord } from '../../src/client/index.ts';
import { levelForCommand } from '../../src/registry/schema/index.ts';
import { failure, raisedHarness } from './support/harness.ts';

const addOne = (record?: RegistryRecord): number => Number(record?.text() ?? 0) + 1;
/** An update that reads the revision shares no swap. */
const alone =
  <T>(change: (record?: RegistryRecord) => T) =>
  (record?: RegistryRecord) => {
    void record?.modRevision;
    return change(record);
  };
const hang = (): Promise<never> => new Promise(() => {});

test('[API-1004] 100 updates at once take 100 attempts, in the order of their calls', async () => {
  const { registry, run } = raisedHarness();
  const lists = registry.as(codecs.schema(z.array(z.number())));
  const numbers = Array.from({ length: 100 }, (_, i) => i);
  let attempts = 0;
  const updates = numbers.map((i) =>
    lists.update('k', async (list = []) => {
      attempts += 1;
      return [...list, i];
    }),
  );
  assert.deepEqual((await run(Promise.all(updates))).at(-1)?.data, numbers);
  assert.equal(attempts, 100);
});

test('[API-1004] a busy client loses no update of another, and does not starve it', async () => {
  const { registry, another, run, time } = raisedHarness();
  const busy = Promise.all(Array.from({ length: 200 }, () => registry.update('n', alone(addOne))));
  await time.advance(21);
  const other = another();
  const sums = await run(Promise.all(Array.from({ length: 10 }, () => other.update('n', addOne))));
  assert.ok(Number(sums.at(-1)!.text()) < 100);
  await run(busy);
  assert.equal((await run(registry.get('n')))?.text(), '210');
});

test('[API-1004] an update keeps TTL and session; only a new key gets its options', async () => {
  const { registry, another, run } = raisedHarness({ defaultTtl: '1m' });
  for (const options of [{ ttl: '1h' }, { persist: true }, { ephemeral: true }]) {
    const before = await run(another().put('k', '1', options));
    const after = await run(registry.update('k', addOne, { ttl: '5s' }));
    assert.deepEqual(
      [after.untilClusterTime, after.session],
      [before.untilClusterTime, before.session],
    );
  }
  assert.equal((await run(registry.update('a', addOne))).ttlMs, 60_000);
  assert.equal((await run(registry.update('b', addOne, { ttl: '5s' }))).ttlMs, 5000);
  assert.equal((await run(registry.update('c', addOne, { persist: true }))).ttlMs, undefined);
});

test('[API-1004] a sliding TTL is no conflict, unlike a new value', async () => {
  const { registry, run } = raisedHarness();
  await run(registry.put('k', '1', { ttl: '1m' }));
  const seen: string[] = [];
  const updated = registry.update('k', async (record) => {
    if (seen.push(record!.text()) === 1) await registry.increment('k');
    await registry.expire('k', '1h');
    record!.value[0]! += 1;
    return record!.value;
  });
  const record = await run(updated);
  assert.deepEqual([...seen, record.text()], ['1', '2', '3']);
  assert.ok(record.ttlMs! > 60_000);
});

test('[API-1004] a function sees a delete that came between, and can leave it so', async () => {
  const { registry, run } = raisedHarness();
  await run(registry.put('login', 'ada'));
  assert.equal((await run(registry.update('login', (record) => record)))?.version, 1);
  const updated = registry.update('login', async (record) => {
    await registry.delete('login');
    return record && 'changed';
  });
  assert.equal(await run(updated), undefined);
  assert.equal(await run(registry.get('login')), undefined);
});

test('[API-1005] an update that fails, hangs or is aborted holds up no later one', async () => {
  const { registry, run, time } = raisedHarness();
  const stop = new AbortController();
  time.setTimer(1500, () => stop.abort());
  const [hung, queued, aborted, invalid, , last] = await run(
    Promise.all([
      failure(registry.update('k', hang, { timeout: '1s' })),
      failure(registry.update('k', addOne, { timeout: '500ms' })),
      failure(registry.update('k', hang, { signal: stop.signal })),
      failure(registry.update('k', () => NaN)),
      assert.rejects(
        registry.update('k', () => JSON.parse('')),
        SyntaxError,
      ),
      registry.update('k', addOne),
    ]),
  );
  assert.match(hung.message, /its function had not returned/);
  assert.match(queued.message, /earlier updates/);
  assert.deepEqual([hung.code, queued.code, aborted.code], ['timeout', 'timeout', 'aborted']);
  for (const { outcome } of [hung, queued, aborted, invalid]) assert.equal(outcome, 'not-applied');
  assert.ok(last.version === 1 && time.now() >= 1500);
});

test('[API-1005] endless conflicts back off until the deadline', async () => {
  const { registry, run } = raisedHarness();
  let attempts = 0;
  const spoil = async (): Promise<string> => (await registry.put('k', ++attempts)).text();
  const error = await run(failure(registry.update('k', spoil, { timeout: '5s' })));
  assert.match(error.message, /other writers kept changing the key/);
  assert.ok(attempts > 20 && attempts < 120, `${attempts}`);
});

test('[API-1005] closing the client ends its updates', async () => {
  const { registry, run, time } = raisedHarness();
  const updates = [hang, addOne].map((change) => failure(registry.update('k', change)));
  await time.advance(100);
  await run(registry.close());
  for (const update of updates) assert.equal((await run(update)).code, 'closed');
  assert.match((await failure(registry.update('k', 'v' as never))).message, /call put/);
});

test('[API-1004] a slow client gets its turns beside quick ones, and no lock remains', async () => {
  const { registry, another, run, time } = raisedHarness();
  const slowly = (record?: RegistryRecord) =>
    new Promise<number>((resolve) => time.setTimer(8, () => resolve(addOne(record))));
  const loops = [slowly, addOne, addOne].map(async (change) => {
    const client = another();
    let count = 0;
    for (; time.now() < 1_500; count++) await client.update('n', change);
    return count;
  });
  const counts = await run(Promise.all(loops));
  const sum = counts.reduce((a, b) => a + b);
  assert.ok(Math.min(...counts) > sum / 4, counts.join());
  assert.equal((await run(registry.get('n')))?.text(), String(sum));
  await time.advance(10);
  assert.deepEqual(await run(registry.lockQueue('n (update)')), []);
});

test('[API-1004] a slow client gets its turns also on many keys', async () => {
  const { another, run, time } = raisedHarness();
  const endMs = time.now() + 800;
  const loops = [8, 1].map(async (delayMs) => {
    const client = another();
    const change = (record?: RegistryRecord) =>
      new Promise<number>((resolve) => time.setTimer(delayMs, () => resolve(addOne(record))));
    const counts = Array.from({ length: 40 }, async (_, key) => {
      let count = 0;
      for (; time.now() < endMs; count++) await client.update(`n/${key}`, change);
      return count;
    });
    return Math.min(...(await Promise.all(counts)));
  });
  const [slow = 0] = await run(Promise.all(loops));
  assert.ok(slow >= 16, `${slow}`);
});

test('[API-1004] clients take turns although each round trip takes seconds', async () => {
  const { another, cluster, run, time } = raisedHarness({ silenceMs: 10_000 });
  const clients = [another(), another(), another()];
  await run(Promise.all(clients.map((client) => client.put('n', '0'))));
  cluster.latencyMs = () => 1_100;
  const loops = clients.map(async (client) => {
    let count = 0;
    for (; time.now() < 90_000; count++) await client.update('n', addOne, { timeout: '40s' });
    return count;
  });
  const all = Promise.all(loops);
  await time.advance(130_000);
  const counts = await run(all);
  assert.ok(Math.min(...counts) >= Math.max(...counts) / 2, counts.join());
});

test('[API-1004] an update whose race was slow takes a turn after its first loss', async () => {
  const { registry, cluster, run, time } = raisedHarness();
  const updated = registry.update('n', async (record) => {
    await new Promise<void>((resolve) => time.setTimer(600, resolve));
    if (record === undefined) await registry.put('n', '1');
    return addOne(record);
  });
  assert.equal((await run(updated)).text(), '2');
  assert.equal(cluster.count('lock'), 1);
});

test('[API-1004] a client that waited in vain takes turns again with the next holder', async () => {
  const { registry, another, run, time } = raisedHarness();
  const hung = await run(another().acquire('n (update)'));
  for (let i = 0; i < 3; i++) await run(registry.update('n', addOne));
  await run(hung.unlock());
  const next = await run(another().acquire('n (update)'));
  await run(registry.update('n', addOne));
  const waiting = registry.update('n', addOne);
  await time.advance(500);
  assert.equal((await run(registry.get('n')))?.text(), '4');
  await run(next.unlock());
  assert.equal((await run(waiting)).text(), '5');
});

test('[API-1004] a burst of conflicts on many keys takes few turns', async () => {
  const { another, cluster, run } = raisedHarness();
  const burst = (client = another()) =>
    Array.from({ length: 100 }, (_, i) => client.update(`n/${i}`, addOne));
  const records = await run(Promise.all(Array.from({ length: 5 }, () => burst()).flat()));
  assert.equal(records.filter((record) => record?.text() === '5').length, 100);
  assert.ok(cluster.count('lock') < 30, `${cluster.count('lock')}`);
});

test('[LOAD-2] a burst of updates of one key may outlast the default timeout', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  cluster.latencyMs = () => 20;
  const records = await run(
    Promise.all(Array.from({ length: 150 }, () => registry.update('n', alone(addOne)))),
  );
  assert.equal(records.at(-1)?.text(), '150');
  assert.ok(time.now() > 8_000, `${time.now()}`);
});

test('[LOAD-1] in an outage, a burst of updates ends at its timeout', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  cluster.fateOf = () => ({ type: 'lost' });
  const sinceMs = time.now();
  await run(Promise.all(Array.from({ length: 9 }, () => failure(registry.update('n', addOne)))));
  assert.ok(time.now() - sinceMs < 5_100, `${time.now()}`);
});

test('[LOAD-1] a lasting flood of updates leaves a short backlog', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  cluster.latencyMs = () => 20;
  const updates: Promise<unknown>[] = [];
  for (; time.now() < 20_000; await time.advance(20))
    updates.push(registry.update('n', alone(addOne)).catch(({ outcome }) => outcome));
  assert.ok(!(await run(Promise.all(updates))).includes('unknown'));
  assert.ok(time.now() < 22_000, `${time.now()}`);
});

test('[API-1004] without contention an update takes no lock', async () => {
  const { registry, cluster, run } = raisedHarness();
  for (let i = 0; i < 3; i++) await run(registry.update('n', addOne));
  assert.deepEqual([cluster.count('txn'), cluster.count('lock')], [3, 0]);
});

test('[API-1004] a client that hangs in its turn fails no update of another', async () => {
  const { registry, another, run } = raisedHarness();
  await run(another().acquire('n (update)'));
  const updates = Array.from({ length: 20 }, () => registry.update('n', addOne));
  assert.equal((await run(Promise.all(updates))).at(-1)?.text(), '20');
});

test('[API-1004] an update needs no permission for the lock of its turns', async () => {
  const { registry, cluster, run } = raisedHarness();
  await run(registry.put('n', '0'));
  let denials = 0;
  cluster.fateOf = (request) => {
    const isDenied =
      request.type === 'propose' && Buffer.from(request.command).includes('(update)');
    denials += Number(isDenied);
    return isDenied ? { type: 'refused', code: 'denied' } : { type: 'served' };
  };
  for (const sum of ['1', '2']) assert.equal((await run(registry.update('n', addOne))).text(), sum);
  assert.equal(denials, 1);
});

test('[API-1006] updates ask for level 7, and go on if an absent member blocks it', async () => {
  const { registry, cluster, run } = raisedHarness({}, 6);
  await run(registry.put('n', '0', { ttl: '1h' }));
  const fields = awaitingMember({ retryAfterMs: 200 });
  let hasAsked = false;
  cluster.fateOf = (request) => {
    if (request.type !== 'propose' || levelForCommand(request.command) <= 6)
      return { type: 'served' };
    hasAsked = true;
    return { type: 'refused', code: 'overloaded', fields };
  };
  const records = await run(
    Promise.all(Array.from({ length: 20 }, () => registry.update('n', addOne))),
  );
  assert.deepEqual([hasAsked, records.at(-1)?.text()], [true, '20']);
});
