/** Which store a process gets, for each form of `store` and each content of the directory. */
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LevelLogStore } from '../../adapters/level/index.ts';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { thisHost } from '../../src/embed/setup/host.ts';
import { resolveSetup } from '../../src/embed/setup/resolve.ts';
import { backendOf } from '../../src/embed/backends/backend-of.ts';
import { withVariables } from '../embed/support/variables.ts';
import type { LogStore, ServiceOptions } from '../../src/index.ts';
import { FileMedium } from '../../src/log-store/file/file-medium.ts';
import { whileOpen } from '../../src/log-store/fill/fill-store.ts';
import {
  BackedLogStore,
  BlockBackend,
  checkComplete,
  copyLogStore,
  FileLogStore,
} from '../../src/log-store/index.ts';
import { NodeLogger } from '../../src/node/index.ts';
import { Directory } from './stores/directory.ts';

const custom = (path: string) =>
  Object.assign(new BackedLogStore(new BlockBackend(new FileMedium({ path }))), { kind: 'mine' });

/** Opens a store as a node of any release does. */
const opens = (store: LogStore) =>
  whileOpen(store, { newStoreId: 'new' }, async (found) => checkComplete(found));

function inFolder<T>(folder: string, make: () => T): T {
  const before = process.cwd();
  mkdirSync(folder, { recursive: true });
  process.chdir(folder);
  try {
    return make();
  } finally {
    process.chdir(before);
  }
}

const another = (folder: string) => new SqliteLogStore({ path: join(folder, 'a.db') });
const relativeIn = (folder: string) => inFolder(folder, () => new LevelLogStore({ path: 'db' }));

test('[SWAP-1] [SWAP-2] the newer of two processes decides, and others follow', async (t) => {
  const shop = new Directory(t);
  await shop.write('level');
  assert.match(shop.log(), /^info: the level store ROOT.data.level begins empty.*an instance/);
  const [older, unnamed] = [shop.process('level'), shop.process()];
  await sleep(5);
  const newer = shop.process('sqlite');
  for (const one of [newer, older, unnamed, newer]) assert.equal(await shop.kindFor(one), 'sqlite');
  assert.match(shop.log(), /^info: moved the data from the level .*\nwarn: .*a newer process.*$/);
  assert.equal(await shop.kindFor(shop.process('level')), 'level');

  const fromTheFuture = JSON.stringify({ chosenAt: Date.now() + 1e9 });
  writeFileSync(join(shop.data, 'holdfast-store.json'), fromTheFuture);
  assert.equal(await shop.kindFor(shop.process('file')), 'file');
});

test('[SWAP-2] no empty store appears where the data have left, until they return', async (t) => {
  const shop = new Directory(t);
  await shop.write();
  const formers = [
    ['sqlite', () => new FileLogStore({ path: join(shop.data, 'holdfast-log') })],
    ['level', () => new SqliteLogStore({ path: join(shop.data, 'holdfast.db') })],
    ['file', () => new LevelLogStore({ path: join(shop.data, 'level') })],
  ] as const;
  for (const [to, former] of formers) {
    assert.equal(await shop.kindFor(shop.process(to)), to);
    await assert.rejects(opens(former()), { code: 'data-directory' });
    assert.equal(await shop.kindFor(shop.process(former())), to);
  }
  rmSync(join(shop.data, 'holdfast-log'), { recursive: true });
  await shop.write('level');
});

test('[SWAP-2] a store that 0.6.0 creates after a move is set aside', async (t) => {
  const shop = new Directory(t);
  await shop.write();
  await shop.kindFor(shop.process('sqlite'));
  const stray = new FileLogStore({ path: join(shop.data, 'holdfast-log') });
  // The file system may have no links.
  unlinkSync(join(shop.data, 'holdfast-log'));
  await opens(stray);
  assert.equal(await shop.kindFor(shop.process('file')), 'file');
  assert.match(shop.log(), /warn: the file store .* is now in ROOT.data.unused-store-/);
});

test('[SWAP-1] a function needs a copy of existing data, and then excludes others', async (t) => {
  const shop = new Directory(t);
  await shop.write();
  await assert.rejects(shop.process(custom).check(), /in the file store .* copy them/);
  const from = new FileLogStore({ path: shop.data });
  await copyLogStore(from, custom(join(shop.data, 'custom-store')));
  await from.destroy();
  await assert.rejects(shop.process().prepare(true), /give it the same option `store`/);
  assert.equal(await shop.kindFor(shop.process(custom)), 'mine');
  for (const name of ['file', undefined] as const)
    await assert.rejects(shop.process(name).check(), /a mine store/);
  await assert.rejects(shop.process(another).prepare(true), /copy them/);
  await assert.rejects(shop.process(() => assert.fail('oops')).prepare(true), /threw: oops/);

  await assert.rejects(opens(new FileLogStore({ path: join(shop.data, 'holdfast-log') })));
  rmSync(join(shop.data, 'holdfast-log'));
  const back = new FileLogStore({ path: join(shop.data, 'holdfast-log') });
  await copyLogStore(custom(join(shop.data, 'custom-store')), back);
  rmSync(join(shop.data, 'holdfast-store.json'));
  assert.equal(await shop.kindFor(shop.process()), 'file');
  assert.equal(shop.log(), '');
});

test('[SWAP-1] a function takes over from a custom instance after a copy', async (t) => {
  const shop = new Directory(t);
  const instance = custom(join(shop.root, 'own'));
  await shop.write(instance);
  await assert.rejects(shop.process(custom).check(), /copy them/);
  await copyLogStore(instance, custom(join(shop.data, 'custom-store')));
  await shop.kindFor(shop.process(custom));
});

test('[SWAP-4] a relative path that leads elsewhere fails, and its remedy works', async (t) => {
  const shop = new Directory(t);
  const [first, second] = ['one', 'two'].map((name) => relativeIn(join(shop.root, name)));
  await shop.write(first);
  const { store } = JSON.parse(readFileSync(join(shop.data, 'holdfast-store.json'), 'utf8'));
  assert.deepEqual(store, { kind: 'level', path: '../one/db', relativePath: 'db' });
  const error = /leads to .*two.db, which is empty, .* were in .*one.db. Write `store: 'level'`/;
  await assert.rejects(shop.process(second).check(), error);
  await assert.rejects(shop.process(second).prepare(true), error);
  assert.equal(await shop.kindFor(shop.process()), 'level');
  assert.equal(shop.log(), '');

  await shop.kindFor(shop.process('level'));
  await assert.rejects(opens(first!), { code: 'corrupt-data' }, 'no node starts on the old store');
  for (const rolledBack of [first, second]) await shop.kindFor(shop.process(rolledBack));
  assert.match(shop.log(), /warn: the data have moved from ROOT.one.db to .* ROOT.data.level/);
});

test('[SWAP-4] a linked store is the same, and a copied project has its own', async (t) => {
  const [shop, copy] = [new Directory(t), new Directory(t)];
  await shop.write(relativeIn(shop.root));
  cpSync(shop.root, copy.root, { recursive: true });
  const linked = relativeIn(join(shop.root, 'release'));
  symlinkSync('../db', join(shop.root, 'release/db'));
  await shop.kindFor(shop.process(linked));
  rmSync(shop.root, { recursive: true });
  await shop.kindFor(shop.process(undefined, copy.data));
  assert.equal(shop.log(), '');
});

for (const make of [custom, (path: string) => new LevelLogStore({ path })]) {
  test(`[SWAP-4] an empty or deleted ${make('a').kind} store is rejected`, async (t) => {
    const shop = new Directory(t);
    const path = join(shop.root, 'own');
    await shop.write();
    await assert.rejects(shop.process(make(path)).prepare(true), /empty, .* in the file store/);
    assert.equal(await shop.kindFor(shop.process()), 'file');

    await copyLogStore(new FileLogStore({ path: shop.data }), make(path));
    await shop.kindFor(shop.process(make(path)));
    assert.match(shop.log(), /^warn: .*Other data remain in the file store/);
    await shop.kindFor(shop.process(make(path)));
    assert.equal(shop.log(), '');
    rmSync(path, { recursive: true });
    await assert.rejects(shop.process(make(path)).prepare(true), / is missing or empty/);
  });
}

test("[SWAP-4] a name takes an instance's data, and not those from before it", async (t) => {
  const shop = new Directory(t);
  await shop.write();
  await opens(another(shop.root));
  await shop.write(another(shop.root), 'newer data');
  await assert.rejects(shop.process('file').check(), /last used the sqlite .* has earlier data/);
  assert.equal(await shop.kindFor(shop.process('level')), 'level');
  assert.match(shop.log(), /was not in use, and is now in/);
});

test('[SWAP-4] a process without the instance fails while its store is missing', async (t) => {
  const shop = new Directory(t);
  const volume = join(shop.root, 'volume');
  await shop.write(new FileLogStore({ path: volume }));
  renameSync(volume, `${volume}-away`);
  for (const name of ['sqlite', undefined] as const)
    await assert.rejects(shop.process(name).prepare(), /volume, which is missing/);
  renameSync(`${volume}-away`, volume);
  await shop.kindFor(shop.process());
});

test('[SWAP-4] a name fails if a node has run on a store that is not recorded', async (t) => {
  const shop = new Directory(t);
  const remedy = /once with its former instance/;
  await assert.rejects(shop.process('level').check(true), remedy);
  await new Directory(t).write(another(shop.data));
  await assert.rejects(shop.process('level').prepare(), remedy, 'as a replica');
  await opens(new FileLogStore({ path: join(shop.data, 'holdfast-log') }));
  await assert.rejects(shop.process('level').prepare(true), remedy);
  await shop.process().prepare(true);
  await assert.rejects(shop.process('level').prepare(true), /: holdfast-store.json, a.db\*$/);
  for (const name of readdirSync(shop.data).filter((one) => one !== 'holdfast-log'))
    renameSync(join(shop.data, name), join(shop.root, name));
  assert.equal((await shop.process('level').prepare()).kind, 'level');
  assert.match(shop.log(), /^info: .* begins with only the data in the file store ROOT.data/);
});

test('[SWAP-4] a folder without a record opens its store', async (t) => {
  const shop = new Directory(t);
  await shop.write();
  rmSync(join(shop.data, 'holdfast-store.json'));
  await shop.process('level').check(true);
  await shop.process('level').prepare(true);
  assert.equal(await shop.kindFor(shop.process()), 'level');
});

test('[SWAP-4] neither a script nor a name hides an instance that is not recorded', async (t) => {
  const shop = new Directory(t);
  const instance = another(shop.root);
  await shop.write(instance);
  rmSync(join(shop.data, 'holdfast-store.json'));
  for (const name of [undefined, 'level'] as const)
    await assert.rejects(shop.process(name).prepare(true), /once with its former instance/);
  await shop.kindFor(shop.process(instance));
  for (const name of ['level', 'file'] as const)
    assert.equal(await shop.kindFor(shop.process(name)), name);
});

test('[SWAP-4] a deleted store is rejected, unless backups or replicas fill it', async (t) => {
  const shop = new Directory(t);
  await shop.write('level');
  shop.log();
  rmSync(join(shop.data, 'level'), { recursive: true });
  await assert.rejects(shop.process('level').prepare(true), /its store is missing or empty/);
  for (const start of [{ hasBackups: true }, { isReplica: true }])
    assert.equal((await shop.process('level', shop.data, start).prepare(true)).kind, 'level');
});

test("[SWAP-4] an instance at a name's own path follows its data", async (t) => {
  const shop = new Directory(t);
  const instance = new LevelLogStore({ path: join(shop.data, 'level') });
  await shop.write(instance);
  for (const option of ['file', instance] as const)
    assert.equal(await shop.kindFor(shop.process(option)), 'file');
});

test('[SWAP-4] the data directory may be the path of an instance', async (t) => {
  const shop = new Directory(t);
  mkdirSync(join(shop.data, 'holdfast-holder'), { recursive: true });
  await shop.write(new LevelLogStore({ path: shop.data }));
  assert.equal(await shop.kindFor(shop.process()), 'level');
  assert.equal(await shop.kindFor(shop.process('file')), 'file');
  assert.deepEqual(readdirSync(shop.data), [
    'holdfast-holder',
    'holdfast-log',
    'holdfast-store.json',
  ]);
});

test('[SWAP-1] a test gets a temporary folder', () => {
  for (const store of ['sqlite', custom] as const)
    assert.match(withVariables({ store }, { NODE_ENV: 'test' }).data!, /holdfast-test-/);
});

function lineOf(options: ServiceOptions): string {
  const context = { service: 'shop', host: thisHost(), log: new NodeLogger() };
  const setup = resolveSetup({ discover: ['a:1'], data: 'shop', ...options }, context);
  return backendOf(setup, context.log).description;
}

test('[DURABLE-1] a replica says where its data are, and needs a disk', () => {
  assert.match(lineOf({ store: 'level' }), /with its data in .*shop \(level\)$/);
  assert.match(lineOf({ mayLoseData: true }), /with its data in .*shop/);
  assert.match(lineOf({ data: undefined, mayLoseData: true }), /with its data in memory$/);
  assert.throws(() => lineOf({ data: undefined }), /set HOLDFAST_DATA.*HOLDFAST_MAY_LOSE_DATA/);
  assert.throws(() => lineOf({ data: undefined, store: 'level' }), /set HOLDFAST_DATA/);
  assert.throws(() => lineOf({ store: 'leveldb' as never }), /did you mean 'level'/);
});

test("[SWAP-6] SQLite follows a link, and opens ':memory:' only as './:memory:'", async (t) => {
  const shop = new Directory(t);
  symlinkSync('volume/shop.db', join(shop.root, 'link.db'));
  await shop.write(new SqliteLogStore({ path: join(shop.root, 'link.db') }));
  for (const name of ['link.db', 'volume/shop.db']) {
    await shop.kindFor(shop.process(new SqliteLogStore({ path: join(shop.root, name) })));
  }
  const storeAt = (path: string) => inFolder(shop.root, () => new SqliteLogStore({ path }));
  const rejection = { code: 'invalid-argument', message: /use MemoryLogStore.*'\.\/:memory:'/ };
  assert.throws(() => storeAt(':memory:'), rejection);
  assert.equal(existsSync(join(shop.root, ':memory:')), false);
  rmSync(shop.data, { recursive: true });
  await shop.write(new SqliteLogStore({ path: join(shop.root, ':memory:') }));
  assert.throws(() => storeAt(':memory:'), rejection);
  await shop.kindFor(shop.process(storeAt('./:memory:')));
});
