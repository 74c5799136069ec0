import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, op, type RegistryRecord, type Session } from '../../src/client/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { failure, harness } from './support/harness.ts';

test('[SESS-50] a session is renewed in the background every third of its TTL', async () => {
  const { time, cluster, registry } = harness();
  const renewals: number[] = [];
  cluster.fateOf = (request) => {
    if (request.type === 'leaderQuery') renewals.push(time.now());
    return { type: 'served' };
  };
  const session = await time.until(registry.openSession({ ttl: '3s', label: 'worker' }));
  await time.advance(10_000);
  assert.equal(session.signal.aborted, false);
  assert.ok(renewals.length >= 9 && renewals.length <= 10, `${renewals.length} renewals`);
  const [details] = await time.until(registry.sessions());
  assert.deepEqual([details?.id, details?.ttlMs, details?.label], [session.id, 3_000, 'worker']);
});

test('[SESS-511] one client renews thousands of sessions with few requests', async () => {
  // With a request for each session, renewals would use up `maxInFlight`.
  const { time, cluster, registry } = harness({ maxInFlight: 50 });
  let requests = 0;
  const sessions: Session[] = [];
  for (let i = 0; i < 3_000; i++) {
    sessions.push(await time.until(registry.openSession({ ttl: i % 2 === 0 ? '15s' : '20s' })));
  }
  const lost = (): number => sessions.filter(({ signal }) => signal.aborted).length;
  cluster.fateOf = ({ type }) => {
    if (type === 'leaderQuery') requests++;
    return { type: 'served' };
  };
  await time.advance(60_000);
  assert.equal(lost(), 0);
  assert.ok(requests < 150, `${requests} requests`);
  const { leader } = cluster;
  cluster.leader = '';
  await time.advance(9_000);
  cluster.leader = leader;
  await time.advance(20_000);
  assert.equal(lost(), 0);
  await time.until(sessions[0]!.close());
  await time.until(registry.closeSession(sessions[1]!.id));
  await time.advance(10_000);
  assert.equal(lost(), 2, 'an answer names each session that has ended');
});

test('[SESS-51] without a renewal the signal aborts before the cluster ends it', async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession({ ttl: '3s' }));
  const openedAt = time.now();
  cluster.fateOf = (request) => ({ type: request.type === 'leaderQuery' ? 'lost' : 'served' });
  let abortedAt = 0;
  session.signal.addEventListener('abort', () => {
    abortedAt = time.now();
    assert.equal(cluster.count('expireSessions'), 0);
  });
  await time.advance(6_000);
  assert.ok(abortedAt > openedAt + 2_800 && abortedAt < openedAt + 3_000, `${abortedAt}`);
  assert.equal(cluster.count('expireSessions'), 1);
  assert.ok(session.signal.reason instanceof HoldfastError);
  assert.equal((await failure(session.keepAlive())).code, 'session-expired');
});

test('[SESS-52] the deadline counts from when a renewal was sent, not confirmed', async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession({ ttl: '3s', keepAlive: false }));
  await time.advance(1_000);
  const sentAt = time.now();
  cluster.latencyMs = () => 400;
  await time.until(session.keepAlive());
  cluster.latencyMs = () => 1;
  const expected = sentAt + 3_000 * (1 - 1 / 64);
  await time.advance(expected - time.now() - 1);
  assert.equal(session.signal.aborted, false);
  await time.advance(2);
  assert.equal(session.signal.aborted, true);
});

test('[SESS-52] a session whose opening took long begins with its whole time', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.put('k', 'v'));
  cluster.latencyMs = () => 450;
  cluster.fateOf = (request) => {
    if (request.type === 'leaderQuery') cluster.latencyMs = () => 1;
    return { type: 'served' };
  };
  const opening = registry.openSession({ ttl: '1s', keepAlive: false });
  const session = await time.until(opening);
  await time.advance(400);
  assert.equal(session.signal.aborted, false);
});

test('[SESS-53] after a stall the session expires before other events are handled', async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession({ ttl: '3s' }));
  const order: string[] = [];
  session.signal.addEventListener('abort', () => order.push('aborted'));
  const read = registry.get('k', { timeout: '60s' }).then(() => order.push('answered'));
  cluster.latencyMs = () => 0;
  await time.advance(0);
  // The response is ready to be read when the loop continues; timers run after it.
  const channel = [...cluster.nodes.values()].flatMap((node) => [...node.channels])[0];
  time.stall(10_000);
  channel?.announceLeader();
  assert.deepEqual(order, ['aborted']);
  await time.until(read);
  assert.deepEqual(order, ['aborted', 'answered']);
});

test('[SESS-54] the next renewal shows that a session ended on the cluster', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession({ ttl: '6s' }));
  await time.until(registry.closeSession(session.id));
  assert.equal(session.signal.aborted, false);
  await time.advance(2_100);
  assert.equal(session.signal.aborted, true);
  const error = await failure(time.until(registry.put('k', 'v', { session, ephemeral: true })));
  assert.equal(error.code, 'session-expired');
  await time.until(session.close());
});

test('[SESS-55] closing a session is idempotent and releases what it owns', async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession());
  await time.until(registry.put('e', 'v', { session, ephemeral: true }));
  assert.equal((await time.until(registry.get('e')))?.session, session.id);
  let cut = true;
  cluster.fateOf = () => {
    const fate = cut ? 'cutAfter' : 'served';
    cut = false;
    return { type: fate };
  };
  await time.until(Promise.all([session.close(), session.close()]));
  assert.equal(await time.until(registry.get('e')), undefined);
  assert.equal(session.signal.aborted, true);
});

test("[SESS-56] the first write opens the registry's session, later ones share it", async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.get('k'));
  assert.equal(cluster.count('openSession'), 0);
  await time.until(Promise.all([registry.put('a', '1'), registry.put('b', '2')]));
  await time.until(registry.put('c', '3'));
  assert.equal(cluster.count('openSession'), 1);
  const puts = cluster.applied.filter(({ command }) => command.type === 'put');
  assert.deepEqual(
    puts.map(({ header }) => header.sequence),
    [1, 2, 3],
  );
  assert.equal(puts[2]?.header.acknowledged, 2);
  await time.until(registry.close());
  assert.equal(cluster.count('closeSession'), 1);
});

test('[SESS-56] a first write without a quorum says so and is not applied', async () => {
  const { time, cluster, registry } = harness();
  cluster.elect('');
  const error = await failure(time.until(registry.put('k', 'v')));
  assert.equal(error.code, 'no-quorum');
  assert.equal(error.outcome, 'not-applied');
  const controller = new AbortController();
  const waiting = failure(registry.put('k', 'v', { signal: controller.signal }));
  await time.advance(4_700);
  controller.abort();
  assert.equal((await time.until(waiting)).code, 'aborted');
});

test('[SESS-57] after the own session ended, later writes get a new one', async () => {
  const { time, cluster, registry } = harness({ sessionTtl: '2s', requestTimeout: '10s' });
  await time.until(registry.put('k', 'one'));
  // The write is applied and its response lost. Then no node responds until the session expires.
  cluster.fateOf = (request) => ({ type: request.type === 'propose' ? 'cutAfter' : 'served' });
  const write = failure(registry.put('k', 'two'));
  await time.advance(1);
  cluster.fateOf = () => ({ type: 'cutBefore' });
  await time.advance(5_000);
  cluster.fateOf = () => ({ type: 'served' });
  const error = await time.until(write);
  assert.equal(error.code, 'session-expired');
  assert.equal(error.outcome, 'unknown');
  const record = await time.until(registry.put('k', 'three'));
  assert.equal(record.version, 3);
  assert.equal(cluster.count('openSession'), 2);
});

test('[SESS-58] a write rejected because its session ended is sent with a new one', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.put('k', 'one'));
  const [opened] = await time.until(registry.sessions());
  await time.until(registry.closeSession(opened?.id ?? 0));
  assert.equal((await time.until(registry.put('k', 'two'))).version, 2, 'with a new one');
  assert.equal(cluster.count('openSession'), 2);
});

test('[SESS-58] no new session replaces one that was used for locks or keys', async () => {
  const reliances: ((registry: RegistryClient) => Promise<unknown>)[] = [
    (registry) => registry.lock('n'),
    (registry) => registry.put('n', '', { lock: true }),
    (registry) => registry.put('mine', '', { ephemeral: true }),
    (registry) =>
      registry
        .txn()
        .then(op.put('mine', '', { ephemeral: true }))
        .commit(),
  ];
  for (const rely of reliances) {
    const { time, registry } = harness();
    await time.until(rely(registry));
    const [opened] = await time.until(registry.sessions());
    await time.until(registry.closeSession(opened?.id ?? 0));
    const error = await failure(time.until(registry.put('n', 'two')));
    assert.deepEqual([error.code, error.outcome], ['session-expired', 'not-applied']);
    assert.equal((await time.until(registry.put('other', 'three'))).text(), 'three');
  }
});

test('[SESS-58] a write that needs the ended session rejects with session-expired', async () => {
  const { time, registry } = harness();
  await time.until(registry.put('k', 'one'));
  const [opened] = await time.until(registry.sessions());
  await time.until(registry.closeSession(opened?.id ?? 0));
  const error = await failure(time.until(registry.put('k', 'two', { ephemeral: true })));
  assert.deepEqual([error.code, error.outcome], ['session-expired', 'not-applied']);
});

test('[SESS-59] pending writes of a session stay within the window', async () => {
  const { time, cluster, registry } = harness({ requestTimeout: '60s' });
  await time.until(registry.put('warm', ''));
  let held = true;
  cluster.fateOf = (request) => {
    if (request.type !== 'propose' || !held) return { type: 'served' };
    held = false;
    return { type: 'cutAfter' };
  };
  const writes = Array.from({ length: 5_000 }, (_, i) => registry.put(`k${i % 7}`, `${i}`));
  await time.until(Promise.all(writes));
  for (const { header } of cluster.applied) {
    assert.ok(header.sequence - header.acknowledged <= 4_096);
  }
  const versions = await time.until(registry.list({ prefix: 'k' }));
  const total = versions.records.reduce((sum, record) => sum + record.version, 0);
  assert.equal(total, 5_000);
});

test('[SESS-59] writes succeed though the registry cannot keep all results at once', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.put('warm', ''));
  const large = new Uint8Array(1_048_576);
  const writes = Array.from({ length: 40 }, (_, i) => registry.put(`k${i}`, large));
  await time.until(Promise.all(writes));
  const { records } = await time.until(registry.list({ prefix: 'k', keysOnly: true }));
  assert.deepEqual([...new Set(records.map(({ version }) => version))], [1]);
  assert.equal(records.length, 40);
  assert.ok(cluster.count('put') < 200, 'without many attempts in vain');
});

test('[SESS-101] sessions are renewed at once when the machine may have stood still', async () => {
  const { time, registry } = harness();
  const lost = await time.until(registry.openSession({ ttl: '60s' }));
  const kept = await time.until(registry.openSession({ ttl: '60s' }));
  await time.until(registry.closeSession(lost.id));
  time.wake();
  await time.advance(100);
  assert.deepEqual([lost.signal.aborted, kept.signal.aborted], [true, false]);
  await time.until(kept.close());
  await time.until(registry.close());
  assert.equal(time.wakeListeners, 0);
});

test('[SM-167] a session is shown with its keys and time left, and not renewed', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession({ ttl: '9s', keepAlive: false }));
  for (const key of ['b', 'a', 'c']) {
    await time.until(registry.put(key, '', { session, ephemeral: true }));
  }
  await time.advance(2_000);
  const shown = await time.until(registry.session(session.id));
  assert.deepEqual(
    [shown?.id, shown?.ttlMs, shown?.keyNames],
    [session.id, 9_000, ['a', 'b', 'c']],
  );
  const { remainingMs = 0 } = shown ?? {};
  assert.ok(remainingMs > 6_000 && remainingMs < 7_100, `${remainingMs} ms`);
  await time.advance(1_000);
  const page = await time.until(registry.session(session.id, { after: 'a', limit: 1 }));
  assert.deepEqual(page?.keyNames, ['b']);
  assert.ok(page !== undefined && page.remainingMs <= remainingMs - 1_000);
  await time.until(session.close());
  assert.equal(await time.until(registry.session(session.id)), undefined);
  const wrong = await failure(registry.session(-1));
  assert.equal(wrong.code, 'invalid-argument');
});

test('[SM-160] one transaction puts keys that end with different sessions', async () => {
  const { time, cluster, registry } = harness();
  cluster.raise();
  const [one, two] = [
    await time.until(registry.openSession()),
    await time.until(registry.openSession()),
  ];
  const puts = [op.put('a', '1', { owner: one }), op.put('b', '2', { owner: two.id, ttl: '1h' })];
  const { results } = await time.until(
    registry
      .txn()
      .then(...puts)
      .commit(),
  );
  const [first, second] = results as readonly RegistryRecord[];
  assert.deepEqual([first?.session, second?.session], [one.id, two.id]);
  await time.until(one.close());
  assert.equal(await time.until(registry.get('a')), undefined);
  assert.equal((await time.until(registry.get('b')))?.text(), '2');
  for (const options of [{ owner: 0 }, { owner: one, ephemeral: true }]) {
    assert.throws(() => op.put('a', '1', options), { code: 'invalid-argument' });
  }
});

test('[SM-160] putIfAbsent and compareAndSwap put a key for another session', async () => {
  const { time, cluster, registry } = harness();
  cluster.raise();
  const owner = await time.until(registry.openSession());
  await time.until(registry.putIfAbsent('a', '1', { owner }));
  await time.until(registry.compareAndSwap('b', undefined, '2', { owner }));
  for (const key of 'ab') assert.equal((await time.until(registry.get(key)))?.session, owner.id);
});
