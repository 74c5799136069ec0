import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineStateMachine, Holdfast, testService } from '../../src/index.ts';

const now = new Date('2030-01-01T12:00Z');

test('[SERVICE-8] a nightly job takes a lock and counts, for a week', async () => {
  const node = testService({ now });
  const dates: string[] = [];
  node.jobs.cron('report', '0 2 * * *', () =>
    node.registry.withLock('report', {}, async () => {
      await sleep(2);
      await node.registry.increment('reports');
      dates.push(node.now.toISOString());
    }),
  );
  await node.advance('7d');
  assert.equal((await node.registry.get('reports'))?.text(), '7');
  assert.deepEqual(dates.slice(0, 2), ['2030-01-02T02:00:00.000Z', '2030-01-03T02:00:00.000Z']);
  assert.equal(node.now.toISOString(), '2030-01-08T12:00:00.000Z');
});

test('[SERVICE-8] a key expires at its TTL, and a watch sees that', async () => {
  const node = testService();
  await node.registry.put('code', '1', { ttl: '10m' });
  const next = node.registry.watch({ key: 'code' })[Symbol.asyncIterator]().next();
  await node.advance(599_999);
  assert.ok(await node.registry.get('code'));
  await node.advance(1);
  assert.equal((await next).value?.type, 'delete');
  assert.equal(await node.registry.get('code'), undefined);
});

test('[SERVICE-8] a held lock lasts, a wait ends on the clock, and a session expires', async () => {
  const node = testService();
  const lock = await node.registry.acquire('a');
  let outcome = 'waits';
  node.registry.acquire('a', { wait: '5s' }).catch((error) => (outcome = error.code));
  await node.advance(4_999);
  assert.equal(outcome, 'waits');
  await node.advance('1h');
  assert.equal(outcome, 'lock-timeout');
  assert.equal(lock.signal.aborted, false);

  const session = await node.registry.openSession({ ttl: '10s', keepAlive: false });
  const lost = await node.registry.lock('b', { session });
  const taking = node.registry.acquire('b');
  await node.advance('1m');
  assert.equal(lost.signal.aborted, true);
  assert.ok((await taking).token > lost.token);
});

test('[SERVICE-8] a job that a transaction adds is retried on the clock', async () => {
  const node = testService({ now, log: () => undefined });
  const mails = node.jobs.queue('mails');
  const runs: number[] = [];
  mails.work(() => assert.equal(runs.push(+node.now - +now), 2), { retryDelay: '1m' });
  await node.registry
    .txn()
    .then(await mails.op({}, { delay: '1h' }))
    .commit();
  await node.advance('1d');
  assert.deepEqual(runs, [3_600_000, 3_660_000]);
});

test('[SERVICE-8] the timers and effects of a state machine follow the clock', async () => {
  const alarm = defineStateMachine<object, string, void, undefined, undefined, string>({
    name: 'alarm',
    state: () => ({}),
    apply: (_, command, { after, effect }) =>
      void (command === 'set' ? after('2h', 'ring') : effect('rang')),
  });
  const node = testService({ now, machines: { alarm } });
  const rang: Date[] = [];
  void node.machine(alarm).effects(() => sleep(5).then(() => void rang.push(node.now)));
  await node.machine(alarm).propose('set');
  await node.advance('1d');
  assert.deepEqual(rang, [new Date('2030-01-01T14:00Z')]);
  assert.deepEqual(await node.machine(alarm).pendingEffects(), []);
  await node.stop();
});

test('[SERVICE-8] a handler that hangs holds up neither the clock nor a stop', async () => {
  const node = testService({ patience: 10, log: () => undefined });
  const queue = node.jobs.queue('stuck');
  let signal: AbortSignal | undefined;
  queue.work((_, run) => new Promise(() => (signal = run.signal)));
  await queue.add({});
  await node.advance('1s');
  assert.equal(signal?.aborted, false);
  await node.stop();
  assert.equal(signal?.aborted, true);
});

test("[SERVICE-8] it takes over a program's own service, and opens nothing", async () => {
  const own = Holdfast.service('taken-over', { discover: 'dns:nowhere.invalid:7400' });
  own.jobs.cron('report', '0 2 * * *', () => own.registry.increment('reports'));
  const listeners = process.listenerCount('SIGTERM');
  const node = testService(own, { now });
  await own.start();
  await node.advance('3d');
  assert.equal((await own.registry.get('reports'))?.text(), '3');
  const ttls = (await own.registry.sessions()).map(({ ttlMs }) => ttlMs);
  assert.deepEqual(ttls, [86_400_000, 86_400_000]);
  assert.equal(process.listenerCount('SIGTERM'), listeners);
  await own.stop();
  assert.throws(() => testService(own), /has stopped/);
  await using used = Holdfast.service('used', { endpoints: ['127.0.0.1:1'], log: () => {} });
  used.start().catch(() => {});
  assert.throws(() => testService(used), /is in use/);
  assert.throws(() => testService({ nwo: now } as never), /nwo/);
});

test("[SERVICE-8] each test gets the program's own service without earlier data", async () => {
  const lines: string[] = [];
  const bell = defineStateMachine<{ rings: number }, null, void, undefined, undefined, number>({
    name: 'bell',
    state: () => ({ rings: 0 }),
    apply: (state, _, { effect }) => effect(++state.rings),
  });
  const log = (level: string, line: string) => level === 'warn' && lines.push(line);
  const own = Holdfast.service('reset', { machines: { bell }, log });
  const { jobs, registry } = own;
  const seen: unknown[] = [];
  jobs.cron('report', '0 2 * * *', ({ due }) => seen.push(due.toISOString()));
  const mails = jobs.queue<string>('mails');
  mails.work((data) => seen.push(data));
  void own.machine(bell).effects((rings) => void seen.push(rings));
  let held;
  for (const year of [2030, 2030, 2020, 2040]) {
    testService(own);
    const node = testService(own, { now: new Date(`${year}-01-02T01:00Z`) });
    assert.notEqual(held?.signal.aborted, false);
    assert.equal(await registry.increment('n'), 1);
    await registry.put('brief', '', { ttl: '1h' });
    await own.machine(bell).propose(null);
    await mails.add('soon', { delay: '1m', key: 'same' });
    await mails.add('never', { delay: '3h' });
    await node.advance('2h');
    assert.deepEqual(seen.splice(0), [1, 'soon', `${year}-01-02T02:00:00.000Z`]);
    assert.equal(await registry.get('brief'), undefined);
    held = await registry.acquire('left', { try: true });
  }
  assert.deepEqual(lines, []);
});

test('[LOCK-300] a service leads again after a loss, until it stops', async () => {
  const node = testService();
  const terms: { token: number; signal: AbortSignal }[] = [];
  const lead = node.registry.election('n').lead('a', (term) => terms.push(term));
  await node.advance('1m');
  await node.registry.breakLock('n', terms[0]!.token, 'test');
  await node.advance('1s');
  assert.deepEqual(
    terms.map(({ signal }) => signal.aborted),
    [true, false],
  );
  await node.stop();
  await lead;
  assert.equal(terms[1]!.signal.aborted, true);
});
