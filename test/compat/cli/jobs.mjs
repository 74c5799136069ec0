/** The commands of `holdfast jobs`, permissions on queues, and `holdfast auth`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Holdfast, MemoryLogStore, PermanentError } from 'holdfast';
import { check, deepEqual, equal, finish, match, until } from '../checks.mjs';
import { directory, errorOf, holdfast, holdfastFails, peers } from './commands.mjs';
import { json, recordShapes } from './shapes.mjs';

const OPS = '--user ops --password-file ops.txt';

/** Runs a command with JSON output, whose fields are compared under `name`. */
const shown = async (name, more = '') => json(name, await holdfast(`${name}${more} -w json`));

const store = new MemoryLogStore();
const node = await Holdfast.start({ id: 'a', listen: peers.a, store, log: () => undefined });
const { jobs } = node;
const mails = jobs.queue('mails');
const untilCount = (state, count) =>
  until(`${state} jobs`, async () => (await jobs.list({ queue: 'mails', state })).length === count);

function send(to, { signal }) {
  if (to === 'nobody') throw new PermanentError('no address');
  return to === 'slow' && new Promise((resolve) => signal.addEventListener('abort', resolve));
}

await check('jobs, jobs list, jobs run', async () => {
  mails.work(send, { drain: 0, onError: () => undefined });
  jobs.cron('report', '0 2 29 2 *', () => undefined);
  for (const to of ['ada', 'nobody', 'slow']) await mails.add(to, { key: to });
  await mails.add('later', { delay: '1d' });
  await untilCount('dead', 1);
  const { id, added } = await shown('jobs run', ' report');
  deepEqual([id.split(':')[0], added], ['report', true]);
  const [queue, { schedule }] = await shown('jobs');
  deepEqual([queue.waiting, queue.running, queue.dead, schedule.cron], [1, 1, 1, '0 2 29 2 *']);
  deepEqual(
    (await shown('jobs list', ' mails --limit 5')).map(({ data }) => data),
    ['later', 'slow', 'nobody'],
  );
  match(await holdfast('jobs list mails --state dead -w table'), /no address/);
  equal(errorOf(await holdfastFails(1, 'jobs run unknown -w json')).code, 'not-found');
});

await check('jobs retry, jobs discard', async () => {
  equal((await shown('jobs retry', ' --all mails')).retried, 1);
  await untilCount('dead', 1);
  const [, running, dead] = await jobs.list({ queue: 'mails' });
  await holdfastFails(1, `jobs retry ${running.id}`);
  equal((await shown('jobs discard', ` ${dead.id}`)).discarded, 1);
  await holdfast('jobs discard --all mails --state waiting');
  equal((await jobs.list({ queue: 'mails' })).length, 1);
});

await check('jobs show, jobs list --state done', async () => {
  const sums = jobs.queue('sums');
  sums.work(([a, b]) => a + b, { keep: { done: '1h' } });
  const { id } = await sums.add([1, 2], { key: 'k' });
  await until('a result', async () => (await jobs.get(id)).state === 'done');
  const job = await shown('jobs show', ` ${id}`);
  deepEqual([job.state, job.data, job.result], ['done', [1, 2], 3]);
  deepEqual(await shown('jobs show', ' sums --key k'), job);
  match(await holdfast('jobs list sums --state done'), /\t3$/m);
  equal(errorOf(await holdfastFails(1, 'jobs show sums:1 -w json')).code, 'not-found');
});

await check('auth, and role grant --kind queues', async () => {
  writeFileSync(join(directory, 'ops.txt'), 'the password of ops\n', { mode: 0o600 });
  await node.registry.access.addUser('ops', { password: 'the password of ops', roles: ['root'] });
  await node.registry.access.addRole('guests');
  await holdfast('role grant guests read mails --kind queues --key');
  await holdfast(`auth enable --yes --guest-role guests ${OPS}`);
  equal((await shown('auth status')).isOpen, false);
  match(await holdfast('jobs list mails'), /slow/);
  equal(errorOf(await holdfastFails(1, 'jobs run report -w json')).code, 'denied');
  await holdfast(`auth disable ${OPS}`);
});

await node.stop();
recordShapes();
finish();
