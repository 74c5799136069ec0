/** The documented defaults of jobs, on the clock of `testJobs`. */
import { PermanentError, testJobs } from 'holdfast';
import { check, deepEqual, equal, finish, ok, refused } from '../checks.mjs';

const START = Date.UTC(2030, 0, 1);
const [SECOND, MINUTE, HOUR] = [1000, 60_000, 3_600_000];

const quiet = { onError: () => undefined };
const begin = () => testJobs({ now: new Date(START), patience: '20ms' });
const elapsed = (jobs) => jobs.now.getTime() - START;

/** Returns a handler that runs until its signal aborts, and the times at which that happened. */
function hanging(jobs) {
  const abortedAt = [];
  const hang = ({ signal }) =>
    new Promise((resolve) => {
      signal.addEventListener('abort', () => resolve(abortedAt.push(elapsed(jobs))));
    });
  return { hang, abortedAt };
}

/** Returns the pauses between the attempts of a job that always fails. */
async function retryDelays(options) {
  const [jobs, times] = [begin(), []];
  const fail = () => Promise.reject(new Error(`attempt ${times.push(elapsed(jobs))}`));
  jobs.queue('q').work(fail, { ...options, ...quiet });
  await jobs.queue('q').add(null);
  await jobs.advance('1d');
  equal((await jobs.list({ state: 'dead' }))[0].attempt, times.length);
  return times.slice(1).map((time, i) => time - times[i]);
}

await check('nothing runs but in advance, and in the order of the due dates', async () => {
  const [jobs, seen] = [begin(), []];
  const queue = jobs.queue('q');
  queue.work((data, { due }) => seen.push([data, due.getTime() - START]));
  await queue.add('at', { at: new Date(START + HOUR) });
  await queue.add('delay', { delay: '10m' });
  await queue.add('now');
  deepEqual(seen, []);
  await jobs.advance();
  equal(seen.length, 1);
  await jobs.advance('1h');
  deepEqual(Object.fromEntries(seen), { now: 0, delay: 10 * MINUTE, at: HOUR });
  deepEqual([seen[1][0], elapsed(jobs)], ['delay', HOUR]);
});

const doubling = (count) =>
  Array.from({ length: count }, (_, i) => Math.min(SECOND * 2 ** i, HOUR));

await check('a queue has 10 attempts, with delays that double from 1 s to 1 h', async () => {
  deepEqual(await retryDelays({}), doubling(9));
  deepEqual(await retryDelays({ attempts: 15 }), doubling(14));
  deepEqual(await retryDelays({ attempts: 3, retryDelay: '1m' }), [MINUTE, MINUTE]);
});

await check('a dead letter stays, and frees its key', async () => {
  const jobs = begin();
  const queue = jobs.queue('q');
  queue.work(() => Promise.reject(new PermanentError('no address')), quiet);
  const { id } = await queue.add(1, { key: 'k' });
  await jobs.advance('365d');
  equal((await queue.add(2, { key: 'k' })).added, true);
  const [dead] = await jobs.list({ state: 'dead' });
  deepEqual([dead.id, dead.attempt, await jobs.retry(id)], [id, 1, false]);
});

await check('10 runs at a time, each for 15 minutes, and lists of all jobs', async () => {
  const jobs = begin();
  const { hang, abortedAt } = hanging(jobs);
  jobs.queue('q').work((_, run) => hang(run), quiet);
  for (let i = 0; i < 101; i++) await jobs.queue('q').add(i);
  await jobs.advance();
  deepEqual([(await jobs.queues())[0].running, (await jobs.list()).length], [10, 101]);
  await jobs.advance('15m');
  deepEqual(abortedAt, Array(10).fill(15 * MINUTE));
});

await check('a stop waits 15 s for a run', async () => {
  const jobs = begin();
  const { hang, abortedAt } = hanging(jobs);
  jobs.queue('q').work((_, run) => hang(run), quiet);
  await jobs.queue('q').add(null);
  await jobs.advance();
  await jobs.stop();
  deepEqual(abortedAt, [15 * SECOND]);
});

await check('a schedule runs in UTC, with 3 attempts of 1 h each', async () => {
  const jobs = begin();
  const { hang, abortedAt } = hanging(jobs);
  jobs.cron('report', { cron: '0 2 * * *', ...quiet }, hang);
  await jobs.advance('23h');
  deepEqual(abortedAt, [3 * HOUR, 4 * HOUR + SECOND, 5 * HOUR + 3 * SECOND]);
  const [{ dead, schedule }] = await jobs.queues();
  const { timeZone, missed, overlap, last, next, unmetSince } = schedule;
  deepEqual([dead, timeZone, missed, overlap], [1, 'UTC', 'once', 'skip']);
  deepEqual(
    [last, unmetSince, next].map((date) => (date - START) / HOUR),
    [2, 2, 26],
  );
});

const counts = ({ running, waiting, schedule }) =>
  `${schedule.overlap}: ${running} running, ${waiting} waiting, ${schedule.skipped} skipped`;

await check('a date during a run is skipped, unless overlap or missed say otherwise', async () => {
  const jobs = begin();
  const { hang } = hanging(jobs);
  const rules = { all: { missed: 'all' }, allow: { overlap: 'allow' }, plain: {} };
  for (const [name, rule] of Object.entries(rules)) {
    jobs.cron(name, { cron: '* * * * *', ...rule, ...quiet }, hang);
  }
  await jobs.advance('3m');
  deepEqual((await jobs.queues()).map(counts), [
    'wait: 1 running, 2 waiting, 0 skipped',
    'allow: 3 running, 0 waiting, 0 skipped',
    'skip: 1 running, 0 waiting, 2 skipped',
  ]);
});

await check('the limits of names, data and rules', async () => {
  const jobs = testJobs();
  ok(Math.abs(jobs.now.getTime() - Date.now()) < MINUTE);
  const queue = jobs.queue('a_./-'.padEnd(128, 'x'));
  await refused('invalid-argument', () => jobs.queue('x'.repeat(129)));
  equal((await queue.add('x'.repeat(262_142))).added, true);
  await refused('too-large', () => queue.add('x'.repeat(262_143)));
  await refused('invalid-value', () => queue.add(1n));
  await refused('invalid-argument', () => jobs.cron('wrong', '61 * * * *', () => undefined));
});

finish();
