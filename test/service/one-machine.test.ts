/** Real processes that share one store, and end in every way. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { testInThirds } from '../support/thirds.ts';
import { Project, until, type Child } from './one-machine/project.ts';

const test = testInThirds();
const isFull = process.env['HOLDFAST_LONG'] === '1' && process.env['TEST_QUICK'] !== '1';
const HOLDFAST = resolve('bin/holdfast.js');
const SECRET = 'a secret of the tests with 32 characters or more';
/** Each way to end a process, with its exit code or signal. */
const ENDS: readonly (readonly [(child: Child) => void, unknown])[] = [
  [(child) => child.kill('SIGKILL'), 'SIGKILL'],
  [(child) => child.kill('SIGTERM'), 0],
  [(child) => child.send('exit'), 3],
  [(child) => child.send('throw'), 1],
];

async function succeeds(child: Child): Promise<string> {
  assert.equal(await child.ended, 0, child.output);
  return child.output;
}

for (const secret of [undefined, SECRET]) {
  const variant = secret === undefined ? '' : ', with a secret';
  test(`[SHARE-1] [SHARE-2] the others take over however the holder ends${variant}`, async () => {
    await using project = new Project(secret);
    const ends = secret === undefined || isFull ? ENDS : ENDS.slice(0, 2);
    const living = await project.serve(ends.length + 1);
    for (const [end, code] of ends) {
      const holder = project.takeHolder(living);
      end(holder);
      assert.equal(await holder.ended, code, holder.output);
      await project.untilWriting(living);
    }
    await project.check(living);
  });
}

test('[SHARE-2] processes are killed during a takeover, and then all at once', async () => {
  await using project = new Project();
  for (const delayMs of isFull ? [0, 5, 10, 20, 40, 80, 160] : [20]) {
    const living = await project.serve(4);
    project.takeHolder(living).kill('SIGKILL');
    await sleep(delayMs);
    living.pop()!.kill('SIGKILL');
    await project.untilWriting(living);
    for (const child of living) child.kill('SIGKILL');
  }
  await project.check(await project.serve(1));
});

test('[SHARE-3] after SIGTERM to all, each finishes its job and frees its lock', async () => {
  await using project = new Project();
  const all = await project.serve(3);
  const holder = project.takeHolder(all);
  for (const child of all) child.send('job');
  await until('the jobs run', () => project.events('job-began').length === 2);
  for (const child of [holder, ...all]) child.kill('SIGTERM');
  // The jobs write after the holder's end, so a process has to take over while it stops.
  assert.equal(await holder.ended, 0, holder.output);
  await until('all drain', () => project.events('drains').length === 3);
  for (const child of all) child.send('finish');
  for (const child of all) assert.equal(await child.ended, 0, child.output);
  assert.equal(project.events('job-ended').length, 2);
  await project.check(await project.serve(1));
  await using client = await project.connect();
  for (const { pid } of [holder, ...all]) {
    assert.deepEqual(await client.registry.lockQueue(`own/${pid}`), []);
    assert.deepEqual(await client.jobs.list({ queue: `slow-${pid}` }), []);
  }
});

test('[SHARE-4] a frozen holder keeps the store, and the others name its pid', async () => {
  await using project = new Project();
  const others = await project.serve(2);
  const holder = project.takeHolder(others);
  holder.kill('SIGSTOP');
  others.push(project.start());
  const warning = new RegExp(`process ${holder.pid} on .* does not respond`);
  await until('the warnings', () => others.every(({ output }) => warning.test(output)));
  assert.equal(project.holder()?.pid, holder.pid);
  holder.kill('SIGCONT');
  await project.check([holder, ...others]);
});

test('[SHARE-1] workers of node:cluster share the store, and take it over', async () => {
  await using project = new Project();
  project.start([project.program], { WORKERS: '3' });
  await until('three workers write', () => project.writers().length === 3);
  const living = project.writers();
  for (const signal of ['SIGKILL', 'SIGTERM']) {
    process.kill(project.takeHolder(living).pid, signal);
    await until('a takeover', () => living.some(({ pid }) => pid === project.holder()?.pid));
    await project.untilWriting(living);
  }
  await project.check(living);
});

test('[SHARE-5] commands find the node, and `lock` and `watch` outlast a takeover', async () => {
  await using project = new Project();
  const living = await project.serve(2);
  mkdirSync(join(project.path, 'src'));
  // With this variable, a command that finds no service does not try the default endpoints.
  const local: NodeJS.ProcessEnv = { HOLDFAST_DISCOVER: 'local' };
  const holdfast = (words: string[], variables = local, folder = ''): Child =>
    project.start([HOLDFAST, '--timeout', '1m', ...words], variables, folder);
  await succeeds(holdfast(['put', 'greeting', 'hello'], local, 'src'));
  assert.match(await succeeds(holdfast(['get', 'greeting'], {}, 'src')), /hello/);

  const watch = holdfast(['watch', 'key/'], {});
  const script = 'echo locked; read line';
  const lock = holdfast(['lock', 'deploy', '--ttl', '2m', '--', 'sh', '-c', script], {});
  await until('both run', () => watch.output.includes('key/') && lock.output.includes('locked'));
  await project.untilWriting(living);
  const before = project.events('wrote').length;
  project.takeHolder(living).kill('SIGKILL');
  await project.check(living);
  const since = project.events('wrote').slice(before);
  await until('the watch has each write', () =>
    since.every(({ value }) => new RegExp(`${value}\\b`).test(watch.output)),
  );
  await using client = await project.connect();
  assert.equal((await client.registry.lockQueue('deploy')).length, 1);
  lock.send('done');
  await succeeds(lock);
  assert.deepEqual(await client.registry.lockQueue('deploy'), []);

  living[0]!.kill('SIGKILL');
  await living[0]!.ended;
  const late = holdfast(['get', 'greeting']);
  assert.notEqual(await late.ended, 0);
  assert.match(late.output, /no service runs on the data in .*: start your program/);
});

test('[SHARE-6] [SHARE-7] if the data are deleted, each service stops and says why', async () => {
  await using project = new Project();
  const all = await project.serve(2);
  // Frozen, they create no file while the folder is being removed.
  for (const child of all) child.kill('SIGSTOP');
  rmSync(join(project.path, '.holdfast'), { recursive: true, maxRetries: 3 });
  for (const child of all) child.kill('SIGCONT');
  for (const child of all) {
    const { value } = await until(
      () => `a stop: ${child.output}`,
      () => project.events('stopped', child.pid)[0],
    );
    assert.match(value, /was deleted or replaced .*: restart the process/, child.output);
    child.kill('SIGKILL');
    await child.ended;
  }
  assert.ok(existsSync(join(project.path, '.holdfast/.gitignore')));
  project.write('events');
  const restarted = await project.serve(1);
  await using client = await project.connect();
  // The first holder of the new store has stopped at once, perhaps before it led.
  await client.jobs.queue('mails').add({});
  await project.check(restarted);
  const put = project.start([HOLDFAST, '--timeout', '1m', 'put', 'a', 'b'], {
    HOLDFAST_DISCOVER: 'local',
  });
  assert.equal(await put.ended, 0, put.output);
});
