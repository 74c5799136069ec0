/** Queues and schedules on a node and in a client, with their permissions, metrics and traces. */
import { tracingChannel } from 'node:diagnostics_channel';
import { connect, Holdfast, MemoryLogStore, op, PermanentError } from 'holdfast';
import { z } from 'zod';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, has, match, ok, refused, until } from '../checks.mjs';

const TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const PASSWORD = 'a long password';

const [listen] = await claimAddresses(1);
const store = new MemoryLogStore();
const node = await Holdfast.start({ id: 'a', listen, store, http: true, log: () => undefined });
const client = await connect({ endpoints: [listen] });
const only = { timeout: '20s', signal: new AbortController().signal };
const read = { consistency: 'linearizable', ...only };
const quiet = { onError: () => undefined };

const aborted = (signal) => new Promise((resolve) => signal.addEventListener('abort', resolve));
const untilJob = (queue, state) =>
  until(`a ${state} job of ${queue}`, async () => (await node.jobs.list({ queue, state }))[0]);
const detailsOf = async (name) => (await node.jobs.queues(read)).find((one) => one.name === name);

// This one mostly waits, so it runs beside the others.
const lostRuns = check('by default a lost run is repeated after 30 s, and only once', async () => {
  const worker = await connect({ endpoints: [listen], name: 'doomed' });
  // It ignores its signal, like a process that has died.
  worker.jobs.queue('lost').work(() => new Promise(() => undefined), { drain: 0, ...quiet });
  const lose = async () => {
    const sessions = await node.registry.sessions();
    const own = sessions.filter((one) => one.client?.name === 'doomed');
    await Promise.all(own.map(({ id }) => node.registry.closeSession(id)));
  };
  await node.jobs.queue('lost').add(null);
  await untilJob('lost', 'running');
  const before = Date.now();
  await lose();
  const { due } = await untilJob('lost', 'waiting');
  ok(due > before + 29_000 && due < Date.now() + 31_000, `after ${due - before} ms`);
  await untilJob('lost', 'running');
  await lose();
  equal((await untilJob('lost', 'dead')).attempt, 2);
  await worker.close();
});

for (const [where, { jobs, registry }] of Object.entries({ node, client })) {
  await check(`${where}: add with every option, list, retry and discard`, async () => {
    const queue = jobs.queue(`${where}/idle`, { schema: z.object({ to: z.string() }) });
    const at = new Date('2150-01-01T00:00Z');
    const first = await queue.add({ to: 'ada' }, { key: 'k', at, traceparent: TRACE, ...only });
    equal(first.added, true);
    deepEqual(await queue.add({ to: 'again' }, { key: 'k' }), { id: first.id, added: false });
    const second = await queue.add({ to: 'bob' }, { delay: '1h' });
    await refused('invalid-value', () => queue.add({ to: 1 }));
    await refused('invalid-argument', () => jobs.queue('no spaces'));
    const [early] = await jobs.list({ queue: queue.name, state: 'waiting', limit: 1, ...read });
    const [late] = await jobs.list({ after: early.cursor, limit: 1 });
    equal(early.id, second.id);
    deepEqual(
      [late.id, late.queue, late.state, late.data, late.key, late.attempt, late.due],
      [first.id, queue.name, 'waiting', { to: 'ada' }, 'k', 0, at.getTime()],
    );
    equal(await jobs.retry(first.id, only), true);
    equal((await untilJob(queue.name, 'waiting')).id, first.id);
    for (const { id } of [first, second]) equal(await jobs.discard(id, only), true);
    deepEqual([await jobs.discard(first.id), await jobs.retry(first.id)], [false, false]);
  });

  await check(`${where}: a job in a transaction, and work with every option`, async () => {
    const queue = jobs.queue(`${where}/mails`);
    const [runs, errors] = [[], []];
    const counts = { concurrency: 2, limit: 5, attempts: 2, lostRuns: 3 };
    const times = { retryDelay: () => 1, timeout: '1m', drain: '1s', lostDelay: '1m' };
    const handler = (data, run) => {
      if (runs.push({ data, ...run }) < 3) throw new Error('not yet');
    };
    queue.work(handler, { ...counts, ...times, onError: (_, { attempt }) => errors.push(attempt) });
    const add = await queue.op('ada', { traceparent: TRACE });
    // oxlint-disable-next-line unicorn/no-thenable -- a method of transactions
    const { results } = await registry.txn().then(op.put(where, 'ada'), add).commit();
    const dead = await untilJob(queue.name, 'dead');
    deepEqual([dead.id, dead.attempt, errors], [results[1].id, 2, [1, 2]]);
    match(dead.error, /not yet/);
    await jobs.retry(dead.id);
    await until('the success', async () => (await detailsOf(queue.name)).succeeded === 1);
    deepEqual(
      runs.map(({ id, data, attempt, traceparent }) => [id, data, attempt, traceparent]),
      [1, 2, 1].map((attempt) => [dead.id, 'ada', attempt, TRACE]),
    );
    ok(runs[0].token < runs[1].token && runs[1].token < runs[2].token);
    ok(runs[0].due instanceof Date && runs[0].signal instanceof AbortSignal);
    const { waiting, running, failed, workers, isWithheld } = await detailsOf(queue.name);
    deepEqual([waiting, running, failed, workers, isWithheld], [0, 0, 2, 1, false]);
  });

  await check(`${where}: schedules, and runNow`, async () => {
    const [ticks, name] = [[], `${where}/report`];
    jobs.cron(`${where}/tick`, '* * * * * *', ({ due }) => ticks.push(due.getTime()));
    const rule = { cron: '0 2 29 2 *', timeZone: 'Europe/Berlin', missed: 'skip', overlap: 'wait' };
    jobs.cron(name, { ...rule, ...quiet }, () => Promise.reject(new PermanentError('no')));
    const { id, added } = await jobs.runNow(name, only);
    const dead = await untilJob(name, 'dead');
    deepEqual([added, dead.id, dead.attempt], [true, id, 1]);
    const schedule = (await jobs.schedules(read)).find((one) => one.name === name);
    deepEqual({ ...schedule, ...rule, isDormant: false, isRetired: false, skipped: 0 }, schedule);
    await refused('not-found', () => jobs.runNow('unknown'));
    await until('a tick', () => ticks.length > 0);
    equal(ticks[0] % 1000, 0);
  });
}

await check('a stop returns a long run to its queue, and leaves a schedule dormant', async () => {
  const worker = await connect({ endpoints: [listen] });
  worker.jobs.cron('left', '0 2 29 2 *', () => undefined);
  worker.jobs.queue('long').work((_, { signal }) => aborted(signal), quiet);
  await node.jobs.queue('long').add(null);
  has(await untilJob('long', 'running'), 'worker');
  await worker.jobs.stop({ drain: '10ms' });
  equal(await worker.jobs.stopped, undefined);
  await worker.close();
  equal((await untilJob('long', 'waiting')).attempt, 0);
  const { isDormant, isRetired } = (await detailsOf('left')).schedule;
  deepEqual([isDormant, isRetired, await node.jobs.discard('left')], [true, true, true]);
});

await check('tracing channels, and metrics', async () => {
  const seen = [];
  tracingChannel('holdfast:job:add').subscribe({ start: (event) => (event.traceparent = TRACE) });
  tracingChannel('holdfast:job:run').subscribe({ start: (event) => seen.push(event) });
  node.jobs.queue('traced').work(() => undefined);
  await client.jobs.queue('traced').add(null);
  const { run } = await until('the run', () => seen.find(({ queue }) => queue === 'traced'));
  equal(run.traceparent, TRACE);
  const text = await (await fetch(`http://${listen}/metrics`)).text();
  match(text, /^holdfast_jobs\{.*queue="long".*state="waiting".*\} 1$/m);
  match(text, /^holdfast_job_attempts_total\{.*queue="node\/mails".*outcome="failed".*\} 2$/m);
  for (const name of ['job_oldest_due', 'job_success_time', 'schedule_overdue']) {
    match(text, new RegExp(`^holdfast_${name}_seconds\\{.*queue=`, 'm'));
  }
});

await lostRuns;
await check('permissions on queues, enableAuth and disableAuth', async () => {
  await client.close();
  const { access } = node.registry;
  await access.addRole('producer');
  await access.grant('producer', { kind: 'queues', to: 'write', prefix: 'lon' });
  await access.addUser('ada', { password: PASSWORD, roles: ['producer'] });
  await access.addUser('ops', { password: PASSWORD, roles: ['root'] });
  const as = (user) => connect({ endpoints: [listen], user, password: PASSWORD });
  const [ada, ops] = [await as('ada'), await as('ops')];
  await ops.registry.access.enableAuth(only);
  equal((await ada.jobs.queue('long').add(null)).added, true);
  await refused('denied', () => ada.jobs.queue('other').add(null));
  await refused('denied', () => ada.jobs.list({ queue: 'long' }));
  deepEqual(await ada.jobs.queues(), []);
  await ops.registry.access.disableAuth(only);
  equal((await ada.jobs.list({ queue: 'long' })).length, 2);
  await Promise.all([ada.close(), ops.close()]);
});

await node.stop();
finish();
