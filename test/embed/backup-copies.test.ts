/** Previews, restored copies and stores of another kind of process, beside a storage of backups. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { catalogOf, type DirectoryStorage } from '../../src/backups/index.ts';
import { FileLogStore, Holdfast, restoreBackup } from '../../src/index.ts';
import type { HoldfastError, ServiceOptions } from '../../src/index.ts';
import { freeAddresses, freeRange } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { site, until } from './backup-site.ts';

const test = testInThirds();
const ENTRY = new URL('../../src/index.js', import.meta.url).href;
const SECRET = '3f9a1c7e5b2d8f406a1e9c3b7d5f2a80';
const COUNT = `import('${ENTRY}').then(async ({ Holdfast }) => {
  const node = Holdfast.service('shop', { registry: { requestTimeout: '1m' } });
  await node.start();
  console.log(await node.registry.increment('count'));
  await node.stop();
})`;

function programs(t: TestContext) {
  const own = site(t);
  const count = async (variables: object) => {
    const shared = { HOLDFAST_DISCOVER: 'local', HOLDFAST_SECRET: SECRET };
    const env = { ...shared, HOLDFAST_BACKUPS: own.common.backups, ...variables };
    const options = { cwd: own.root, env, timeout: 90_000 };
    return Number((await promisify(execFile)(process.execPath, ['-e', COUNT], options)).stdout);
  };
  const service = (name: string, folder: string, more: ServiceOptions = {}) => {
    const data = join(own.root, folder);
    return Holdfast.service(name, { ...own.common, discover: 'local', data, ...more });
  };
  return { ...own, count, service };
}

/** Reads a key in the storage's only yielded file. */
async function yieldedOrder(t: TestContext, storage: DirectoryStorage): Promise<unknown> {
  const { yielded } = catalogOf(await storage.list());
  assert.equal(yielded.length, 1);
  const restore = join(storage.address, yielded[0]!.name);
  await using node = programs(t).service(`reader-${randomUUID()}`, 'a', {
    backups: undefined,
    restore,
  });
  return (await node.registry.get('order'))?.text();
}

/** Resolves to the value of `adopts` in the error of a restored store's start. */
async function adoptsAfter(start: Promise<unknown>): Promise<string> {
  const { code, message } = (await start.then(
    () => assert.fail('it has started'),
    (error: unknown) => error,
  )) as HoldfastError;
  assert.equal(code, 'configuration-mismatch');
  return /comes from a restore.*HOLDFAST_ADOPTS=(\w+)/.exec(message)![1]!;
}

const railway = (id: string) => ({
  RAILWAY_REPLICA_ID: id,
  RAILWAY_ENVIRONMENT_ID: id,
  HOLDFAST_DATA: id,
  // The test's folders are on no volume.
  HOLDFAST_MAY_LOSE_DATA: 'true',
});

describe('beside the backups of a service', { concurrency: true }, () => {
  test('[AUTO-22] a preview fails in the gap of a deploy, and a move adopts', async (t) => {
    const { count } = programs(t);
    await count(railway('production'));
    const error = await count(railway('preview')).catch((thrown) => thrown);
    const [, HOLDFAST_ADOPTS] = /another environment on Railway.*ADOPTS=(\w+)/.exec(error.message)!;
    assert.equal(await count(railway('production')), 2);
    assert.equal(await count({ ...railway('moved'), HOLDFAST_ADOPTS }), 3);
    await assert.rejects(count({ ...railway('preview'), HOLDFAST_ADOPTS }), /another environment/);
  });

  test('[AUTO-22] a preview takes no record that lacks an environment', async (t) => {
    const { count } = programs(t);
    await count({ NODE_ENV: 'production', HOLDFAST_DATA: 'a' });
    const preview = { ...railway('b'), RAILWAY_ENVIRONMENT_NAME: 'shop-pr-7' };
    for (const NODE_ENV of ['production', 'development'])
      await assert.rejects(count({ ...preview, NODE_ENV }), /the preview of a pull request/);
    assert.equal(await count(railway('production')), 2);
  });

  test('[AUTO-22] a drill with `restore`, and a laptop, fail beside their source', async (t) => {
    const { service, count, saved, common } = programs(t);
    await using source = service('shop', 'a', { secret: SECRET });
    await source.start();
    await source.registry.put('order', 'paid');
    const { name } = await until('a backup', async () => (await saved())[0]);
    const drill = count({ HOLDFAST_DATA: 'b', HOLDFAST_RESTORE: join(common.backups, name) });
    const laptop = count({ HOLDFAST_DATA: 'c', NODE_ENV: 'development' });
    await Promise.all([
      assert.rejects(drill, /backups has data that do not come from the backup in `restore`/),
      assert.rejects(laptop, /seems to run in development/),
    ]);
  });

  test('[AUTO-16] a secret and a data directory restore without NODE_ENV', async (t) => {
    const { count } = programs(t);
    await count({ NODE_ENV: 'production', HOLDFAST_DATA: 'a' });
    for (const laptop of [{}, { NODE_ENV: 'development', HOLDFAST_DATA: 'b' }])
      await assert.rejects(count(laptop), /seems to run in development/);
    assert.equal(await count({ HOLDFAST_DATA: 'c' }), 2);
  });
});

describe('a store with another origin', { concurrency: true }, () => {
  test('[AUTO-22] a restored copy does not follow its source when that stops', async (t) => {
    const { service, fixed, saved, storage, root, logs } = programs(t);
    const source = service('drill', 'a');
    await source.start();
    const { name } = await until('a backup', async () => (await saved())[0]);
    const store = new FileLogStore({ path: join(root, 'restored') });
    const file = join(storage.address, name);
    await restoreBackup({ file, store, id: 'a', peers: { a: '127.0.0.1:0' } });
    // Only a storage that is away lets it start.
    const list = storage.list.bind(storage);
    const back = Promise.withResolvers<void>();
    storage.list = (signal) => back.promise.then(() => list(signal));
    const peers = { a: '127.0.0.1:0' };
    const copy = await fixed({ store, clusterName: 'drill', peers, backups: storage });
    back.resolve();
    await source.registry.put('order', 'paid');
    await source.stop();
    await logs(/belongs to another cluster.*comes from a restore.*HOLDFAST_ADOPTS=\w+/);
    assert.ok(copy.status().backups?.otherCluster);
    await using next = service('drill', 'b');
    await next.start();
    assert.equal((await next.registry.get('order'))?.text(), 'paid');
  });

  test("[AUTO-24] one machine goes on from a replica's store only by a final backup", async (t) => {
    const { service, root, storage } = programs(t);
    const discover = await freeRange();
    const replica = service('former-replica', 'a', { discover, voters: 1, data: join(root, 'a') });
    await replica.start();
    await replica.registry.put('order', 'paid');
    await replica.stop();
    await using lacking = service('former-replica', 'a', { backups: undefined });
    await assert.rejects(lacking.start(), /has the store of a replica.*final backup/);
    await lacking.stop();
    await sleep(600);
    const list = storage.list.bind(storage);
    const awayUntilMs = Date.now() + 1_500;
    storage.list = (signal) =>
      Date.now() < awayUntilMs ? Promise.reject(new Error('away')) : list(signal);
    await using next = service('former-replica', 'a', { backups: storage });
    await next.start();
    assert.equal((await next.registry.get('order'))?.text(), 'paid');
  });

  test('[AUTO-24] a start names an old record that it cannot read', async (t) => {
    const { service, storage, logs } = programs(t);
    for (const folder of ['a', 'b']) {
      await using node = service('archived', folder);
      await node.start();
    }
    const read = storage.read.bind(storage);
    storage.read = (name, ...rest) =>
      name === 'owner-1.json' ? assert.fail('it is archived') : read(name, ...rest);
    await using next = service('archived', 'c', { backups: storage });
    const started = next.start();
    await logs(/cannot read owner-1.json: it is archived.*restore or delete it/);
    await storage.delete('owner-1.json');
    await started;
  });

  test('[AUTO-13] the option `restore` takes an address', async (t) => {
    const { service, common } = programs(t);
    const old = service('restoring', 'a');
    await old.registry.put('order', 'paid');
    await old.stop();
    await using next = service('restoring', 'b', { backups: undefined, restore: common.backups });
    assert.equal((await next.registry.get('order'))?.text(), 'paid');
  });
});

describe('a restore beside the backups of its source', { concurrency: true }, () => {
  test('[AUTO-27] a restore needs `adopts`, and keeps the replaced backup', async (t) => {
    const { service, fixed, saved, storage, root, logs } = programs(t);
    const source = service('stopped', 'a');
    await source.start();
    const { name } = await until('a backup', async () => (await saved())[0]);
    await source.registry.put('order', 'paid');
    await source.stop();
    const store = new FileLogStore({ path: join(root, 'restored') });
    const peers = { a: '127.0.0.1:0' };
    await restoreBackup({ file: join(storage.address, name), store, id: 'a', peers });
    const start = (more = {}) => fixed({ store, clusterName: 'stopped', peers, ...more });
    const files = await storage.list();
    const adopts = await adoptsAfter(start());
    await (await start({ backups: undefined })).stop();
    assert.equal(await adoptsAfter(start({ adopts: '0'.repeat(16) })), adopts);
    assert.deepEqual(await storage.list(), files);
    await start({ adopts });
    await logs(/replaces the one that has saved \S+-final.* kept as yielded-/);
    assert.equal(await yieldedOrder(t, storage), 'paid');
  });

  test('[AUTO-27] three nodes adopt once, also if one fails in the bootstrap', async (t) => {
    const { service, fixed, saved, storage, root } = programs(t);
    const source = service('three', 'old');
    await source.registry.put('order', 'paid');
    await source.stop();
    const [last] = await saved();
    const file = join(storage.address, last!.name);
    const [a, b, c] = await freeAddresses(3);
    const peers = { a: a!, b: b!, c: c! };
    const storeOf = (id: string) => new FileLogStore({ path: join(root, id) });
    const start = (id: keyof typeof peers, adopts?: string, store = storeOf(id)) =>
      fixed({ id, store, listen: peers[id], clusterName: 'three', peers, adopts });
    for (const id of Object.keys(peers))
      await restoreBackup({ file, store: storeOf(id), id, peers });
    const adopts = await adoptsAfter(start('a'));
    const two = Promise.all([start('a', adopts), start('b', adopts)]);
    const failing = storeOf('c');
    failing.saveSnapshot = () => two.then(() => assert.fail('the disk fails'));
    await assert.rejects(start('c', adopts, failing), /the disk fails/);
    await until('a later backup', async () => (await saved())[0]!.epoch > last!.epoch);
    await (await start('c')).stop();
    const late = await start('c');
    assert.equal((await late.registry.get('order'))?.text(), 'paid');
  });

  test('[AUTO-22] a replica with `restore` does not begin from the backups', async (t) => {
    const { service, replica, saved, storage, root } = programs(t);
    const old = service('first', 'a', { backups: join(root, 'former') });
    await old.registry.put('order', 'paid');
    await old.stop();
    const discover = await freeRange();
    const options = { clusterName: 'first', restore: join(root, 'former') };
    await (await replica(discover, options)).stop();
    assert.equal((await saved())[0]?.isFinal, true);
    const files = await storage.list();
    await assert.rejects(replica(discover, options), /has `restore`.*remove `restore`/);
    assert.deepEqual(await storage.list(), files);
    const next = await replica(discover, { clusterName: 'first' });
    assert.equal((await next.registry.get('order'))?.text(), 'paid');
  });
});

describe('what looks like a move', () => {
  test('[AUTO-27] a volume is emptied for another machine only once it is saved', async (t) => {
    const { service, storage, logs } = programs(t);
    for (const [folder, order] of Object.entries({ a: 'paid', b: 'a test' })) {
      await using node = service('gap', folder);
      await node.registry.put('order', order);
    }
    await using back = service('gap', 'a');
    await back.start();
    await logs(/Its state is saved as \S+yielded-.*The store is emptied/);
    assert.equal(await yieldedOrder(t, storage), 'paid');
  });
});
