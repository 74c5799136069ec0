/** Previews, restored copies and stores of another kind of process, beside a storage of backups. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { catalogOf, type DirectoryStorage } from '../../src/backups/index.ts';
import { FileLogStore, Holdfast, restoreBackup, type ServiceOptions } from '../../src/index.ts';
import { freeRange } from '../support/ports.ts';
import { site, until } from './backup-site.ts';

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
  await using node = programs(t).service('reader', 'a', { backups: undefined, restore });
  return (await node.registry.get('order'))?.text();
}

const railway = (id: string) => ({
  RAILWAY_REPLICA_ID: id,
  RAILWAY_ENVIRONMENT_ID: id,
  HOLDFAST_DATA: id,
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
      assert.rejects(drill, /still runs, and this process has `restore`/),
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
    const copy = await fixed({ store, clusterName: 'drill', peers: { a: '127.0.0.1:0' } });
    await source.registry.put('order', 'paid');
    await source.stop();
    await logs(/belongs to another cluster/);
    assert.ok(copy.status().backups?.otherCluster);
    await using next = service('drill', 'b');
    await next.start();
    assert.equal((await next.registry.get('order'))?.text(), 'paid');
  });

  test("[AUTO-24] one machine goes on from a replica's store only by a final backup", async (t) => {
    const { service, root, storage } = programs(t);
    const discover = `${await freeRange()}?expect=1`;
    const replica = service('former-replica', 'a', { discover, data: join(root, 'a') });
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

describe('what looks like an intended restore or move', { concurrency: true }, () => {
  test('[AUTO-27] a restore over a stopped service keeps its last backup', async (t) => {
    const { service, fixed, saved, storage, root, logs } = programs(t);
    const source = service('stopped', 'a');
    await source.start();
    const { name } = await until('a backup', async () => (await saved())[0]);
    await source.registry.put('order', 'paid');
    await source.stop();
    const store = new FileLogStore({ path: join(root, 'restored') });
    const peers = { a: '127.0.0.1:0' };
    await restoreBackup({ file: join(storage.address, name), store, id: 'a', peers });
    await fixed({ store, clusterName: 'stopped', peers });
    await logs(/replaces the one that has saved \S+-final.* kept as yielded-/);
    assert.equal(await yieldedOrder(t, storage), 'paid');
  });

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

  test('[AUTO-28] a start warns if a store with data makes it ignore `restore`', async (t) => {
    const { service, common, lines, root } = programs(t);
    const old = service('ignoring', 'a');
    await old.registry.put('order', 'paid');
    await old.stop();
    const warnings = () => lines.filter((line) => /is ignored, since \S+ has data/.test(line));
    const more = { backups: undefined, restore: common.backups };
    const restored = service('ignoring', 'b', more);
    await restored.start();
    assert.deepEqual(warnings(), []);
    const env = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: 'b', HOLDFAST_RESTORE: 'monday.hfb' };
    const program = COUNT.replace('shop', 'ignoring');
    const drill = await promisify(execFile)(process.execPath, ['-e', program], { cwd: root, env });
    assert.match(drill.stderr, /is ignored, since \S+ has data/);
    await restored.stop();
    await using restarted = service('ignoring', 'b', more);
    await restarted.start();
    assert.equal(warnings().length, 1);
  });
});
