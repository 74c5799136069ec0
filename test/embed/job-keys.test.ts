/** Keys as handles of jobs, and the handles of handlers, on the clock of `testJobs`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { PermanentError, testJobs } from '../../src/index.ts';
import { Rig } from './support/job-rig.ts';

const now = new Date('2030-03-29T12:00Z');
const replace = { key: 'k', replace: true };
const quiet = { onError: () => undefined };

function begin() {
  const jobs = testJobs({ now, patience: 0 });
  const seen: string[] = [];
  const note = (data: unknown) => seen.push(`${String(data)} at ${(+jobs.now - +now) / 1000}`);
  return { jobs, queue: jobs.queue('q'), seen, note };
}

/** A promise, and the function that resolves it. */
function gate(): [Promise<void>, () => void] {
  let open!: () => void;
  return [new Promise((resolve) => (open = resolve)), open];
}

test('[JOB-27] the newest data and date win, also if that date is earlier', async () => {
  const { jobs, queue, seen, note } = begin();
  queue.work(note);
  const first = await queue.add('a', { ...replace, delay: '1m' });
  await jobs.advance('30s');
  const second = await queue.add('b', { ...replace, delay: '1h' });
  await jobs.advance('1m');
  await queue.add('c', { ...replace, delay: '10s' });
  await jobs.advance('1d');
  assert.deepEqual([seen, second.added], [['c at 100'], true]);
  assert.notEqual(second.id, first.id, 'an id is an idempotency key for its data');
});

test('[JOB-27] [JOB-28] one job waits behind a running one, and never runs beside it', async () => {
  const { jobs, queue, seen, note } = begin();
  const [opened, open] = gate();
  queue.work((data) => note(data) && opened);
  await queue.add('a', replace);
  await jobs.advance();
  await queue.add('b', replace);
  const { id } = await queue.add('c', replace);
  assert.deepEqual(await queue.add('d', { key: 'k' }), { id, added: false });
  await jobs.advance('1m');
  const { data, state } = (await queue.get('k'))!;
  assert.deepEqual([data, state, await jobs.retry(id)], ['c', 'waiting', false]);
  open();
  await jobs.advance('1m');
  assert.deepEqual([seen, await jobs.list()], [['a at 0', 'c at 60'], []]);
});

test('[JOB-27] a job adds its successor, and is retried until that one is due', async () => {
  const { jobs, queue, seen, note } = begin();
  queue.work(async (n, { key, attempt }) => {
    note(n);
    if (n !== 1) return;
    if (attempt === 1) await queue.add(2, { key, replace: true, delay: '5s' });
    throw new Error('it failed');
  }, quiet);
  await queue.add(1, { key: 'k' });
  for (let i = 0; i < 10; i++) await jobs.advance(i && '1s');
  assert.deepEqual([seen, await jobs.list()], [['1 at 0', '1 at 1', '1 at 3', '2 at 5'], []]);
});

test('[JOB-28] get and discard find a job by its key or id', async () => {
  const { jobs, queue } = begin();
  const [opened, open] = gate();
  queue.work(() => opened.then(() => Promise.reject(new PermanentError('no'))), quiet);
  assert.deepEqual([await queue.get('k'), await queue.discard('k')], [undefined, false]);
  const gone = await queue.add('a', { key: 'k', delay: '1h' });
  assert.deepEqual(await jobs.get(gone.id), (await jobs.list())[0]);
  assert.deepEqual([await queue.discard('k'), await jobs.get(gone.id)], [true, undefined]);
  const { id } = await queue.add('b', { key: 'k' });
  await jobs.advance();
  await queue.add('c', replace);
  assert.deepEqual([await queue.discard('k'), await queue.discard('k')], [true, false]);
  assert.equal((await queue.get('k'))?.state, 'running');
  open();
  await jobs.advance('1m');
  const dead = await queue.get('k');
  assert.deepEqual(
    [dead?.id, dead?.state, await jobs.queue('r').get('k')],
    [id, 'dead', undefined],
  );
  await jobs.discard(id);
  assert.equal(await queue.get('k'), undefined);
});

test('[JOB-29] a job with cron repeats in its time zone, also after a dead letter', async () => {
  const { jobs, queue } = begin();
  const runs: [id: string, date: string][] = [];
  queue.work((_, { id, due }) => {
    if (runs.push([id, due.toISOString().slice(5, 16)]) === 2) throw new PermanentError('no');
  }, quiet);
  const rule = { cron: '0 9 * * *', timeZone: 'Europe/Berlin' };
  await queue.add('ada', { key: 'k', ...rule });
  const job = await queue.get('k');
  assert.deepEqual([job?.due, job?.rule], [Date.parse('2030-03-30T08:00Z'), rule]);
  assert.equal((await queue.add('again', { key: 'k', ...rule })).added, false);
  await jobs.advance('3d');
  assert.deepEqual(Object.values(Object.fromEntries(runs)), [
    '03-30T08:00',
    '03-31T07:00',
    '04-01T07:00',
  ]);
  assert.equal(await queue.discard('k'), true);
  await jobs.advance('3d');
  assert.deepEqual([runs.length, (await jobs.list()).map(({ state }) => state)], [3, ['dead']]);
});

test('[JOB-28] a discard cancels the retries of a run, and get forgets older jobs', async () => {
  const { jobs, queue, seen, note } = begin();
  const [opened, open] = gate();
  const errors: Record<string, Error> = { a: new PermanentError('no'), b: new Error('later') };
  queue.work(
    (data) => note(data) && opened.then(() => Promise.reject(errors[String(data)])),
    quiet,
  );
  await queue.add('b', { key: 'other' });
  await queue.add('a', { key: 'k' });
  await jobs.advance();
  assert.equal(await queue.discard('other'), false);
  open();
  await jobs.advance('1h');
  assert.deepEqual([seen, (await queue.get('k'))?.state], [['b at 0', 'a at 0'], 'dead']);
  await queue.add('c', { key: 'k', delay: '1h' });
  await queue.discard('k');
  assert.equal(await queue.get('k'), undefined);
});

test('[JOB-29] the dates during a run are skipped, also if its worker is busy', async () => {
  const { jobs, queue, seen, note } = begin();
  const [opened, open] = gate();
  queue.work((data) => note(data) && opened, { concurrency: 1 });
  await queue.add('a', { key: 'k', cron: '* * * * *' });
  await jobs.advance('210s');
  assert.equal((await jobs.queues())[0]?.firstDue, undefined, 'that is no backlog');
  open();
  await jobs.advance('1m');
  assert.deepEqual(seen, ['a at 60', 'a at 240']);
});

test('[JOB-29] no backoff outlasts the period of a rule', async () => {
  const { jobs, queue, seen, note } = begin();
  queue.work((data) => note(data) === 1 && Promise.reject(new Error('no')), {
    ...quiet,
    retryDelay: '1h',
  });
  await queue.add('a', { key: 'k', cron: '* * * * *' });
  await jobs.advance('3m');
  assert.deepEqual(seen, ['a at 60', 'a at 120', 'a at 180']);
});

test('[JOB-29] the dead letter of a date can be retried, and the next date stays', async () => {
  const { jobs, queue, seen, note } = begin();
  queue.work((data) => note(data) === 1 && Promise.reject(new PermanentError('no')), quiet);
  await queue.add('a', { key: 'k', cron: '*/10 * * * *' });
  await jobs.advance('11m');
  const [dead] = await jobs.list({ state: 'dead' });
  assert.equal(await jobs.retry(dead!.id), true);
  assert.equal((await queue.get('k'))?.rule?.cron, '*/10 * * * *');
  await jobs.advance('20m');
  assert.deepEqual(seen, ['a at 600', 'a at 660', 'a at 1200', 'a at 1800']);
});

test('[JOB-29] a replacement changes the rule, but the same rule keeps a missed date', async () => {
  const { jobs, queue, seen, note } = begin();
  await queue.add('a', { ...replace, cron: '* * * * *' });
  await jobs.advance('150s');
  await queue.add('b', { ...replace, cron: '* * * * *' });
  queue.work(note);
  await jobs.advance('40s');
  await queue.add('c', { ...replace, cron: '*/5 * * * *' });
  await jobs.advance('2m');
  await queue.add('d', replace);
  await jobs.advance('1h');
  assert.deepEqual(seen, ['b at 150', 'b at 180', 'c at 300', 'd at 310']);
});

test('[JOB-29] a discard or replacement during a run ends the old rule', async () => {
  for (const [steps, expected] of [
    ['discard', ['a at 60']],
    ['discard add', ['a at 60', 'b at 600']],
    ['replace later', ['a at 60', 'b at 600']],
    ['replace', ['a at 60', 'b at 61', 'b at 600']],
  ] as const) {
    const { jobs, queue, seen, note } = begin();
    const [opened, open] = gate();
    const fails = () => opened.then(() => Promise.reject(new Error('it failed')));
    queue.work((data) => note(data) === 1 && fails(), quiet);
    await queue.add('a', { key: 'k', cron: '* * * * *' });
    await jobs.advance('1m');
    if (steps.includes('discard')) assert.equal(await queue.discard('k'), true);
    const next = {
      key: 'k',
      cron: '*/10 * * * *',
      replace: steps.includes('replace'),
      delay: steps.includes('later') ? 5_000 : 0,
    };
    if (steps !== 'discard') assert.equal((await queue.add('b', next)).added, true);
    open();
    await jobs.advance('15m');
    assert.deepEqual(seen, expected, steps);
  }
});

test('[JOB-2] replace and cron need a key, and a rule is checked at the caller', async () => {
  const { jobs, queue } = begin();
  await assert.rejects(queue.add(1, { replace: true }), /replace needs a key/);
  await assert.rejects(queue.add(1, { cron: '@daily' }), /cron needs a key/);
  await assert.rejects(queue.add(1, { key: 'k', timeZone: 'UTC' }), /timeZone needs/);
  await assert.rejects(queue.add(1, { key: 'k', replace: 'no' as never }), /true or false/);
  await assert.rejects(queue.add(1, { key: 'k', cron: '61 * * * *' }), {
    code: 'invalid-argument',
  });
  await assert.rejects(queue.get(7 as never), /key must be a string/);
  assert.throws(() => queue.work(() => 1, { keep: { failed: '1h' } as never }), /failed/);
  assert.throws(() => queue.work(() => 1, { keep: '1h' as never }), /keep takes an object/);
  assert.deepEqual(await jobs.list(), []);
});

test('[JOB-30] a handle stops its handler alone, drains it, and frees its name', async () => {
  const { jobs, queue, seen, note } = begin();
  const slow = queue.work((data, { signal }) => note(data) && once(signal, 'abort'));
  const tick = jobs.cron('tick', '* * * * *', () => note('tick'));
  await queue.add('a');
  await jobs.advance();
  await slow.stop({ drain: '5s' });
  const [left] = await jobs.queues();
  assert.deepEqual([left?.workers, left?.waiting, left?.failed], [0, 1, 0]);
  await jobs.advance('1m');
  await using next = queue.work((data) => note(`${String(data)} again`));
  await jobs.advance();
  await Promise.all([tick.stop(), slow.stop()]);
  await queue.add('b');
  await jobs.advance('1h');
  await next[Symbol.asyncDispose]();
  await queue.add('c');
  await jobs.advance('1h');
  assert.deepEqual(seen, ['a at 0', 'tick at 60', 'a again at 65', 'b again at 65']);
  assert.deepEqual(
    [(await jobs.schedules())[0]?.isRetired, await jobs.discard('tick')],
    [true, true],
  );
});

test('[JOB-30] a name gets a new handler and rule while the old handler drains', async () => {
  const { jobs, seen, note } = begin();
  const old = jobs.cron('tick', '* * * * *', () => note('old'));
  await jobs.advance('1m');
  const stopping = old.stop();
  jobs.cron('tick', '*/5 * * * *', () => note('new'));
  await stopping;
  await jobs.advance('5m');
  assert.deepEqual(seen, ['old at 60', 'new at 300']);
});

const failForGood = () => Promise.reject(new PermanentError('no'));

/** Retries all dead letters in turn, and returns the data of those that were accepted. */
async function retryAll(jobs: ReturnType<typeof testJobs>): Promise<unknown[]> {
  const accepted = [];
  for (const { id, data } of await jobs.list({ state: 'dead' })) {
    if (await jobs.retry(id)) accepted.push(data);
    await jobs.advance();
  }
  return accepted;
}

test('[JOB-38] replace and discard supersede all dead letters of their key', async () => {
  const { jobs, queue } = begin();
  queue.work(failForGood, quiet);
  for (const [data, key] of Object.entries({ a: 'k', b: 'k', other: 'k2' })) {
    await queue.add(data, { key });
    await jobs.advance();
  }
  assert.deepEqual(await retryAll(jobs), ['a', 'b', 'other']);
  await queue.add('c', replace);
  await jobs.advance();
  assert.deepEqual(await retryAll(jobs), ['other', 'c']);
  await queue.discard('k');
  assert.deepEqual(await retryAll(jobs), ['other']);
  assert.equal((await jobs.list({ state: 'dead' })).length, 4);
});

test('[JOB-38] the list shows which dead letters are superseded', async () => {
  const { jobs, queue } = begin();
  queue.work(failForGood, quiet);
  for (const data of ['a', 'b']) {
    await queue.add(data, replace);
    await jobs.advance();
  }
  const marks = (await jobs.list()).map(({ isSuperseded }) => isSuperseded);
  assert.deepEqual([marks, await retryAll(jobs)], [[true, undefined], ['b']]);
});

test('[JOB-38] a discard by id supersedes, unless that job has ended', async () => {
  for (const [options, accepted] of [
    [{ delay: '1h' }, []],
    [{ cron: '0 0 1 1 *' }, []],
    [{}, ['a']],
  ] as const) {
    const { jobs, queue } = begin();
    queue.work(failForGood, quiet);
    await queue.add('a', { key: 'k' });
    await jobs.advance();
    const { id } = await queue.add('a', { key: 'k', ...options });
    await jobs.advance();
    assert.deepEqual([await jobs.discard(id), await retryAll(jobs)], [true, accepted]);
  }
});

test('[JOB-38] a running job stays superseded when its replacement is discarded', async () => {
  const { jobs, queue } = begin();
  const [opened, open] = gate();
  queue.work(() => opened.then(failForGood), quiet);
  const { id } = await queue.add('old', replace);
  await jobs.advance();
  await jobs.discard((await queue.add('new', replace)).id);
  open();
  await jobs.advance('1s');
  assert.deepEqual([(await jobs.get(id))?.state, await jobs.retry(id)], ['dead', false]);
});

test('[JOB-38] replace and discard also supersede a running job that fails later', async () => {
  for (const options of [replace, { ...replace, cron: '0 0 1 1 *' }, undefined]) {
    const { jobs, queue } = begin();
    const [opened, open] = gate();
    queue.work((data) => data === 'old' && opened.then(failForGood), quiet);
    const { id } = await queue.add('old', replace);
    await jobs.advance();
    await (options ? queue.add('new', options) : queue.discard('k'));
    open();
    await jobs.advance('1s');
    assert.deepEqual([(await jobs.get(id))?.state, await jobs.retry(id)], ['dead', false]);
  }
});

test('[JOB-38] a new rule supersedes the dead dates only if its data differ', async () => {
  const { jobs, queue } = begin();
  queue.work(failForGood, quiet);
  await queue.add('a', { ...replace, cron: '* * * * *' });
  await jobs.advance('2m');
  await queue.add('a', { ...replace, cron: '0 0 * * *' });
  assert.deepEqual(await retryAll(jobs), ['a', 'a']);
  await queue.add('b', { ...replace, cron: '0 0 * * *' });
  assert.deepEqual(await retryAll(jobs), []);
});

test('[JOB-38] the last dead letter of a key from level 6 is superseded too', () => {
  const rig = new Rig(6);
  rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data: '1' });
  const [id, token] = rig.sync(1).runs[0]!;
  rig.claim(1, {}, [[id, token, 'dead', 0, 'no']]);
  rig.level = 7;
  rig.apply({ type: 'discardKeyed', queue: 'q', key: 'k' });
  assert.equal(rig.apply({ type: 'retry', id }), false);
});

test('[JOB-18] only the first date of a key has the trace of its addition', async () => {
  const { jobs, queue } = begin();
  const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
  const traces: unknown[] = [];
  queue.work((_, run) => traces.push(run.traceparent));
  await queue.add('a', { key: 'k', cron: '* * * * *', traceparent });
  await jobs.advance('3m');
  assert.deepEqual(traces, [traceparent, undefined, undefined]);
});

test('[JOB-5] retryDelay gets the error', async () => {
  const { jobs, queue, seen, note } = begin();
  queue.work((data) => note(data) && Promise.reject(new Error('7')), {
    ...quiet,
    attempts: 3,
    retryDelay: (attempt, error) => attempt * 1_000 * Number((error as Error).message),
  });
  await queue.add('a');
  await jobs.advance('1m');
  assert.deepEqual(seen, ['a at 0', 'a at 7', 'a at 21']);
});

test('[JOB-5] retryDelay may return undefined for the default', async (t) => {
  const { jobs, queue, seen, note } = begin();
  const { mock } = t.mock.method(process, 'emitWarning');
  const options = { ...quiet, attempts: 2, retryDelay: () => undefined };
  queue.work((data) => note(data) && Promise.reject(new Error('7')), options);
  await queue.add('a');
  await jobs.advance('2s');
  assert.deepEqual([seen.length, mock.callCount()], [2, 0]);
});
