/** Calls that set or keep the TTL of a key. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { branches, codecs, op } from '../../src/client/index.ts';
import { levelForCommand, decodeCommand } from '../../src/registry/index.ts';
import { failure, raisedHarness } from './support/harness.ts';

test('[API-1001] expire slides a TTL, and revives no key', async () => {
  const { registry, run, time } = raisedHarness();
  const first = await run(registry.put('login', 'ada', { ttl: '1s', ephemeral: true }));
  for (let i = 0; i < 3; i++) {
    await time.advance(700);
    assert.equal(await run(registry.expire('login', '1s')), true);
  }
  const slid = (await run(registry.get('login')))!;
  assert.deepEqual([slid.text(), slid.session, slid.version], ['ada', first.session, 4]);
  assert.equal(slid.untilClusterTime, slid.clusterTime + 1000);
  await time.advance(1000);
  assert.equal(await run(registry.expire('login', '1h')), false);
  assert.equal(await run(registry.get('login')), undefined);
  for (const ttl of [0, -1, undefined, { ttl: '1s' }]) {
    assert.equal((await failure(registry.expire('login', ttl as never))).code, 'invalid-argument');
  }
});

test('[API-1001] [API-1002] locks and fences guard the TTL of their key', async () => {
  const { registry, another, run } = raisedHarness();
  const other = another();
  const { lock } = await run(registry.put('k', 'v', { lock: true, keepTtl: true }));
  assert.equal((await run(failure(other.expire('k', '1s')))).code, 'locked');
  assert.equal(await run(registry.expire('k', '1h')), true);
  assert.ok((await run(registry.put('k', 'w', { keepTtl: true }))).ttlMs! > 0);
  await run(other.breakLock('k', lock!.token, 'test'));
  assert.equal((await run(failure(registry.expire('k', '1s')))).code, 'not-held');
});

test('[API-1001] expire sends and receives as much for 100 KB as for 100 bytes', async () => {
  const lengths: number[][] = [];
  for (const bytes of [100, 100_000]) {
    const { registry, cluster, run } = raisedHarness();
    await run(registry.put('k', 'v'.repeat(bytes)));
    const apply = cluster.apply.bind(cluster);
    cluster.apply = (command) => {
      const result = apply(command);
      lengths.push([command.length, result.length]);
      return result;
    };
    await run(registry.expire('k', '1h'));
  }
  assert.equal(lengths.length, 2);
  assert.deepEqual(lengths[0], lengths[1]);
});

test('[API-1002] with keepTtl, only a new key gets a TTL', async () => {
  const { registry, run } = raisedHarness({ defaultTtl: '1m' });
  const keepTtl = true;
  const owner = await run(registry.openSession());
  const { untilClusterTime: expiresAt, ttlMs } = await run(registry.put('k', '1', { keepTtl }));
  assert.equal(ttlMs, 60_000);
  const later = [
    await run(registry.put('k', '2', { keepTtl, ttl: '1h' })),
    (await run(registry.compareAndSwap('k', '2', '3', { keepTtl }))).record,
    (await run(registry.compareAndSwap('k', '3', '4', { keepTtl, owner }))).record,
  ];
  for (const record of later) assert.equal(record?.untilClusterTime, expiresAt);
  await run(registry.persist('k'));
  assert.equal((await run(registry.put('k', '5', { keepTtl }))).untilClusterTime, undefined);
});

for (const level of [2, 6, undefined]) {
  test(`[API-1003] a counter's window begins anew, at level ${level ?? 'newest'}`, async () => {
    const { registry, run, time } = raisedHarness({ defaultTtl: '1m' }, level);
    const counters = registry.as(codecs.schema(z.number()));
    const sums = [];
    for (let i = 0; i < 6; i++) {
      sums.push(await run(counters.increment('tries', 2, { ttl: '1s' })));
      await time.advance(400);
    }
    assert.deepEqual(sums, [2, 4, 6, 2, 4, 6]);
    const both = registry.txn().then(op.increment('a', -1, { ttl: '5s' }), op.increment('b'));
    const [a, b] = (await run(both.commit())).results;
    assert.deepEqual([a?.text(), a?.ttlMs, b?.ttlMs], ['-1', 5000, undefined]);
  });
}

test('[API-1003] at level 7 an increment with a TTL is one operation', async () => {
  const { registry, cluster, run } = raisedHarness();
  await run(registry.put('other', ''));
  const sent: unknown[] = [];
  const apply = cluster.apply.bind(cluster);
  cluster.apply = (bytes) => {
    const { command } = decodeCommand(bytes);
    if (command.type === 'txn') sent.push(...command.success);
    return apply(bytes);
  };
  await run(registry.increment('k', 1, { ttl: '1s' }));
  await run(
    registry
      .txn()
      .then(op.increment('k', 1, { ttl: '1s' }))
      .commit(),
  );
  const native = { type: 'increment', key: 'k', by: 1, ttlMs: 1000 };
  assert.deepEqual(sent, [native, native]);
});

test('[API-1001] an expire after a write of its key makes one version with it', async () => {
  const { registry, run, time } = raisedHarness({ defaultTtl: '1h' });
  const expire = op.expire('k', '5s');
  const writes = [
    op.increment('k', 1, { ttl: '1s' }),
    op.increment('k'),
    op.put('k', '3'),
    op.put('k', '4', { keepTtl: true }),
  ];
  for (const [at, write] of writes.entries()) {
    const [written, found] = (await run(registry.txn().then(write, expire).commit())).results;
    assert.deepEqual([written?.json(), written?.ttlMs, found], [at + 1, 5000, true]);
    await time.advance(4000);
    assert.equal((await run(registry.get('k')))?.version, at + 1);
  }
  for (const twice of [
    [expire, op.increment('k')],
    [op.delete('k'), expire],
  ]) {
    const error = await run(
      failure(
        registry
          .txn()
          .then(...twice)
          .commit(),
      ),
    );
    assert.match(error.message, /changed twice/);
  }
});

test('[API-1006] a node of an older release rejects only the write that is too new', async () => {
  const isTooNew = (bytes: Uint8Array): boolean => {
    const { command } = decodeCommand(bytes);
    return command.type === 'joined' ? command.commands.some(isTooNew) : levelForCommand(bytes) > 6;
  };
  const { registry, cluster, run } = raisedHarness({}, 6);
  cluster.fateOf = (request) =>
    request.type === 'propose' && isTooNew(request.command)
      ? { type: 'refused', code: 'invalid-command' }
      : { type: 'served' };
  await run(registry.put('k', '0', { ttl: '1h' }));
  const [first, expired, kept, second] = await run(
    Promise.all([
      registry.increment('k'),
      failure(registry.txn().then(op.expire('k', '1s')).commit()),
      failure(registry.put('k', '9', { keepTtl: true })),
      registry.increment('k'),
    ]),
  );
  assert.deepEqual([first, second], [1, 2]);
  for (const error of [expired, kept]) {
    assert.match(error.message, /needs cluster level 7, but it is at 6.*0\.7\.0/);
    assert.equal(error.outcome, 'not-applied');
  }
});

test('[API-1006] expire and update need no new level', async () => {
  const { registry, run, time } = raisedHarness({}, 6);
  const { session } = await run(registry.put('k', 'a', { ephemeral: true }));
  assert.equal(await run(registry.expire('absent', '1m')), false);
  assert.equal(await run(registry.expire('k', '1m')), true);
  const updated = await run(
    registry.update('k', async (record) => {
      await new Promise<void>((resolve) => time.setTimer(2000, resolve));
      return `${record!.text()}b`;
    }),
  );
  assert.deepEqual([updated.text(), updated.session], ['ab', session]);
  assert.ok(Math.abs(updated.ttlMs! - 58_000) < 50);
});

test('[API-1007] no builder of operations drops an argument in silence', () => {
  assert.equal(['a', 'b'].map(op.delete).length, 2);
  const valid: Record<keyof typeof op, unknown[]> = {
    put: ['k', 'v', {}],
    increment: ['k', 1, {}],
    expire: ['k', '1s'],
    delete: ['k'],
    deletePrefix: ['k'],
    deleteRange: ['a', 'b'],
    get: ['k'],
    list: [{}],
    count: [{}],
    txn: [branches()],
  };
  for (const [name, args] of Object.entries(valid)) {
    const build = Reflect.get(op, name);
    build(...args, undefined);
    const message = new RegExp(`^op.${name}\\(.* takes no further argument: build one`);
    assert.throws(() => build(...args, { ttl: '1s' }), { code: 'invalid-argument', message });
  }
  for (const [options, message] of [
    [{ persist: true, ttl: '1s' }, /no option 'persist'/],
    [{ ttl: 0 }, /ttl is 0/],
    ['1s', /takes an object of options/],
  ] as const) {
    const build = () => op.increment('k', 1, options as never);
    assert.throws(build, { code: 'invalid-argument', message });
  }
  assert.throws(() => op.increment('k', { ttl: '1s' } as never), /increment\(key, 1, options\)/);
  const callOptions = { consistency: 'local', timeout: '1s', signal: new AbortController().signal };
  for (const [option, value] of Object.entries(callOptions)) {
    const message = new RegExp(`has no option '${option}': .* commit takes`);
    assert.throws(() => op.list({ [option]: value }), { code: 'invalid-argument', message });
    assert.throws(() => op.count({ [option]: value }), { code: 'invalid-argument', message });
  }
});
