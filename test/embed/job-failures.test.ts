/** Slow and failing handlers, kept jobs, and the data of jobs, on the clock of `testJobs`. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { PermanentError, testJobs, type FailedRun, type JobRun } from '../../src/index.ts';

const now = new Date('2030-03-29T12:00Z');
const HOUR = 3_600_000;
const quiet = { onError: () => undefined };
const listener = () => undefined;
const begin = () => testJobs({ now, patience: 0 });

/** A queue with one job, whose first run lasts until `finish` is called. */
async function slowJob(options: object, onStart: (run: JobRun) => unknown = () => undefined) {
  const jobs = begin();
  const starts: number[] = [];
  let finish!: () => void;
  jobs.queue('q').work(
    (_, run) => {
      onStart(run);
      return (
        starts.push(+jobs.now - +now) === 1 && new Promise<void>((resolve) => (finish = resolve))
      );
    },
    { ...quiet, ...options },
  );
  const { id } = await jobs.queue('q').add(1);
  await jobs.advance();
  return { jobs, id, starts, finish };
}

test('[JOB-25] [JOB-26] the default timeout starts nothing beside a handler', async () => {
  const { jobs, id, starts, finish } = await slowJob({ concurrency: 1 });
  await jobs.queue('q').add(2);
  await jobs.advance('15m');
  assert.equal((await jobs.queues())[0]?.overdue, 0);
  await jobs.advance('20h');
  assert.deepEqual([(await jobs.get(id))?.isOverdue, (await jobs.queues())[0]?.overdue], [true, 1]);
  finish();
  await jobs.advance('1d');
  const [{ succeeded, failed, overdue } = assert.fail()] = await jobs.queues();
  assert.deepEqual([starts, succeeded, failed, overdue], [[0, 20.25 * HOUR], 2, 0, 0]);
});

test('[JOB-26] a handler that hangs is repeated after a day', async () => {
  const { jobs, starts } = await slowJob({});
  await jobs.advance('2d');
  assert.deepEqual(starts, [0, 24 * HOUR + 3_000]);
});

test('[JOB-6] [JOB-26] a handler that reads its aborted signal is unfinished', async () => {
  const signals: AbortSignal[] = [];
  const { jobs, starts, finish } = await slowJob({}, ({ signal }) => signals.push(signal));
  await jobs.advance('1h');
  assert.deepEqual([signals[0]?.reason.code, starts.length], ['timeout', 1]);
  finish();
  await jobs.advance('1h');
  assert.deepEqual(starts, [0, HOUR + 1_000]);
});

test('[JOB-25] only a handler that the abort may have reached is unfinished', async () => {
  const uses: Record<string, (run: JobRun) => unknown> = {
    'done: logs the run': (run) => JSON.stringify(run),
    'done: checks it at first': ({ signal }) => signal.throwIfAborted(),
    'done: has listened': ({ signal }) => {
      signal.addEventListener('abort', listener);
      signal.removeEventListener('abort', listener);
    },
    'unfinished: listens': ({ signal }) => signal.addEventListener('abort', listener),
    'unfinished: combines it': ({ signal }) => AbortSignal.any([signal]),
    'unfinished: gives it to a timer': ({ signal }) => sleep(1e6, 0, { signal }).catch(listener),
  };
  for (const [name, use] of Object.entries(uses)) {
    const { jobs, starts, finish } = await slowJob({}, (run) => run.attempt === 1 && use(run));
    await jobs.advance('1h');
    finish();
    await jobs.advance('1h');
    assert.equal(starts.length, name.startsWith('done') ? 1 : 2, name);
  }
});

test('[JOB-10] a stop ends an overdue run, which loses no attempt', async () => {
  const { jobs, id } = await slowJob({});
  await jobs.advance('1h');
  await jobs.stop();
  const { state, attempt, isOverdue } = (await jobs.get(id))!;
  assert.deepEqual([state, attempt, isOverdue], ['waiting', 0, undefined]);
});

test('[JOB-25] a late success cancels a retry, and removes a dead letter', async () => {
  for (const [attempts, state] of [
    [2, 'waiting'],
    [1, 'dead'],
  ] as const) {
    const signals: AbortSignal[] = [];
    const onError = (_: unknown, { signal }: FailedRun) => signals.push(signal);
    const { jobs, id, starts, finish } = await slowJob({
      timeout: '1m',
      retryDelay: '1h',
      attempts,
      onError,
    });
    await jobs.advance('5m');
    assert.deepEqual([(await jobs.get(id))?.state, signals[0]?.aborted], [state, true]);
    finish();
    await jobs.advance('1d');
    assert.deepEqual([starts, await jobs.list()], [[0], []]);
  }
});

/** Returns the times of the attempts of a job that always fails, from that of the first. */
async function attemptsWith(options: object): Promise<number[]> {
  const jobs = begin();
  const times: number[] = [];
  await jobs.queue('q').add(1);
  await jobs.advance('7d');
  const fail = () => Promise.reject(new Error(String(times.push(+jobs.now))));
  jobs.queue('q').work(fail, { ...quiet, ...options });
  await jobs.advance('1d');
  assert.equal((await jobs.list({ state: 'dead' })).length, 1);
  return times.map((time) => (time - times[0]!) / 1000);
}

test('[JOB-31] retryFor counts from the first failure, within attempts', async () => {
  assert.equal((await attemptsWith({})).at(-1), 511);
  assert.deepEqual((await attemptsWith({ retryFor: '3h' })).slice(-3), [4095, 7695, 11_295]);
  assert.deepEqual(await attemptsWith({ retryFor: '3s' }), [0, 1, 3]);
  assert.deepEqual(await attemptsWith({ retryFor: '3h', attempts: 2 }), [0, 1]);
});

test('[JOB-32] keep holds results and dead letters for their time', async () => {
  const jobs = begin();
  const queue = jobs.queue<string>('q');
  const results: Record<string, unknown> = {
    sum: { total: 7 },
    large: 'x'.repeat(70_000),
    big: 1n,
  };
  const handler = (data: string) =>
    data === 'bad' ? Promise.reject(new PermanentError('no')) : results[data];
  queue.work(handler, { ...quiet, keep: { done: '1h', dead: '14d' } });
  const keys = ['sum', 'large', 'big', 'bad'];
  for (const key of keys) await queue.add(key, { key });
  const found = async () =>
    (await Promise.all(keys.map((key) => queue.get(key)))).map(
      (job) => job && [job.state, job.result],
    );
  await jobs.advance(HOUR - 1);
  const [none, dead] = [
    ['done', undefined],
    ['dead', undefined],
  ];
  assert.deepEqual(await found(), [['done', { total: 7 }], none, none, dead]);
  const done = await jobs.list({ state: 'done' });
  assert.deepEqual(
    [done.length, (await jobs.list()).length, await jobs.retry(done[0]!.id)],
    [3, 1, false],
  );
  await jobs.advance('1m');
  assert.deepEqual(await found(), [undefined, undefined, undefined, dead]);
  assert.equal((await queue.add('sum', { key: 'sum' })).added, true);
  await jobs.advance('14d');
  assert.deepEqual([await jobs.list(), (await jobs.queues())[0]?.expired], [[], 1]);
});

function chargeCard(): never {
  throw new Error(`declined\n${'x'.repeat(5_000)}`);
}

test('[JOB-33] onError knows the job, and a dead letter has the top of its stack', async () => {
  const jobs = begin();
  const queue = jobs.queue('q', { schema: z.object({ on: z.coerce.date() }) });
  const calls: unknown[] = [];
  queue.work(chargeCard, {
    attempts: 2,
    onError: (_, { data, key, isLast }) => calls.push([data.on, key, isLast]),
  });
  const { id } = await queue.add({ on: now }, { key: 'order/7' });
  await jobs.advance('1m');
  assert.deepEqual(calls, [
    [now, 'order/7', false],
    [now, 'order/7', true],
  ]);
  assert.match((await jobs.get(id))!.stack!, /^Error: declined\n +at .*chargeCard/);
  await jobs.retry(id);
  assert.equal((await jobs.get(id))!.stack, undefined);
});

test('[JOB-34] all attempts get the same output, and stripped fields are not stored', async () => {
  const ref = z.uuid().default(() => randomUUID());
  const euros = z.number().transform((n) => n * 100);
  const later = z.string().refine(() => Promise.resolve(true));
  const cases = [
    z.object({ price: z.number(), ref }),
    z.object({ price: euros, ref }),
    z.object({ price: euros, items: z.array(z.object({ ref })), to: later.default('a') }),
    z.object({ price: z.string().catch(() => randomUUID()) }),
  ];
  for (const [i, schema] of cases.entries()) {
    const jobs = testJobs({ now });
    const queue = jobs.queue<unknown, { price: unknown }>('q', { schema });
    const seen: { price: unknown }[] = [];
    queue.work((data) => Promise.reject(seen.push(data)), { ...quiet, attempts: 2 });
    await queue.add({ price: 5, password: 'secret', items: [{ password: 'secret' }] });
    await jobs.advance('1m');
    assert.deepEqual(seen[1], seen[0]);
    if (i < 3) assert.equal(seen[0]!.price, i === 0 ? 5 : 500);
    assert.doesNotMatch(JSON.stringify(await jobs.list()), /secret/);
  }
});

test('[JOB-34] a schema accepts what has fitting JSON, and errors name the remedy', async () => {
  const jobs = begin();
  class User {
    to = 'a@example.com';
    createdAt = now;
  }
  const schema: z.ZodType = z.looseObject({ to: z.string() });
  const queue = jobs.queue('q', { schema });
  const { id } = await queue.add(new User(), { delay: -5, traceparent: null });
  const { data, due } = (await jobs.get(id))!;
  assert.deepEqual([data, due], [{ to: 'a@example.com', createdAt: now.toJSON() }, +now]);
  await assert.rejects(queue.add({ to: '', tags: new Set([1]) }), /'tags' is a Map or Set/);
  await assert.rejects(
    queue.add(() => 1),
    { code: 'invalid-value' },
  );
  await assert.rejects(jobs.queue('q', { schema: z.date() }).add(now), /use z.coerce.date/);
  await assert.rejects(jobs.queue('q').add(new User()), /instance of a class: .* a schema/);
  await assert.rejects(jobs.queue('q').add(Buffer.alloc(1)), /binary data: use base64 text$/);
});

test('[JOB-6] a handler that ends at its default timeout has failed at once', async () => {
  const jobs = begin();
  jobs.queue('q').work((_, { signal }) => once(signal, 'abort'), { ...quiet, attempts: 1 });
  const { id } = await jobs.queue('q').add(1);
  await jobs.advance('15m');
  assert.match((await jobs.get(id))!.error!, /timeout of 900000 ms/);
});
