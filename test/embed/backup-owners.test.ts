/** Tests which programs and commands may take a storage of backups. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chownSync, cpSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { DirectoryStorage } from '../../src/backups/index.ts';
import { localPortsOf } from '../../src/client/link/discovery.ts';
import { descendsFrom } from '../../src/base/index.ts';
import { RouteSearch } from '../../src/embed/backends/replica/route-search.ts';
import { defineStateMachine } from '../../src/index.ts';
import { FileLogStore, Holdfast, inspectBackup, type ServiceOptions } from '../../src/index.ts';
import { NodeLogger, systemEnvironment } from '../../src/node/index.ts';
import { freeRange } from '../support/ports.ts';
import { site, until } from './backup-site.ts';
import { withInit } from './support/init.ts';

const [OLD, NEW] = ['3f9a1c7e5b2d8f406a1e9c3b7d5f2a80', '7c1d9e4a0b6f3825d7a94c1e8b2f6035'];
const holdfast = (...words: string[]) => promisify(execFile)(process.execPath, [CLI, ...words]);
const ENTRY = new URL('../../src/index.js', import.meta.url).href;
const cases = new Map<string, (t: TestContext) => Promise<void>>();

function services(t: TestContext, name: string) {
  const own = site(t);
  const service = (folder: string, more: ServiceOptions = {}) =>
    Holdfast.service(name, {
      ...own.common,
      discover: 'local',
      data: join(own.root, folder),
      ...more,
    });
  /** Runs a short program, and waits for longer than a takeover takes. */
  const count = async (folder: string, more?: ServiceOptions) => {
    await using node = service(folder, more);
    await node.start();
    const result = await node.registry.increment('count');
    await node.stop();
    await sleep(300);
    return result;
  };
  return { ...own, service, count };
}

cases.set('[AUTO-16] another secret fails, unless it overlaps or adopts', async (t) => {
  const { count } = services(t, 'secrets');
  await count('a', { secret: OLD });
  const error = await count('b', { secret: NEW }).catch((thrown) => thrown);
  const [, adopts] = /HOLDFAST_ADOPTS=(\w+)/.exec(error.message) ?? [];
  await assert.rejects(count('b'), { code: 'configuration-mismatch' });
  await assert.rejects(count('b', { secret: NEW, adopts: OLD }), /and not a secret/);
  assert.equal(await count('b', { secret: NEW, adopts }), 2);
  await assert.rejects(count('c', { secret: OLD, adopts }), /shares no secret/);
  assert.equal(await count('c', { secret: [OLD, NEW] }), 3);
});

cases.set("[AUTO-16] a laptop does not take a deployed service's backups", async (t) => {
  const { count, root, common } = services(t, 'laptop');
  await count('a');
  const program = `import('${ENTRY}').then(({ Holdfast }) => {
    const node = Holdfast.service('laptop');
    return node.start().then(() => node.stop());
  })`;
  const run = (more: object) => {
    const options = {
      cwd: root,
      env: { HOLDFAST_BACKUPS: common.backups, ...more },
      timeout: 90_000,
    };
    return promisify(execFile)(process.execPath, ['-e', program], options);
  };
  await assert.rejects(run({}), /seems to run in development/);
  await run({ NODE_ENV: 'production', HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: 'a' });
  await assert.rejects(count('b'), /is a test.*production has used the backups/);
});

cases.set('[AUTO-17] an old copy of a disk saves its state, which all then name', async (t) => {
  const { count, service, root, lines, storage } = services(t, 'copies');
  await count('a');
  cpSync(join(root, 'a'), join(root, 'copy'), { recursive: true });
  await count('a');
  await assert.rejects(count('copy'), /is out of date.* saved as .*yielded-/);
  // The command below names the node's address.
  await using next = service('b', { insecure: true });
  await next.start();
  const file = await until('the status', () => next.status().node?.backups?.yielded);
  assert.equal((await inspectBackup(join(storage.address, file))).keys, 1);
  assert.doesNotMatch(lines.join('\n'), /It is final/);
  const metric = next.metrics().find(({ name }) => name === 'holdfast_auto_backup_yielded');
  assert.deepEqual(metric?.samples, [{ labels: { file }, value: 1 }]);
  const target = ['--endpoints', next.status().node!.address];
  assert.ok((await holdfast('status', ...target)).stderr.includes(file));
});

cases.set('[DURABLE-3] a disk accepts no write before it has seen the storage', async (t) => {
  const { count, service, storage, logs } = services(t, 'blind');
  await count('a');
  await count('b');
  storage.list = () => Promise.reject(new Error('away'));
  await using old = service('a', { backups: storage });
  const counting = old.start().then(() => old.registry.increment('count'));
  assert.equal(await Promise.race([counting, logs(/the start waits: .*away/)]), true);
  Reflect.deleteProperty(storage, 'list');
  assert.equal(await counting, 3);
});

cases.set('[AUTO-18] a failed final backup is the result of the stop', async (t) => {
  const ways = ['local', await freeRange()].map(async (discover, i) => {
    const { service, storage } = services(t, `failing-${i}`);
    const ofReplica = i === 1 && { voters: 1, handOver: '1s' };
    const node = service('a', { discover, backups: storage, ...ofReplica });
    await node.start();
    storage.write = () => Promise.reject(new Error('full'));
    await node.stop();
    assert.match((await node.stopped)?.message ?? '', /no (last|final) backup was saved/);
  });
  await Promise.all(ways);
});

cases.set('[AUTO-19] a replica joins although its discovery lists nobody', async (t) => {
  const { replica } = site(t);
  const blue = await replica(await freeRange(), { secret: OLD });
  await blue.registry.increment('count');
  const listen = `127.0.0.1:${/\d+/.exec(await freeRange())![0]}`;
  const green = await replica('', { secret: OLD, discover: () => [], listen });
  assert.equal(await green.registry.increment('count'), 2);
  assert.equal(green.status().clusterId, blue.status().clusterId);
  const routes = new RouteSearch(
    { port: 7, dnsPort: undefined },
    undefined,
    systemEnvironment(new NodeLogger({})),
  );
  const own = await until('a route', () => routes.ownAddresses([blue.address])[0]);
  assert.equal(own, '127.0.0.1:7');
});

cases.set('[AUTO-20] revert takes one machine back on its disk, and forth again', async (t) => {
  const { count, saved, storage, logs } = services(t, 'reverted');
  const revert = (name = '') => holdfast('snapshot', 'revert', join(storage.address, name));
  await count('a', { secret: OLD });
  const [first] = await saved();
  for (const _ of [2, 3]) await count('a', { secret: OLD });
  await assert.rejects(revert('absent.hfb.gz'), /has no such backup/);
  const { stdout } = await revert(first!.name);
  await assert.rejects(count('b'), /shares no secret/);
  assert.equal(await count('a', { secret: OLD }), 2);
  await logs(/has chosen it: writes after it are given up/);
  await revert(/revert to (\S+)/.exec(stdout)![1]);
  assert.equal(await count('a', { secret: OLD }), 4);
  assert.match(stdout, /revert to yielded-/);
  const idOf = (epoch: number) =>
    JSON.parse(readFileSync(join(storage.address, `owner-${epoch}.json`), 'utf8')).clusterId;
  assert.ok(descendsFrom(idOf(4), idOf(3)), 'by this, 0.6.0 rejects its disk');
});

cases.set(
  '[AUTO-20] revert leaves a running replica alone, and then resets its disk',
  async (t) => {
    const { replica, saved, storage, root } = site(t);
    const discover = await freeRange();
    const start = () =>
      replica(discover, { store: new FileLogStore({ path: join(root, 'disk') }) });
    const old = await start();
    const { name } = await until('a backup', async () => (await saved())[0]);
    const revert = () => holdfast('snapshot', 'revert', join(storage.address, name));
    const { modRevision } = await old.registry.put('mistake', '');
    await assert.rejects(revert(), /the cluster still runs/);
    await old.stop();
    await revert();
    const next = await start();
    assert.equal(await next.registry.get('mistake'), undefined);
    assert.ok((await next.registry.put('later', '')).modRevision > modRevision);
  },
);

cases.set('[AUTO-5] a storage without conditional writes fails the first start', async (t) => {
  const { count, replica, root } = services(t, 'careless');
  const backups = Object.assign(new DirectoryStorage(root), { create: async () => true });
  await assert.rejects(count('a', { backups }), /has no conditional writes/);
  const discover = await freeRange();
  await assert.rejects(replica(discover, { backups }), /has no conditional writes/);
  await withInit(replica(discover, { backups: undefined }), localPortsOf(discover)!);
  await assert.rejects(replica(discover, { backups }), /has no conditional writes/);
});

cases.set(
  '[AUTO-21] a stop saves before a job has drained, and again after a change',
  async (t) => {
    const ways = ['local', await freeRange()].map(async (discover, i) => {
      const { service, saved } = services(t, `draining-${i}`);
      const ofReplica = i === 1 && { voters: 1, handOver: '10m' };
      const node = service('a', { discover, backupInterval: '1h', ...ofReplica });
      const queue = node.jobs.queue('slow');
      let finish: ((result: unknown) => void) | undefined;
      queue.work(() => new Promise((resolve) => (finish = resolve)), { drain: '10m' });
      await node.start();
      await queue.add('');
      await until('the job, and a backup', async () => finish && (await saved()).length > 0);
      for (const key of ['before', 'during']) {
        await node.registry.put(key, '');
        const { appliedIndex } = node.status().node!;
        void node.stop();
        await until(key, async () => (await saved())[0]!.index >= appliedIndex);
      }
      assert.equal((await saved())[0]!.isFinal, false);
      finish!(undefined);
      await node.stopped;
    });
    await Promise.all(ways);
  },
);

cases.set('[AUTO-19] a replica on a copy of the backups does not join their cluster', async (t) => {
  const { replica, root, storage, logs } = site(t);
  await replica(await freeRange(), { secret: OLD });
  const backups = join(root, 'copy');
  cpSync(join(storage.address, 'owner-1.json'), join(backups, 'owner-1.json'));
  const drill = replica(await freeRange(), { secret: OLD, backups });
  assert.equal(await Promise.race([drill, logs(/not ready .*copy belongs to a cluster/)]), true);
});

cases.set('[AUTO-20] revert lets the release before a new machine start again', async (t) => {
  const { count, service, saved, storage, logs } = services(t, 'rollback');
  await count('a');
  const [good] = await saved();
  const added = defineStateMachine({ name: 'added', state: () => ({}), apply: () => undefined });
  await using bad = service('a', { machines: { added }, backups: undefined, mayLoseData: true });
  await bad.machine(added).propose({});
  await bad.stop();
  if (process.getuid?.() === 0) chownSync(storage.address, 4321, 4321);
  await holdfast('snapshot', 'revert', join(storage.address, good!.name));
  assert.equal(statSync(join(storage.address, 'owner-2.json')).uid, statSync(storage.address).uid);
  await sleep(600);
  assert.equal(await count('a'), 2);
  await logs(/cannot be saved .*added/);
});

cases.set('[AUTO-17] a slow storage still keeps an old disk from serving', async (t) => {
  const { service, count, storage, lines } = services(t, 'slow');
  await count('a');
  await count('b');
  assert.match(lines.join('\n'), /It is final: no write is lost/);
  for (const method of ['list', 'create', 'write'] as const) {
    const call: Function = storage[method].bind(storage);
    storage[method] = (...given: unknown[]) => sleep(900).then(() => call(...given));
  }
  await using node = service('a', { backups: storage });
  await node.start();
  assert.equal(await node.registry.increment('count'), 3);
});

cases.set('[AUTO-21] the end of a drain does not abort the upload that runs', async (t) => {
  const { service, storage, saved } = services(t, 'uploading');
  const node = service('a', { backups: storage, backupInterval: '1h' });
  const queue = node.jobs.queue('slow');
  let finish: ((result: unknown) => void) | undefined;
  queue.work(() => new Promise((resolve) => (finish = resolve)));
  await node.start();
  await queue.add('');
  await until('the job, and a backup', async () => finish && (await saved()).length > 0);
  await node.registry.put('before', '');
  const uploads: AbortSignal[] = [];
  const write = storage.write.bind(storage);
  let wasAborted: boolean | undefined;
  storage.write = (name, chunks, signal) => {
    if (name.includes('final')) wasAborted ??= uploads[0]!.aborted;
    if (!/\d\.hfb/.test(name)) return write(name, chunks, signal);
    uploads.push(signal);
    finish!(undefined);
    return new Promise(() => undefined);
  };
  await node.stop();
  assert.equal(wasAborted, false);
});

cases.set("[AUTO-4] [AUTO-16] a disk serves beside an unrelated cluster's backups", async (t) => {
  const { count, service, saved, logs } = services(t, 'unrelated');
  await count('own', { backups: undefined });
  await count('other');
  await assert.rejects(count('third', { secret: NEW }), /HOLDFAST_ADOPTS=0{16}/);
  const before = await saved();
  await using node = service('own');
  await node.start();
  assert.equal(await node.registry.increment('count'), 2);
  await logs(/belongs to another cluster/);
  assert.deepEqual(await saved(), before);
});

cases.set('[AUTO-6] a process that stops while it takes over saves the final backup', async (t) => {
  const { service, saved, root, common } = services(t, 'heir');
  const program = `import('${ENTRY}').then(({ Holdfast }) => Holdfast.service('heir').start())`;
  const env = { HOLDFAST_BACKUPS: common.backups, HOLDFAST_DATA: join(root, 'a') };
  const holder = execFile(process.execPath, ['-e', program], { env, timeout: 150_000 });
  await until('its backup', async () => (await saved()).length > 0);
  let onNode: (() => unknown) | undefined;
  const state = () => (onNode?.(), {});
  const hook = defineStateMachine({ name: 'hook', state, apply: () => undefined });
  const heir = service('a', { machines: { hook } });
  await heir.start();
  onNode = () => heir.stop();
  holder.kill('SIGKILL');
  await until('the stop', () => heir.registry.get('a').catch(() => true));
  assert.equal(await heir.stopped, undefined);
  assert.equal((await saved())[0]!.isFinal, true);
});

describe('owners of backups', { concurrency: 6 }, () => {
  for (const [name, body] of cases) test(name, { timeout: 180_000 }, body);
});
