/** The rules of jobs as a user's unit test sees them, on the clock of `testJobs`. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { tracingChannel } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { PermanentError, testJobs } from '../../src/index.ts';
import type { CronOptions, JobAddEvent, JobRun, JobRunEvent } from '../../src/index.ts';

const now = new Date('2030-03-29T12:00Z');
const fail = (): never => {
  throw new Error('it failed');
};
const none = (): void => undefined;
const never = (): Promise<never> => new Promise(() => undefined);

test('[JOB-1] a nightly job runs once a night, also when the clocks change', async () => {
  const jobs = testJobs({ now });
  const runs: JobRun[] = [];
  jobs.cron('report', { cron: '30 2 * * *', timeZone: 'Europe/Berlin' }, (run) => runs.push(run));
  await jobs.advance('3d');
  const dates = ['2030-03-30T01:30Z', '2030-03-31T01:00Z', '2030-04-01T00:30Z'].map(Date.parse);
  assert.deepEqual(
    runs.map(({ id, due }) => [id, due.getTime()]),
    dates.map((date) => [`report:${date}`, date]),
  );
  const [schedule] = await jobs.schedules();
  assert.equal(schedule?.next, Date.parse('2030-04-02T00:30Z'));
  assert.equal(schedule.unmetSince, undefined);
  assert.equal((await jobs.runNow('report')).added, true);
  await jobs.advance();
  assert.deepEqual(runs[3]?.due, jobs.now);
  await assert.rejects(jobs.runNow('repot'), { code: 'not-found' });
});

test('[JOB-2] mistakes are reported where they are made', async () => {
  const jobs = testJobs({ now });
  const cron = (when: unknown) => () => jobs.cron('r', when as CronOptions, fail);
  assert.throws(cron('0 2 * * ? *'), /EventBridge/);
  assert.throws(cron({ cron: '@daily', timeZone: 'Europe/Berln' }), /Europe\/Berlin/);
  assert.throws(cron({ cron: '@daily', overlap: true }), /overlap must be/);
  assert.throws(cron({ cron: '@daily', limit: 2 }), /limit/);
  assert.throws(cron({ cron: '@daily', attempts: 0 }), /attempts is 0/);
  assert.throws(() => jobs.cron('r', '@daily', undefined as never), /give a function/);
  const asInNodeCron = ['r', '@daily', fail, { timeZone: 'Asia/Tokyo' }];
  assert.throws(
    () => Reflect.apply(jobs.cron.bind(jobs), null, asInNodeCron),
    /beside the cron expression/,
  );
  assert.throws(() => jobs.queue('a:b'), /1 to 128/);
  const queue = jobs.queue('q');
  assert.throws(() => queue.work(fail, { concurency: 1 } as never), /concurrency/);
  queue.work(fail);
  assert.throws(() => jobs.cron('q', '@daily', fail), /already has a handler/);
  await assert.rejects(queue.add({ at: new Date() }), { code: 'invalid-value' });
  await assert.rejects(queue.add('x'.repeat(300_000)), { code: 'too-large' });
  await assert.rejects(queue.add(1, { at: Date.now() as never }), /`at` must be a valid Date/);
  await assert.rejects(queue.add(1, { at: now, delay: '1s' }), /not both/);
  await assert.rejects(queue.add(1, { key: 7 as never }), /key must be a string/);
  await assert.rejects(jobs.list({ state: 'failed' as never }), /state must be/);
  assert.deepEqual(await jobs.list(), []);
});

test('[JOB-3] overlap decides about a date that comes during a run', async () => {
  const counts = [];
  for (const overlap of ['skip', 'wait', 'allow'] as const) {
    const jobs = testJobs({ now, patience: 0 });
    jobs.cron('slow', { cron: '* * * * *', overlap }, never);
    await jobs.advance('3m');
    const [{ running, waiting, schedule } = assert.fail()] = await jobs.queues();
    counts.push([running, waiting, schedule?.skipped]);
  }
  assert.deepEqual(counts, [
    [1, 0, 2],
    [1, 2, 0],
    [3, 0, 0],
  ]);
});

test('[JOB-3] the backoff of a failed run does not hold up its schedule', async () => {
  const jobs = testJobs({ now });
  let calls = 0;
  jobs.cron('tick', { cron: '* * * * *', retryDelay: '1h' }, () => calls++ === 0 && fail());
  await jobs.advance('3m');
  assert.equal(calls, 3);
});

test('[JOB-4] a job waits for its delay, and its key is taken until it is done', async () => {
  const jobs = testJobs({ now });
  const schema = z.object({ to: z.email(), on: z.iso.date().transform((day) => new Date(day)) });
  const mails = jobs.queue('mails', { schema });
  const sent: unknown[] = [];
  mails.work(({ on }) => sent.push(on));
  const data = { to: 'a@example.com', on: '2030-01-01' };
  await assert.rejects(mails.add({ ...data, to: 'a' }), { code: 'invalid-value' });
  const { id } = await mails.add(data, { key: 'k', delay: '10m' });
  assert.deepEqual(await mails.add(data, { key: 'k' }), { id, added: false });
  await mails.add(data, { at: new Date(now.getTime() + 660_000) });
  await jobs.advance(599_999);
  assert.deepEqual(sent, []);
  await jobs.advance(1);
  assert.deepEqual(sent, [new Date('2030-01-01')]);
  assert.equal((await mails.add(data, { key: 'k' })).added, true);
  await jobs.advance('1m');
  assert.equal(sent.length, 3);
});

test('[JOB-5] a failing job is retried, becomes a dead letter, and can be retried', async () => {
  const jobs = testJobs({ now });
  const queue = jobs.queue<string>('q');
  const runs: (readonly [id: string, attempt: number, token: number, ms: number])[] = [];
  queue.work(
    async (data, { id, attempt, token }) => {
      runs.push([id, attempt, token, jobs.now.getTime() - now.getTime()]);
      await sleep(2);
      throw data === 'bad' ? new PermanentError('no such user') : new Error('it failed');
    },
    { attempts: 3 },
  );
  const { id } = await queue.add('x', { key: 'k' });
  await jobs.advance('1d');
  assert.deepEqual(
    runs.map(([one, attempt, , ms]) => [one, attempt, ms]),
    [
      [id, 1, 0],
      [id, 2, 1000],
      [id, 3, 3000],
    ],
  );
  assert.ok(runs[0]![2] < runs[1]![2] && runs[1]![2] < runs[2]![2]);
  const bad = await queue.add('bad', { key: 'k' });
  assert.equal(await jobs.retry(id), false, 'another job has its key');
  await jobs.advance('1d');
  const dead = await jobs.list({ state: 'dead' });
  assert.deepEqual(
    dead.map(({ data, attempt, error }) => [data, attempt, error]),
    [
      ['x', 3, 'it failed'],
      ['bad', 1, 'no such user'],
    ],
  );
  assert.deepEqual(await jobs.list({ after: dead[0]!.cursor }), [dead[1]]);
  assert.deepEqual([await jobs.discard(bad.id), await jobs.discard(bad.id)], [true, false]);
  assert.equal(await jobs.retry(id), true);
  await jobs.advance();
  assert.deepEqual(runs.at(-1)?.slice(0, 2), [id, 1]);
});

test('[JOB-5] a dead letter has the reason of its error', async () => {
  const jobs = testJobs({ now });
  const refused = new Error('ECONNREFUSED');
  const errors = [new AggregateError([refused]), new Error('fetch', { cause: refused }), { a: 1 }];
  jobs.cron('report', { cron: '@yearly', attempts: 1 }, () => Promise.reject(errors.shift()));
  for (let i = 0; i < 3; i++) await jobs.runNow('report').then(() => jobs.advance());
  const texts = (await jobs.list()).map(({ error }) => error);
  assert.deepEqual(texts, ['ECONNREFUSED', 'fetch: ECONNREFUSED', '{ a: 1 }']);
});

test('[JOB-6] a run that times out has failed, however its handler ends', async () => {
  const jobs = testJobs({ now, patience: 0 });
  const errors: unknown[] = [];
  const onError = (error: unknown) => errors.push((error as { code: string }).code);
  const options = { timeout: '1m', attempts: 2, concurrency: 1, onError };
  jobs.queue('returns').work((_, { signal }) => once(signal, 'abort'), options);
  jobs.queue('ignores').work(never, options);
  for (const name of ['returns', 'ignores']) await jobs.queue(name).add(undefined);
  await jobs.advance('1h');
  assert.deepEqual(errors, ['timeout', 'timeout', 'timeout', 'timeout']);
  assert.equal((await jobs.list({ state: 'dead' })).length, 2);
  await jobs.stop();
});

test('[JOB-9] a handler does not see the context of the call that added its job', async () => {
  const jobs = testJobs();
  const tenant = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  const queue = jobs.queue('q');
  const handler = (): void => {
    seen.push(tenant.getStore());
    tenant.enterWith('an earlier job');
  };
  tenant.run('start', () => queue.work(handler));
  await tenant.run('request', async () => {
    await Promise.all([queue.add(1), queue.add(2)]);
    await jobs.advance();
  });
  assert.deepEqual(seen, ['start', 'start']);
});

test('[JOB-18] a subscriber passes its trace context from the add to the run', async (t) => {
  const jobs = testJobs();
  const events: string[] = [];
  const others = { end: none, asyncStart: none, error: none };
  const ofAdd = {
    ...others,
    start: (event: object) => void ((event as JobAddEvent).traceparent = '00-1-2-01'),
    asyncEnd: () => void events.push('added'),
  };
  const ofRun = {
    ...others,
    start: (event: object) => void events.push(`run ${(event as JobRunEvent).run.traceparent}`),
    asyncEnd: (event: object) => void events.push(String((event as JobRunEvent).error)),
  };
  for (const [name, handlers] of [['add', ofAdd] as const, ['run', ofRun] as const]) {
    const channel = tracingChannel(`holdfast:job:${name}`);
    channel.subscribe(handlers);
    t.after(() => channel.unsubscribe(handlers));
  }
  jobs.queue('q').work(fail);
  await jobs.queue('q').add(1);
  await jobs.advance();
  assert.deepEqual(events, ['added', 'run 00-1-2-01', 'Error: it failed']);
});

test('[JOB-1] advance runs a job that a handler has added without waiting', async () => {
  const jobs = testJobs({ now });
  const queue = jobs.queue('mails');
  const dates: Date[] = [];
  queue.work(() => dates.push(jobs.now));
  jobs.cron('report', '0 13 * * *', () => void queue.add(1));
  await jobs.advance('1h');
  assert.deepEqual(dates, [new Date('2030-03-29T13:00Z')]);
});

test('[JOB-1] calls of advance may overlap', { timeout: 20_000 }, async () => {
  const jobs = testJobs({ now });
  let runs = 0;
  jobs.cron('report', '0 * * * *', () => (runs += 1));
  await Promise.all([jobs.advance('5h'), jobs.advance('1h')]);
  assert.deepEqual([runs, jobs.now], [5, new Date('2030-03-29T17:00Z')]);
});
