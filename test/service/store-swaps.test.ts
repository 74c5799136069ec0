/** Real processes of a service change their store. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { connect } from '../../src/index.ts';
import { storeKindsIn } from '../../src/log-store/data-directory.ts';
import { IS_FULL } from '../support/forms.ts';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { Project, until } from './one-machine/project.ts';
import { TOUR } from './stores/directory.ts';

const test = testInThirds();
const SHOP = resolve('test/service/stores/shop.mjs');
const HOLDFAST = resolve('bin/holdfast.js');
const IMPORT = `import { FileLogStore, Holdfast } from '${import.meta.resolve('holdfast')}';`;

async function outputOf(project: Project, args: string[], variables = {}, code = 0) {
  const child = project.start(args, variables);
  assert.equal(await child.ended, code, child.output);
  return child.output;
}

const reportIn = (output: string) => JSON.parse(/^\{.*/m.exec(output)![0]);

test('[SWAP-2] all six swaps keep keys, a held lock, jobs, a machine and tokens', async () => {
  await using project = new Project();
  const keys = IS_FULL ? 100_000 : 10_000;
  let before = reportIn(await outputOf(project, [SHOP, String(keys)]));
  const { count, holders, jobs } = before.state;
  assert.deepEqual([count, holders.length, jobs.length], [keys, 1, 2]);
  for (const store of TOUR) {
    const output = await outputOf(project, [SHOP], { HOLDFAST_STORE: store });
    const after = reportIn(output);
    assert.deepEqual([after.store, after.state, after.run], [store, before.state, before.run + 1]);
    assert.ok(after.token > before.token);
    assert.equal(output.match(/moved the data/g)?.length, 1);
    before = after;
  }
});

test('[SWAP-2] a lock outlasts a move that takes longer than its TTL', async () => {
  await using project = new Project();
  project.write(
    'main.mjs',
    `${IMPORT}
    import { setTimeout as sleep } from 'node:timers/promises';
    const stores = Object.getPrototypeOf(FileLogStore.prototype);
    const { slice } = stores;
    let slowReads = 2;
    stores.slice = async function (...range) {
      if (slowReads-- > 0) await sleep(4000);
      return slice.apply(this, range);
    };
    const node = Holdfast.service('shop', { registry: { sessionTtl: '6s', requestTimeout: '1m' } });
    await node.start();
    const { signal } = await node.registry.lock('held');
    console.log('holds');
    await node.leaderships().next();
    console.log('has', signal.aborted, (await node.registry.lockQueue('held')).length);
    await node.stop();`,
  );
  const [old] = await project.serve(1);
  const next = project.start(['main.mjs'], { HOLDFAST_STORE: 'sqlite' });
  await until('it holds the lock', () => next.output.includes('holds'));
  old!.kill('SIGKILL');
  assert.equal(await next.ended, 0, next.output);
  assert.match(next.output, /once the older processes.*copied [\d.]+ of.*moved.*has false 1/s);
});

test('[SWAP-2] the data stay while an older process runs, even a paused one', async () => {
  await using project = new Project();
  const old = await project.serve(2);
  const holder = project.takeHolder(old);
  const next = project.start(undefined, { HOLDFAST_STORE: 'sqlite' });
  await project.untilWriting([next]);
  old[0]!.kill('SIGSTOP');
  holder.kill('SIGKILL');
  await until('the takeover', () => project.holder()?.pid === next.pid);
  old[0]!.kill('SIGCONT');
  await project.untilWriting([next, ...old]);
  assert.doesNotMatch(next.output, /moved the data/);
  old[0]!.kill('SIGKILL');
  await until('the move', () => next.output.includes('moved the data'));
  await project.check([next]);
});

test('[SWAP-2] the data stay for a process that a rollback has started', async () => {
  await using project = new Project();
  const [old] = await project.serve(1);
  const next = project.start(undefined, { HOLDFAST_STORE: 'sqlite' });
  await project.untilWriting([next]);
  const [back] = await project.serve(1);
  back!.kill('SIGSTOP');
  old!.kill('SIGKILL');
  await until('the takeover', () => project.holder()?.pid === next.pid);
  back!.kill('SIGCONT');
  await project.check([next, back!]);
  assert.doesNotMatch(next.output, /moved the data/);
});

test('[SWAP-2] three replicas change their store in a rolling deploy under load', async () => {
  await using project = new Project();
  const endpoints = await freeAddresses(3);
  const start = (at: number, store?: string) =>
    project.start(undefined, {
      HOLDFAST_DISCOVER: endpoints.join(),
      HOLDFAST_LISTEN: endpoints[at],
      HOLDFAST_DATA: `data-${at}`,
      HOLDFAST_HAND_OVER: '1s',
      HOLDFAST_STORE: store,
    });
  const replicas = [0, 1, 2].map((at) => start(at));
  await project.init(endpoints);
  await project.untilWriting(replicas);
  for (const store of TOUR.slice(0, IS_FULL ? 3 : 1)) {
    for (const [at, old] of replicas.entries()) {
      old.kill('SIGTERM');
      assert.equal(await old.ended, 0, old.output);
      replicas[at] = start(at, store);
      await project.untilWriting(replicas);
      assert.match(replicas[at].output, /moved the data/);
      assert.deepEqual(storeKindsIn(join(project.path, `data-${at}`)), [store]);
    }
  }
  await project.check(replicas, () => connect({ endpoints, requestTimeout: '1m' }));
});

test('[SWAP-1] only a used driver is loaded, and a missing one is named', async () => {
  await using project = new Project();
  const hook = `export const resolve = (name, context, next) =>
    next(/^(better-sqlite3|classic-level)$/.test(name) ? 'not-installed' : name, context);`;
  project.write('hook.mjs', hook);
  const args = ['--no-warnings', '--loader', './hook.mjs', SHOP];
  await outputOf(project, args);
  const output = await outputOf(project, args, { HOLDFAST_STORE: 'level' }, 1);
  assert.match(output, /needs a driver: run `npm install classic-level@3`/);
  const naming = "await Holdfast.service('shop', { store: 'level' }).start();";
  project.write('naming.mjs', `${IMPORT}\n${naming}`);
  const failed = await outputOf(project, [...args.slice(0, -1), 'naming.mjs'], {}, 1);
  assert.match(failed, /needs a driver: run `npm install classic-level@3`/);
  assert.equal(reportIn(await outputOf(project, args)).run, 2);
  const moved = await outputOf(project, [SHOP], { HOLDFAST_STORE: 'sqlite' });
  const rolledBack = await outputOf(project, args, { HOLDFAST_STORE: 'file' }, 1);
  assert.match(rolledBack, /the data are in \S+holdfast.db, and .*npm install better-sqlite3/);
  const [discover] = await freeAddresses(1);
  const asReplica = { HOLDFAST_DISCOVER: discover, HOLDFAST_DATA: /--data (\S+)/.exec(moved)![1] };
  const [advice, command] = /`store: 'file'`.*`npx holdfast (.*?)`/.exec(moved)!;
  for (const error of [rolledBack, await outputOf(project, args, asReplica, 1)])
    assert.ok(error.includes(advice), error);
  await outputOf(project, [HOLDFAST, ...command!.split(' ')]);
  assert.equal(reportIn(await outputOf(project, args)).run, 4);
});

test('[SWAP-4] the log, scripts and commands find the store of an instance', async () => {
  await using project = new Project();
  project.write(
    'main.mjs',
    `${IMPORT}
    const store = process.argv[2] && new FileLogStore({ path: process.argv[2] });
    const { registry } = Holdfast.service('shop', { store, registry: { requestTimeout: '1m' } });
    console.log('count', await registry.increment('a'));`,
  );
  assert.match(await outputOf(project, ['main.mjs', 'own']), /file store \S+own with.*count 1/s);
  assert.match(await outputOf(project, ['main.mjs']), /file store \S+own with.*count 2/s);
  const rejection = await outputOf(
    project,
    [HOLDFAST, 'recover', '--data', '.holdfast/shop'],
    {},
    1,
  );
  await outputOf(project, [HOLDFAST, .../`holdfast (.*)`/.exec(rejection)![1]!.split(' ')]);
  assert.match(await outputOf(project, ['main.mjs']), /\.holdfast.shop with.*count 3/s);
});
