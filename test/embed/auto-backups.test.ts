import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DirectoryStorage } from '../../src/backups/index.ts';
import { connect, defineStateMachine, Holdfast, inspectBackup } from '../../src/index.ts';
import { freeRange } from '../support/ports.ts';
import { site, until } from './backup-site.ts';

describe('saving and restoring', { concurrency: 3 }, () => {
  test('[AUTO-1] changes are saved and thinned out, and an unchanged state is not', async (t) => {
    const { fixed, saved, storage } = site(t);
    const node = await fixed();
    const isSaved = async () => (await saved())[0]?.index === node.status().appliedIndex;
    for (let i = 0; i < 25; i++) {
      await node.registry.put(`key/${i}`, 'value');
      await until('the change is saved', isSaved);
    }
    const [newest, ...older] = await saved();
    assert.ok(older.length >= 9 && older.length < 22, `${older.length} older backups`);
    assert.equal((await inspectBackup(join(storage.address, newest!.name))).keys, 25);
    await sleep(1_200);
    assert.deepEqual((await saved())[0], newest);
  });

  test('[AUTO-2] [AUTO-3] a stop of all loses no write, no attempt and no lock', async (t) => {
    const { replica, logs } = site(t);
    const discover = await freeRange();
    const old = await Promise.all(
      [1, 2, 3].map(() => replica(discover, { voters: 3, handOver: '10m' })),
    );
    const client = await connect({ discover });
    t.after(() => client.close());
    const lock = await client.registry.acquire('held', { ttl: '10m', timeout: '30s' });
    const queue = old[0]!.jobs.queue('slow');
    await queue.add('job');
    await new Promise<void>((begun) => {
      const options = { drain: 100, attempts: 1 };
      queue.work((_, { signal }) => (begun(), sleep(600_000, 0, { signal })), options);
    });
    let acknowledged = await client.registry.increment('count', 1, { timeout: '30s' });
    const writing = (async () => {
      for (;;) acknowledged = await client.registry.increment('count', 1, { timeout: '3s' });
    })().catch(() => undefined);
    await Promise.all([...old.map((node) => node.stop()), writing]);

    const next = await replica(discover);
    await logs(/begins from the backup .* s old\. It is final: no write is lost/);
    assert.ok(Number((await next.registry.get('count'))?.text()) >= acknowledged);
    await assert.rejects(next.registry.acquire('held', { try: true }), { code: 'locked' });
    assert.ok((await next.registry.acquire('free', { try: true })).token > lock.token);
    const attempt = new Promise((ran) =>
      next.jobs.queue('slow').work((_, run) => ran(run.attempt)),
    );
    assert.equal(await attempt, 1);
    await until('the client follows', () => client.registry.get('count').catch(() => undefined));
  });
});

describe('owners and storages', { concurrency: 3 }, () => {
  test('[AUTO-4] green waits for blue, and a fixed node takes nothing over', async (t) => {
    const { replica, fixed, logs, saved, storage } = site(t);
    const blue = await replica(await freeRange());
    const green = replica(await freeRange());
    assert.equal(await Promise.race([green, logs(/not ready .* belongs to a cluster on/)]), true);
    await blue.registry.put('a', 'last');
    await blue.stop();
    assert.equal((await (await green).registry.get('a'))?.text(), 'last');
    await (await green).stop();

    const before = [await saved(), readdirSync(storage.address)];
    const other = await fixed();
    await logs(/belongs to another cluster/);
    assert.equal(await other.registry.get('a'), undefined);
    await fixed({ clusterName: 'staging' });
    await logs(/the backups of 'holdfast', and this is 'staging'/);
    assert.deepEqual([await saved(), readdirSync(storage.address)], before);
  });

  test('[AUTO-5] a missing, hanging or unconditional storage stops no node', async (t) => {
    const { fixed, replica, logs, root, storage, saved } = site(t);
    const missing = { backups: join(root, 'no', 'volume') };
    const careless = Object.assign(new DirectoryStorage(root), { create: async () => true });
    const write = storage.write.bind(storage);
    storage.write = (name, ...rest) =>
      name.endsWith('.gz') ? new Promise(() => undefined) : write(name, ...rest);
    for (const options of [missing, { backups: careless }, { backups: storage }]) {
      assert.equal(await (await fixed(options)).registry.increment('a'), 1);
    }
    await logs(/cannot use the backups in .*volume: ENOENT/);
    await logs(/has no conditional writes/);
    await logs(/cannot save a backup in .*: no response in/);
    Reflect.deleteProperty(storage, 'write');
    await until('it saves again', async () => (await saved()).length > 0);
    const waiting = replica(await freeRange(), missing);
    assert.equal(await Promise.race([waiting, logs(/must look for a backup/)]), true);
    await assert.rejects(fixed({ backups: 'gs://bucket' }), /backups must be a directory/);
  });

  test('[AUTO-6] a service on one machine moves to an empty directory, and back', async (t) => {
    const { common, root, logs } = site(t);
    for (const [i, directory] of ['one', 'one', 'two'].entries()) {
      const options = { ...common, discover: 'local', data: join(root, directory) };
      await using node = Holdfast.service('moving', options);
      await node.jobs.queue('mails').add(i);
      assert.equal((await node.jobs.list()).length, i + 1);
    }
    await logs(/It is final/);
    await using old = Holdfast.service('moving', {
      ...common,
      discover: 'local',
      data: join(root, 'one'),
    });
    assert.equal((await old.jobs.list()).length, 3);
    await logs(/is out of date.* The store is emptied/);
  });
});

describe('urgent changes', () => {
  test('[AUTO-14] a change of users is saved before the interval has passed', async (t) => {
    const { fixed, saved } = site(t);
    const node = await fixed({ backupInterval: '1h' });
    await until('the first backup', async () => (await saved()).length > 0);
    await node.registry.access.addUser('ann', { password: 'a' });
    await until('the next', async () => (await saved()).length > 1);
  });
});

describe('mishaps', { concurrency: 3 }, () => {
  test('[AUTO-9] a survivor saves what it has, when it stops without a leader', async (t) => {
    const { replica, saved, storage } = site(t);
    const discover = await freeRange();
    const options = { voters: 3, backupInterval: '1h' };
    const [last, ...others] = await Promise.all([1, 2, 3].map(() => replica(discover, options)));
    await until('three vote', () => last!.status().membership?.voters.length === 3);
    await until('a first backup', async () => (await saved()).length > 0);
    await last!.registry.put('late', '');
    const index = Math.max(...others.map((one) => one.status().commitIndex));
    await until('it is applied', () => last!.status().appliedIndex >= index);
    await Promise.all(others.map((one) => one.stop({ handOver: 0 })));
    await until('it has no leader', () => last!.status().leader === undefined);
    void last!.stop();
    const newest = async () => await inspectBackup(join(storage.address, (await saved())[0]!.name));
    await until('it is saved', async () => (await newest()).keys === 1);
  });

  test('[AUTO-9] a release with a new machine can be rolled back after a restore', async (t) => {
    const { replica } = site(t);
    const discover = await freeRange();
    const added = defineStateMachine({ name: 'added', state: () => ({}), apply: () => undefined });
    for (const [i, machines] of [{}, { added }, {}].entries()) {
      await using node = await replica(discover, { machines });
      assert.equal(await node.registry.increment('starts'), i + 1);
    }
  });

  test('[LEVEL-50] a new machine serves queries at once, and a command activates it', async (t) => {
    const { replica } = site(t);
    const discover = await freeRange();
    const added = defineStateMachine({
      name: 'added',
      state: () => ({ count: 0 }),
      apply: (state, by: number) => (state.count += by),
      query: (state, _request: null) => state.count,
    });
    const former = await replica(discover);
    await former.registry.put('a', '');
    await former.stop();
    const node = await replica(discover, { machines: { added } });
    const machine = node.machine(added);
    assert.equal(await machine.query(null), 0);
    assert.equal(node.status().machines![0]!.version, 0);
    await Promise.all([1, 2].map((by) => machine.propose(by)));
    assert.equal(await machine.query(null), 3);
  });

  test('[AUTO-5] a storage with slow writes gets backups, and a full one is thinned', async (t) => {
    const { fixed, saved, storage } = site(t);
    const write = storage.write.bind(storage);
    storage.write = async (name, chunks, signal) => {
      const { length } = await saved();
      if (name.endsWith('.gz') && length === 0) await sleep(3_500);
      if (length >= 13) throw new Error('no space');
      await write(name, chunks, signal);
    };
    const node = await fixed({ backups: storage });
    for (let i = 0; i < 16; i++) {
      await node.registry.increment('count');
      await until('a backup', async () => (await saved())[0]?.index === node.status().appliedIndex);
    }
  });
});

describe('faulty storages', () => {
  test('[AUTO-5] one that changes names or bytes is named at the start', async (t) => {
    const { fixed, root, logs } = site(t);
    const faults = { list: async () => [], read: () => new PassThrough().end('text') };
    for (const [method, fault] of Object.entries(faults)) {
      await fixed({ backups: Object.assign(new DirectoryStorage(root), { [method]: fault }) });
      await logs(new RegExp(`its .${method}. must`));
    }
  });

  test('[AUTO-5] a directory begins no call while one that has timed out hangs', async (t) => {
    const { root } = site(t);
    const [storage, late, input] = [
      new DirectoryStorage(root),
      new AbortController(),
      new PassThrough(),
    ];
    const writing = storage.write('a', input, late.signal).catch(() => undefined);
    await until('it has begun', () => input.listenerCount('readable') > 0);
    late.abort({ code: 'timeout' });
    await assert.rejects(storage.list(), /does not respond/);
    input.end();
    await writing;
    assert.deepEqual(await storage.list(), []);
  });
});
