/** A final backup is trusted to have every write, so nothing may be written behind its back. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { isLookalike, type BackupStorage } from '../../src/backups/index.ts';
import { FileLogStore, Holdfast, type ServiceOptions } from '../../src/index.ts';
import { freeAddresses, freeRange } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { site, until } from './backup-site.ts';

const test = testInThirds();
const ENTRY = new URL('../../src/index.js', import.meta.url).href;
const away = (): never => {
  throw new Error('the storage is away');
};
const AWAY: BackupStorage = {
  address: 'away',
  list: away,
  read: away,
  write: away,
  create: away,
  delete: away,
};

function oneMachine(t: TestContext, name: string) {
  const own = site(t);
  const service = (more: ServiceOptions = {}) =>
    Holdfast.service(name, {
      ...own.common,
      discover: 'local',
      data: join(own.root, 'data'),
      ...more,
    });
  const count = async (more?: ServiceOptions) => {
    await using node = service(more);
    await node.start();
    return await node.registry.increment('count');
  };
  const loseDisk = () => rmSync(join(own.root, 'data'), { recursive: true });
  /** Runs a program that counts, and then runs `last`. */
  const programOf = (last: string) => {
    const options = {
      discover: 'local',
      data: join(own.root, 'data'),
      backups: own.common.backups,
    };
    return `const { Holdfast } = await import('${ENTRY}');
      const node = Holdfast.service('${name}', ${JSON.stringify(options)});
      await node.registry.increment('count', 1, { timeout: '60s' });
      ${last}`;
  };
  const argumentsOf = (last: string) => ['--input-type=module', '-e', programOf(last)];
  const inAnotherProcess = () =>
    promisify(execFile)(process.execPath, argumentsOf('process.exit()'));
  return { ...own, service, count, loseDisk, argumentsOf, inAnotherProcess };
}

describe('one machine', { concurrency: true }, () => {
  test('[DURABLE-8] after a final backup, it starts only with the storage', async (t) => {
    const { count, service, logs } = oneMachine(t, 'sealed');
    await count();
    await assert.rejects(count({ backups: undefined }), {
      code: 'configuration-mismatch',
      message: /has run with `backups`.*HOLDFAST_MAY_LOSE_DATA/,
    });
    const waiting = service({ backups: AWAY });
    const start = waiting.start().then(() => 'started', String);
    await logs(/the start waits: it must look for a backup in away first/);
    assert.equal(await Promise.race([start, sleep(1_500, 'waits')]), 'waits');
    await waiting.stop();
    assert.equal(await count({ backups: undefined, mayLoseData: true }), 2);
    assert.equal(await count({ backups: undefined }), 3);
  });

  test('[DURABLE-8] without a final backup, it restarts while the storage is away', async (t) => {
    const { count, service, logs, saved, loseDisk } = oneMachine(t, 'unsealed');
    await count();
    await count({ backups: undefined, mayLoseData: true });
    // The second start shows that a stop in the outage has not closed the seal.
    for (const expected of [3, 4]) {
      const node = service({ backups: AWAY });
      await node.start();
      assert.equal(await node.registry.increment('count'), expected);
      await logs(/the storage is away/);
      await node.stop().catch(() => undefined);
    }
    assert.equal(await count(), 5);
    assert.equal((await saved())[0]!.isFinal, true);
    loseDisk();
    assert.equal(await count(), 6);
  });

  test('[DURABLE-8] no write is acknowledged while its final backup is uploaded', async (t) => {
    const { count, storage, inAnotherProcess } = oneMachine(t, 'uploading');
    const events: string[] = [];
    const write = storage.write.bind(storage);
    let next: Promise<unknown> | undefined;
    storage.write = async (name, ...rest) => {
      if (!name.includes('final')) return await write(name, ...rest);
      next ??= inAnotherProcess().then(() => events.push('next'));
      await sleep(2_500);
      await write(name, ...rest);
      events.push('final');
    };
    await count({ backups: storage });
    await next;
    assert.deepEqual(events, ['final', 'next']);
  });
});

describe('one machine without its disk', { concurrency: true }, () => {
  test('[DURABLE-3] [DURABLE-6] it waits beside a service without a backup yet', async (t) => {
    const { count, logs, common, loseDisk } = oneMachine(t, 'unsaved');
    const remove = (pattern: RegExp) => {
      for (const name of readdirSync(common.backups))
        if (pattern.test(name)) rmSync(join(common.backups, name));
    };
    await count();
    remove(/\.gz$/);
    loseDisk();
    const [listen] = await freeAddresses(1);
    const counting = count({ http: { listen: listen! } });
    await logs(/the start waits: .* has saved no backup yet.*delete the files `owner-\*.json`/);
    const get = (path: string) =>
      until(path, () => fetch(`http://${listen}${path}`).catch(() => undefined));
    const [live, ready, metrics] = await Promise.all(['/livez', '/readyz', '/metrics'].map(get));
    assert.deepEqual([live!.status, ready!.status], [200, 503]);
    assert.match(await ready!.text(), /delete the files/);
    assert.match(await metrics!.text(), /^holdfast_replica_needs_operator 1$/m);
    remove(/^owner-/);
    assert.equal(await counting, 1);
  });

  test('[DURABLE-9] a mistyped address does not begin an empty store', async (t) => {
    const { count, root, loseDisk } = oneMachine(t, 'mistyped');
    await count();
    loseDisk();
    await assert.rejects(count({ backups: join(root, 'bakcups') }), {
      code: 'configuration-mismatch',
      message: /bakcups: it is unused, while \S+backups has the backups of this service/,
    });
    assert.equal(await count(), 2);
  });

  test('[DURABLE-9] a similar address of another service is no mistake', async (t) => {
    const { count, root, common } = oneMachine(t, 'first');
    await count();
    const options = { ...common, backups: join(root, 'backup'), data: join(root, 'other') };
    await using other = Holdfast.service('second', { ...options, discover: 'local' });
    await other.start();
    assert.equal(await other.registry.increment('count'), 1);
  });
});

async function replicas(t: TestContext) {
  const own = site(t);
  const discover = await freeRange();
  const start = (folder: string, more = {}) => {
    const store = new FileLogStore({ path: join(own.root, folder) });
    return own.replica(discover, { store, ...more });
  };
  return { ...own, start };
}

test('[DURABLE-8] a holder saves no final backup after an heir has come and crashed', async (t) => {
  const { service, saved, argumentsOf, root } = oneMachine(t, 'heir');
  const node = service();
  await node.start();
  await node.registry.increment('count');
  const stopping = node.stop();
  await until('the release', () => !existsSync(join(root, 'data', 'holdfast-holder', 'lock')));
  // This blocks the holder's process, as a busy one would be.
  const heir = spawnSync(process.execPath, argumentsOf("process.kill(process.pid, 'SIGKILL')"));
  assert.equal(heir.signal, 'SIGKILL', String(heir.stderr));
  await stopping;
  assert.ok((await saved()).every(({ isFinal }) => !isFinal));
});

describe('replicas', { concurrency: true }, () => {
  test('[DURABLE-8] after a crash, they serve while the storage is away', async (t) => {
    const { start, saved } = await replicas(t);
    const first = await start('a');
    await first.registry.increment('count');
    await until('a backup', async () => (await saved()).length > 0);
    await first.stop({ handOver: 0 });
    const second = await start('a', { backups: AWAY });
    assert.equal(await second.registry.increment('count'), 2);
  });

  test('[DURABLE-8] after a final backup, they do not start without backups', async (t) => {
    const { start, saved } = await replicas(t);
    const first = await start('a');
    await first.registry.increment('count');
    await first.stop();
    assert.equal((await saved())[0]!.isFinal, true);
    await assert.rejects(start('a', { backups: undefined }), /have a final backup/);
    const second = await start('a');
    assert.equal(await second.registry.increment('count'), 2);
    // A rolling deploy turns them off, and leaves no backup that looks complete.
    await until('its backup', async () => !(await saved())[0]!.isFinal);
    const third = await start('b', { backups: undefined });
    await second.stop();
    assert.equal(await third.registry.increment('count'), 3);
    await third.stop({ handOver: 0 });
    const fourth = await start('b', { backups: undefined });
    assert.equal(await fourth.registry.increment('count'), 4);
    assert.equal((await saved())[0]!.isFinal, false);
  });
});

describe('several replicas', { concurrency: true }, () => {
  test('[DURABLE-2] they begin one cluster, although each has its own folder', async (t) => {
    const { start, root } = await replicas(t);
    const nodes = await Promise.all(
      ['a', 'b'].map((id) => start(id, { backups: join(root, `of-${id}`) })),
    );
    assert.equal(nodes[0]!.status().clusterId, nodes[1]!.status().clusterId);
  });

  test('[AUTO-2] a stop of one after the other saves a final backup', async (t) => {
    const { replica, saved } = site(t);
    const discover = await freeRange();
    const startAll = () =>
      Promise.all([1, 2, 3].map(() => replica(discover, { voters: 3, handOver: '4s' })));
    const old = await startAll();
    await old[0]!.registry.increment('count');
    for (const node of old) {
      await node.stop();
      assert.equal(await node.stopped, undefined);
    }
    assert.equal((await saved())[0]!.isFinal, true);
    assert.equal(await (await startAll())[0]!.registry.increment('count'), 2);
  });

  test('[AUTO-2] the replica that stays serves again with a disk that returns', async (t) => {
    const { start, saved } = await replicas(t);
    const options = { voters: 3, handOver: '4s' };
    const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((id) => start(id, options)));
    await c!.registry.increment('count');
    for (const node of [a!, b!]) await node.stop();
    assert.equal((await saved())[0]!.isFinal, true);
    await start('b', options);
    assert.equal(await c!.registry.increment('count'), 2);
    await until('a later backup', async () => !(await saved())[0]!.isFinal);
  });

  test('[DURABLE-8] mayLoseData lets a service turn them off after a final backup', async (t) => {
    const { service } = oneMachine(t, 'replica');
    const discover = await freeRange();
    const count = async (more: ServiceOptions) => {
      await using node = service({ discover, voters: 1, handOver: '2s', ...more });
      await node.start();
      return await node.registry.increment('count');
    };
    await count({});
    assert.equal(await count({ backups: undefined, mayLoseData: true }), 2);
    assert.equal(await count({ backups: undefined }), 3);
  });
});

test('[DURABLE-9] names that count environments are no lookalikes', () => {
  for (const name of ['shpo-1', 'Shop-1', 'shop1', 'shoop-1', 'shop_1'])
    assert.ok(isLookalike(name, 'shop-1'), name);
  for (const name of ['shop-1', 'shop-2', 'shop-12', 'shop-b', 'shop-staging'])
    assert.ok(!isLookalike(name, 'shop-1'), name);
});
