/** The command jobs, on a real node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, type HoldfastClient } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { oneNode } from './one-node.ts';
import { runCli } from './run-cli.ts';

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
  await rejected(2, /waiting, running, dead, done/, 'jobs', 'list', '--state', 'gone');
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
  await queue.add(0, { key: 'digest', cron: '@weekly' });
  assert.equal(
    await ok('jobs', 'discard', '--all', 'mails', '--state', 'waiting'),
    '1 discarded\n',
  );
  assert.equal(await queue.discard('digest'), true, 'a backlog does not include the rules');
});

test('[JOB-44] a job is shown by its id or key, and cannot control the terminal', async () => {
  await using client = await open();
  const evil = '\u001b[2J\u009b2J\r\nstate: forged';
  const queue = client.jobs.queue<string>('exports');
  const handler = (data: string): string => {
    if (data === 'bad') throw new Error(evil);
    return `${data}!`;
  };
  queue.work(handler, { ...FAILS_ONCE, keep: { done: '1h' } });
  const good = await queue.add(evil, { key: evil });
  const bad = await queue.add('bad');
  await queue.add('weekly', { key: 'rule', cron: '0 8 1 1 *', timeZone: 'Asia/Tokyo' });
  await untilDead(client, 'exports', 1);
  await until('a result', async () => (await client.jobs.get(good.id))?.state === 'done');

  const [done, dead] = [await ok('jobs', 'show', good.id), await ok('jobs', 'show', bad.id)];
  assert.equal(await ok('jobs', 'show', 'exports', '--key', evil), done);
  assert.match(done, /^state: +done\n[^]*^data: +".*forged"\nresult: +".*forged!"\n$/m);
  assert.match(dead, /^error: .*forged\nstack: +Error: .*\n +at handler /m);
  const listed = await ok('jobs', 'list', 'exports', '--state', 'done', '-w', 'table');
  assert.match(listed, /RESULT\n.*\nexports:\d+ +done .*forged!"\n$/);
  const json = await ok('jobs', 'show', good.id, '-w', 'json');
  assert.equal(JSON.parse(json).result, `${evil}!`);
  const missing = await rejected(1, /no job with the key/, 'jobs', 'show', 'q', '--key', evil);
  for (const text of [done, dead, listed, json, missing.stderr])
    assert.doesNotMatch(text, /[^\P{Cc}\n]|^state: forged/mu);
  const repeating = await ok('jobs', 'show', 'exports', '--key', 'rule');
  assert.match(repeating, /^due: +\d+-12-31T23:00[^]*^rule: +0 8 1 1 \* Asia\/Tokyo$/m);

  await rejected(1, /no job exports:1\. .*keep\.done/, 'jobs', 'show', 'exports:1');
  await rejected(2, /either an id/, 'jobs', 'show', 'exports');
  await rejected(2, /either an id/, 'jobs', 'show', good.id, '--key', 'k');
});

test('[JOB-44] the list of queues counts finished jobs and expired dead letters', async () => {
  await using client = await open();
  const queue = client.jobs.queue<boolean>('counted');
  queue.work((isGood) => assert.ok(isGood), { ...FAILS_ONCE, keep: { done: '1h', dead: 1 } });
  for (const isGood of [true, true, false]) await queue.add(isGood);
  await until('the counts', async () => /^counted .* 2 done, 1 expired$/m.test(await ok('jobs')));
});

test('[JOB-40] a role is granted a queue', async () => {
  await ok('role', 'add', 'mailer');
  const granted = await ok('role', 'grant', 'mailer', 'write', 'mails', '--kind', 'queues');
  assert.equal(granted, 'OK, granted: write queues that begin with mails\n');
  assert.match(await ok('role', 'list'), /mailer +write +queues that begin with mails/);
  assert.match(await ok('role', 'grant', '--help'), /machines or\s+queues/);
});

test('[JOB-44] a caller who may read no queue gets an error, even if it may add jobs', async () => {
  const own = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() };
  await using closed = await Holdfast.start({ ...own, log: () => undefined });
  const { id } = await closed.jobs.queue('mails').add('secret');
  const { access } = closed.registry;
  await access.addUser('root', { password: 'a long password', roles: ['root'] });
  await access.addRole('guests');
  await access.enableAuth({ guestRoles: ['guests'] });
  const expectErrors = async (): Promise<void> => {
    for (const words of [['jobs'], ['jobs', 'list'], ['jobs', 'show', id]]) {
      const { code, stdout, stderr } = await runCli([...words, '--endpoints', closed.address]);
      assert.deepEqual([code, stdout], [1, ''], words.join(' '));
      assert.match(stderr, /denied|not-logged-in/);
    }
  };
  await expectErrors();
  await access.grant('guests', { kind: 'queues', key: 'mails', to: 'write' });
  await expectErrors();
});
