/** The command jobs, on a real node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type HoldfastClient } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { oneNode } from './one-node.ts';

const node = oneNode();
const { ok, rejected, holdfast } = node;
const FAILS_ONCE = { attempts: 1, concurrency: 100, onError: () => undefined };
const open = (): Promise<HoldfastClient> => connect({ endpoints: [node.endpoint] });
const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

async function untilDead({ jobs }: HoldfastClient, queue: string, count: number): Promise<void> {
  const isDone = async (): Promise<boolean> =>
    (await jobs.queues()).find(({ name }) => name === queue)?.dead === count;
  await until(`${count} dead letters`, isDone);
}

test('[JOB-40] a cluster without jobs has empty lists, and mistakes are usage errors', async () => {
  assert.equal(await ok('jobs', '-w', 'json'), '[]\n');
  assert.equal(await ok('jobs', 'list'), '');
  await rejected(2, /waiting, running, dead/, 'jobs', 'list', '--state', 'done');
  await rejected(2, /either ids/, 'jobs', 'retry');
  await rejected(2, /either ids/, 'jobs', 'discard', 'q:1', '--all', 'q');
  await rejected(2, /name/, 'jobs', 'list', 'no name');
  await rejected(2, /holdfast jobs --help/, 'jobs', 'lsit');
  await rejected(1, /no schedule nightly/, 'jobs', 'run', 'nightly');
});

test('[JOB-40] a schedule is shown, run, and discarded once it is dormant', async () => {
  await using client = await open();
  let finish!: () => void;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  client.jobs.cron('report', { cron: '0 2 1 1 *', timeZone: 'Asia/Tokyo' }, () => finished);
  await until('a date', async () => (await client.jobs.schedules())[0]?.next !== undefined);
  assert.match(await ok('jobs'), /^report +0 2 1 1 \* Asia\/Tokyo +\d.*:00 +- +0 +0 +0 +1$/m);
  const id = await ok('jobs', 'run', 'report');
  const again = await holdfast('jobs', 'run', 'report');
  assert.deepEqual([again.code, again.stdout], [0, id]);
  assert.match(again.stderr, /No run was added/);
  await until('a run', async () => (await client.jobs.list())[0]?.state === 'running');
  await rejected(1, /could not discard report: .*a process declares/, 'jobs', 'discard', 'report');
  finish();
  await client.jobs.stop();
  assert.match(await ok('jobs'), /Tokyo +- +\d.*:\d\d +0 +0 +0 +0 +dormant$/m);
  assert.equal(await ok('jobs', 'discard', 'report'), '1 discarded\n');
  assert.doesNotMatch(await ok('jobs'), /report/);
});

test('[JOB-40] dead letters are listed as text, and retried or discarded', async (t) => {
  t.mock.method(process, 'emitWarning', () => undefined);
  await using client = await open();
  const queue = client.jobs.queue<number>('mails');
  let runs = 0;
  queue.work(() => {
    runs++;
    throw new Error('no luck\n\u001b[2J');
  }, FAILS_ONCE);
  // More than a page.
  await Promise.all(Array.from({ length: 520 }, (_, i) => queue.add(i)));
  const { id: later } = await queue.add(-1, { delay: '1h', key: 'a\tb' });
  await untilDead(client, 'mails', 520);
  const dead = linesOf(await ok('jobs', 'list', 'mails', '--state', 'dead'));
  assert.equal(new Set(dead).size, 520);
  assert.match(dead[0]!, /^mails:\d+\tdead\t[\d-]+T.*Z\t1\t-\t-\t\d+\t.*no luck/);
  const waiting = await ok('jobs', 'list', '--limit', '1');
  assert.deepEqual([waiting.split('\t').length, waiting.split('\t')[0]], [8, later]);
  for (const format of ['simple', 'table', 'json'])
    assert.ok(!(await ok('jobs', 'list', '-w', format, '--limit', '2')).includes('\u001b'));

  assert.equal(await ok('jobs', 'retry', '--all', 'mails'), '520 retried\n');
  await untilDead(client, 'mails', 520);
  assert.equal(runs, 1_040);
  const [id = ''] = dead[0]!.split('\t');
  const some = await rejected(1, /not-found/, 'jobs', 'discard', id, 'mails:1', '-w', 'json');
  assert.deepEqual(JSON.parse(some.stdout), { discarded: 1, left: ['mails:1'] });
  assert.equal(await ok('jobs', 'discard', '--all', 'mails'), '519 discarded\n');
  await client.jobs.stop();
  assert.match(await ok('jobs'), /^mails +- +- +- +1 +0 +0 +0 +no worker$/m);
  assert.equal(await ok('jobs', 'discard', '--all', 'mails'), '0 discarded\n');
  assert.equal(
    await ok('jobs', 'discard', '--all', 'mails', '--state', 'waiting'),
    '1 discarded\n',
  );
});

test('[JOB-40] a role is granted a queue', async () => {
  await ok('role', 'add', 'mailer');
  const granted = await ok('role', 'grant', 'mailer', 'write', 'mails', '--kind', 'queues');
  assert.equal(granted, 'OK, granted: write queues that begin with mails\n');
  assert.match(await ok('role', 'list'), /mailer +write +queues that begin with mails/);
  assert.match(await ok('role', 'grant', '--help'), /machines or\s+queues/);
});
