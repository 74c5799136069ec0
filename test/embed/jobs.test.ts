/** Jobs on real nodes and clients. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { compare, connect, FileLogStore, Holdfast, MemoryLogStore, op } from '../../src/index.ts';
import type { HoldfastNode, JobRun, RegistryNodeOptions } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

function startOne(options: Partial<RegistryNodeOptions> = {}): Promise<HoldfastNode> {
  const store = new MemoryLogStore();
  return Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS, ...options });
}

function warningsOf(t: TestContext): string[] {
  const texts: string[] = [];
  t.mock.method(process, 'emitWarning', (text: string) => texts.push(text));
  return texts;
}

test('[JOB-7] [JOB-16] [JOB-19] each job runs once in its limits as leaders change', async (t) => {
  const warnings = warningsOf(t);
  await using cluster = await startCluster();
  await using client = await connect({ endpoints: cluster.endpoints });
  const done: number[] = [];
  const most = { all: 0, each: 0 };
  let running = 0;
  for (const { jobs } of [...cluster.nodes, client]) {
    let own = 0;
    const handler = async (n: number): Promise<void> => {
      [most.all, most.each] = [Math.max(most.all, ++running), Math.max(most.each, ++own)];
      await sleep(10);
      [running, own] = [running - 1, own - 1];
      done.push(n);
    };
    jobs.queue<number>('q').work(handler, { concurrency: 3, limit: 5 });
  }
  const all = Array.from({ length: 150 }, (_, i) => i);
  await Promise.all(all.map((n) => client.jobs.queue('q').add(n)));
  const transfer = async () =>
    (await cluster.leader()).transfer().then(
      () => true,
      () => false,
    );
  for (let i = 0; i < 2; i++) await until('a transfer', transfer);
  await until('an empty queue', async () => (await client.jobs.list()).length === 0);
  assert.deepEqual(
    done.toSorted((a, b) => a - b),
    all,
  );
  assert.deepEqual(most, { all: 5, each: 3 });
  assert.equal((await client.verify()).diverged, false);
  assert.equal(cluster.nodes[0]!.status().machines?.length ?? 0, 0);
  assert.equal(warnings.filter((text) => text.includes('lost if all nodes stop')).length, 1);
});

test('[JOB-1] [JOB-21] three nodes run each date once, and are silent between dates', async () => {
  await using cluster = await startCluster();
  const [a] = cluster.nodes;
  const dates: number[] = [];
  for (const { jobs } of cluster.nodes) {
    jobs.cron('new-year', '@yearly', () => undefined);
    jobs.queue('q').work(() => undefined);
  }
  await until('all workers', async () => (await a!.jobs.queues())[1]?.workers === 3);
  await until('two quiet seconds', async () => {
    const { commitIndex } = a!.status();
    await sleep(2_000);
    return a!.status().commitIndex === commitIndex;
  });
  for (const { jobs } of cluster.nodes) {
    jobs.cron('tick', { cron: '* * * * * *', missed: 'all' }, ({ due }) => dates.push(+due));
  }
  await until('three dates', () => dates.length >= 3);
  assert.deepEqual(dates.slice(1, 3), [dates[0]! + 1000, dates[0]! + 2000]);
});

test('[JOB-1] a schedule can be run as soon as it is declared', async () => {
  await using node = await startOne();
  const run = new Promise((resolve) => node.jobs.cron('report', '@yearly', resolve));
  assert.equal((await node.jobs.runNow('report')).added, true);
  await run;
});

test('[JOB-8] a job is added with a put, or not at all', async (t) => {
  warningsOf(t);
  await using node = await startOne();
  const add = await node.jobs.queue('q').op('mail');
  const attempt = () =>
    node.registry.txn().if(compare.absent('user')).then(op.put('user', '1'), add).commit();
  assert.deepEqual([(await attempt()).succeeded, (await attempt()).succeeded], [true, false]);
  await using other = await node.registry.openSession();
  await node.registry.lock('locked', { session: other });
  await assert.rejects(node.registry.txn().then(add, op.put('locked', '1')).commit(), {
    code: 'locked',
  });
  assert.equal((await node.jobs.list()).length, 1);
});

test('[JOB-10] close waits for a run, and hands over one that outlasts the drain', async (t) => {
  warningsOf(t);
  await using node = await startOne();
  const client = await connect({ endpoints: [node.address] });
  const log: string[] = [];
  client.jobs.queue('short').work(async () => {
    log.push('short');
    await sleep(300);
    await client.registry.put('written', 'while draining');
  });
  const long = (_: unknown, { signal }: { signal: AbortSignal }) => (
    log.push('long'),
    once(signal, 'abort')
  );
  client.jobs.queue('long').work(long, { drain: '50ms' });
  for (const name of ['short', 'long']) await node.jobs.queue(name).add(1);
  await until('both runs', () => log.length === 2);
  await client.close();
  assert.ok(await node.registry.get('written'));
  const left = (await node.jobs.list()).map(({ queue, state, attempt }) => [queue, state, attempt]);
  assert.deepEqual(left, [['long', 'waiting', 0]]);
  assert.throws(() => client.jobs.queue('late').work(long), { code: 'stopped' });
});

test('[JOB-12] the run of a closed session aborts before it is repeated', async (t) => {
  warningsOf(t);
  await using node = await startOne({ registry: { sessionTtl: '1s' } });
  const signals: AbortSignal[] = [];
  const overlaps: boolean[] = [];
  node.jobs.queue('q').work(
    (_, { signal }) => {
      overlaps.push(signals.some(({ aborted }) => !aborted));
      return signals.push(signal) === 1 && new Promise(() => undefined);
    },
    { lostDelay: 0 },
  );
  await node.jobs.queue('q').add(1);
  await until('a run', () => signals.length === 1);
  const session = (await node.registry.sessions()).find(({ label }) => label === 'jobs');
  await node.registry.closeSession(session!.id);
  await until('a second run', () => signals.length === 2);
  assert.deepEqual(overlaps, [false, false]);
});

test('[JOB-16] jobs survive a restart from the log, and from a snapshot', async (t) => {
  const warnings = warningsOf(t);
  const path = await mkdtemp(join(tmpdir(), 'holdfast-jobs-'));
  t.after(() => rm(path, { recursive: true }));
  const [listen = ''] = await freeAddresses(1);
  for (let round = 0; round < 3; round++) {
    await using node = await startOne({ listen, store: new FileLogStore({ path }) });
    assert.equal((await node.jobs.list()).length, round);
    await node.jobs.queue('q').add(round);
    if (round === 1) await node.saveSnapshot();
  }
  assert.deepEqual(warnings, []);
});

test('[JOB-14] a full backlog leaves memory for locks, and can be worked off', async (t) => {
  warningsOf(t);
  await using node = await startOne({ settings: { ...SETTINGS, maxStateBytes: 8 << 20 } });
  const queue = node.jobs.queue('q');
  const data = 'x'.repeat(50_000);
  await assert.rejects(
    async () => {
      for (;;) await queue.add(data);
    },
    { code: 'state-full', message: /queue q is full/ },
  );
  await node.registry.withLock('lock', {}, () => node.registry.put('key', data));
  queue.work(() => undefined);
  await until('an empty queue', async () => (await node.jobs.list({ limit: 1 })).length === 0);
});

test('[JOB-14] in a full state, a job that is too large to claim holds up no other', async (t) => {
  const warnings = warningsOf(t);
  await using node = await startOne({ settings: { ...SETTINGS, maxStateBytes: 6 << 20 } });
  await using client = await connect({ endpoints: [node.address] });
  const [huge, large] = [client.jobs.queue('huge'), client.jobs.queue('large')];
  await huge.add('語'.repeat(250_000));
  for (let i = 0; i < 4; i++) await large.add('語'.repeat(60_000));
  await assert.rejects(async () => {
    for (let i = 0; ; i++) await node.registry.put(`k${i}`, 'x'.repeat(100_000));
  }, /no room/);
  let runs = 0;
  huge.work(() => undefined);
  large.work(() => void runs++);
  await until('four runs', () => runs === 4);
  assert.match(warnings.join('\n'), /jobs of huge cannot run in this process: .*short of memory/);
});

test('[JOB-15] a role reaches only its queues', async (t) => {
  const warnings = warningsOf(t);
  await using node = await startOne();
  const { access } = node.registry;
  await access.addUser('root', { password: 'a long password', roles: ['root'] });
  await access.addRole('mailer');
  await access.grant('mailer', { kind: 'machines', prefix: '', to: ['read', 'write'] });
  await access.grant('mailer', { kind: 'queues', prefix: 'mail/', to: ['read', 'write'] });
  await access.grant('mailer', { kind: 'queues', key: 'logs', to: 'write' });
  await access.addUser('mailer', { password: 'a long password', roles: ['mailer'] });
  await access.enableAuth();
  const { grants } = (await access.roles()).find(({ name }) => name === 'mailer')!;
  assert.deepEqual(grants[1], { kind: 'queues', to: ['read', 'write'], prefix: 'mail/' });
  const login = { endpoints: [node.address], password: 'a long password' };
  await using root = await connect({ ...login, user: 'root' });
  await using client = await connect({ ...login, user: 'mailer' });
  const { jobs, registry } = client;
  const { id } = await root.jobs.queue('bills').add('secret');
  const denied = { code: 'denied', message: /queue "bills".*--kind queues/ };
  await assert.rejects(jobs.queue('bills').add(1), denied);
  await assert.rejects(jobs.list({ queue: 'bills' }), denied);
  await assert.rejects(jobs.list('bills' as never), /jobs.list takes an object of options/);
  await assert.rejects(jobs.discard(id), denied);
  const add = await jobs.queue('bills').op(1);
  await assert.rejects(registry.txn().then(add).commit(), denied);
  await assert.rejects(jobs.get(id), denied);
  await assert.rejects(jobs.queue('bills').get('k'), denied);
  await assert.rejects(jobs.queue('bills').discard('k'), denied);
  await assert.rejects(jobs.queue('bills').add(1, { key: 'k', replace: true }), denied);
  await jobs.queue('logs').add(1);
  const seen: unknown[] = [];
  for (const name of ['bills', 'logs', 'mail/out'])
    jobs.queue(name).work((data) => seen.push(data));
  await until('a worker', async () => (await jobs.queues()).length === 1);
  assert.deepEqual(await jobs.list(), []);
  await jobs.queue('mail/out').add('mail');
  await until('the mail', () => seen.length > 0);
  assert.deepEqual(seen, ['mail']);
  assert.equal(warnings.filter((text) => text.includes('cannot run in this process')).length, 2);
});

test('[JOB-17] jobs that are declared below their level begin when it rises', async (t) => {
  warningsOf(t);
  // A cluster that is restarted before its first election begins at the first level.
  const stores = new Map(['a', 'b', 'c'].map((id) => [id, new MemoryLogStore()]));
  const slow = { ...SETTINGS, electionTimeoutMs: 60_000 };
  const first = await startCluster((id) => ({ store: stores.get(id)!, settings: slow }));
  await first[Symbol.asyncDispose]();
  const held = (id: string): object => ({ store: stores.get(id)!, holdLevel: true });
  await using cluster = await startCluster(held, first.endpoints);
  const node = await cluster.leader();
  let runs = 0;
  node.jobs.cron('tick', '* * * * * *', () => runs++);
  const early = { code: 'wrong-version', message: /^jobs need cluster level 5/ };
  await assert.rejects(node.jobs.queue('q').add(1), early);
  await assert.rejects(node.jobs.queue('q').op(1), early);
  await node.raiseLevel();
  await until('a run', () => runs > 0);
});

test('[JOB-36] a caller who may read no queue gets an error, not an empty list', async (t) => {
  warningsOf(t);
  await using node = await startOne({ log: () => undefined });
  const { access } = node.registry;
  const password = 'a long password';
  await access.addRole('producer');
  await access.grant('producer', { kind: 'queues', key: 'q', to: 'write' });
  const roles = { root: ['root'], producer: ['producer'], nobody: [] };
  for (const [user, own] of Object.entries(roles))
    await access.addUser(user, { password, roles: own });
  await access.enableAuth();
  const outcomes = [];
  for (const user of [undefined, 'nobody', 'producer', 'root']) {
    await using client = await connect({
      endpoints: [node.address],
      ...(user && { user, password }),
    });
    const calls = [client.jobs.list(), client.jobs.queues()];
    outcomes.push(
      (
        await Promise.all(
          calls.map((one) =>
            one.then(
              () => 'ok',
              ({ code }) => code,
            ),
          ),
        )
      ).join(),
    );
  }
  assert.deepEqual(outcomes, [
    'not-logged-in,not-logged-in',
    'denied,denied',
    'denied,ok',
    'ok,ok',
  ]);
});

test('[JOB-25] a handler that outlives its session is done when it returns', async (t) => {
  warningsOf(t);
  await using node = await startOne({ registry: { sessionTtl: '1s' } });
  const finishes: (() => void)[] = [];
  const queue = node.jobs.queue('q');
  queue.work(() => new Promise<void>((resolve) => finishes.push(resolve)), {
    keep: { done: '1h' },
  });
  const { id } = await queue.add(1);
  await until('a run', () => finishes.length === 1);
  const session = (await node.registry.sessions()).find(({ label }) => label === 'jobs');
  await node.registry.closeSession(session!.id);
  await until('the loss', async () => (await node.jobs.get(id))?.state === 'waiting');
  finishes[0]!();
  await until('the success', async () => (await node.jobs.get(id))?.state === 'done');
  assert.equal(finishes.length, 1);
});

test('[JOB-25] a repeat in the same process waits for the handler that still runs', async (t) => {
  warningsOf(t);
  await using node = await startOne({ registry: { sessionTtl: '1s' } });
  const finishes: (() => void)[] = [];
  const queue = node.jobs.queue<boolean>('q');
  const handler = async (readsSignal: boolean, run: JobRun) => {
    if (run.attempt <= 2) await new Promise<void>((resolve) => finishes.push(resolve));
    return readsSignal && run.signal.aborted ? 'cut short' : run.attempt;
  };
  queue.work(handler, { lostDelay: 3_000, retryDelay: 0, keep: { done: '1h' } });
  for (const [readsSignal, result] of [
    [false, 1],
    [true, 3],
  ] as const) {
    const { id } = await queue.add(readsSignal);
    await until('a run', () => finishes.length === 1);
    const session = (await node.registry.sessions()).find(({ label }) => label === 'jobs');
    await node.registry.closeSession(session!.id);
    await until('the repeat', async () => (await node.jobs.get(id))?.attempt === 2);
    await sleep(200);
    assert.equal(finishes.length, 1);
    finishes.pop()!();
    await until('the success', async () => (await node.jobs.get(id))?.state === 'done');
    assert.equal((await node.jobs.get(id))?.result, result);
  }
});

test('[JOB-27] replacements that are not awaited keep their order', async (t) => {
  warningsOf(t);
  await using node = await startOne();
  await using client = await connect({ endpoints: [node.address] });
  const queue = client.jobs.queue<number>('q');
  const options = { key: 'k', replace: true };
  await Promise.all(Array.from({ length: 50 }, (_, i) => queue.add(i, options)));
  assert.equal((await queue.get('k'))?.data, 49);
  await client.registry
    .txn()
    .then(await queue.op(50, options))
    .commit();
  assert.deepEqual(
    (await client.jobs.list()).map(({ data }) => data),
    [50],
  );
});

test('[JOB-34] a schema that cannot strip what is stored is reported once', async (t) => {
  const warnings = warningsOf(t);
  await using node = await startOne();
  const renames = z.object({ email: z.string() }).transform(({ email }) => ({ to: email }));
  const keeps = z.object({ email: z.string().transform((text) => text.length) });
  for (const [name, schema] of Object.entries({ renames, keeps })) {
    for (let i = 0; i < 2; i++)
      await node.jobs.queue<object, object>(name, { schema }).add({ email: '' });
  }
  const names = warnings.flatMap(
    (text) => /of (\w+) are stored as they were/.exec(text)?.[1] ?? [],
  );
  assert.deepEqual(names, ['renames']);
});
