/** Empty disks beside backups that may lack acknowledged writes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { Holdfast } from '../../src/index.ts';
import { freeRange } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { site, until } from './backup-site.ts';
import { Program } from './support/signalled-program.ts';

const test = testInThirds();
const STORAGE = new URL('../../src/backups/index.js', import.meta.url).href;
const ADVICE = /waits: .*`holdfast (snapshot revert \S+)`/;

/** Runs the command that a message advises. */
function follow(message: string, advice: RegExp): Promise<unknown> {
  return promisify(execFile)(process.execPath, [CLI, ...advice.exec(message)![1]!.split(' ')]);
}

async function isKilledBetweenClaims(t: TestContext): Promise<void> {
  const { replica, common, lines } = site(t);
  const discover = await freeRange();
  const old = await replica(discover);
  await old.registry.put('a', '1');
  await old.stop();
  await using killed = new Program(`
      const { DirectoryStorage } = await import('${STORAGE}');
      const backups = new DirectoryStorage(${JSON.stringify(common.backups)});
      const create = backups.create.bind(backups);
      let claims = 0;
      backups.create = (name, ...rest) => {
        if (name.startsWith('owner-') && ++claims === 2) process.kill(process.pid, 'SIGKILL');
        return create(name, ...rest);
      };
      const store = new MemoryLogStore();
      await Holdfast.start({ discover: '${discover}', voters: 1, store, backups });
      say('ready');
      process.exit();`);
  await killed.ended;
  assert.deepEqual(killed.lines, []);
  assert.match(killed.errors, /begins from the backup/);
  assert.equal((await (await replica(discover)).registry.get('a'))?.text(), '1');
  assert.doesNotMatch(lines.join('\n'), ADVICE);
}

describe('after the loss of all disks', { concurrency: true, timeout: 150_000 }, () => {
  test('[DURABLE-3] [DURABLE-6] a replica waits for `revert` after a crash', async (t) => {
    const { replica, saved, lines, logs } = site(t);
    const discover = await freeRange();
    const old = await replica(discover, { backupInterval: 20 });
    const { modRevision } = await old.registry.put('a', '1');
    await until(
      'a backup',
      async () => ((await saved())[0]?.index ?? 0) >= old.status().appliedIndex,
    );
    await old.stop({ handOver: 0 });
    const starting = replica(discover);
    assert.equal(await Promise.race([starting, logs(ADVICE)]), true);
    await follow(lines.join('\n'), ADVICE);
    const { registry } = await starting;
    assert.equal((await registry.get('a'))?.text(), '1');
    assert.ok((await registry.put('b', '')).modRevision > modRevision);
    assert.equal(lines.filter((line) => ADVICE.test(line)).length, 1);
  });

  test('[DURABLE-3] one machine waits too, and goes on when its folder is back', async (t) => {
    const { common, root, saved, logs } = site(t);
    const service = (folder: string, more = {}) =>
      Holdfast.service('crashed', {
        ...common,
        discover: 'local',
        data: join(root, folder),
        ...more,
      });
    const options = { backups: common.backups, discover: 'local', data: join(root, 'a') };
    await using program = new Program(`
      const node = Holdfast.service('crashed', ${JSON.stringify(options)});
      await node.start();
      await allowed();
      await node.registry.put('last', 'kept');
      process.kill(process.pid, 'SIGKILL');`);
    await until('a backup', async () => (await saved()).length > 0);
    program.proceed();
    await program.ended;
    const empty = service('b');
    assert.equal(await Promise.race([empty.start(), logs(ADVICE)]), true);
    const env = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: join(root, 'b') };
    const status = promisify(execFile)(process.execPath, [CLI, 'status'], { env });
    await assert.rejects(status, /the start of the service waits: .*snapshot revert/);
    await empty.stop();
    await using back = service('a');
    assert.equal((await back.registry.get('last'))?.text(), 'kept');
  });

  test('[AUTO-3] a damaged final backup fails the start, until a good copy is there', async (t) => {
    const { replica, saved, storage } = site(t);
    const discover = await freeRange();
    const old = await replica(discover, { backupInterval: '1h' });
    await until('a backup', async () => (await saved()).length > 0);
    await old.registry.put('a', '1');
    await old.stop();
    const [final, older] = (await saved()).map(({ name }) => join(storage.address, name));
    const bytes = readFileSync(final!);
    truncateSync(final!, 100);
    const message = RegExp(`-final.hfb.gz .* is damaged.*holdfast snapshot revert ${older}`);
    await assert.rejects(replica(discover), { code: 'corrupt-data', message });
    writeFileSync(final!, bytes);
    assert.equal((await (await replica(discover)).registry.get('a'))?.text(), '1');
  });

  test(
    '[AUTO-4] [DURABLE-3] a start that is killed between its claims needs nobody',
    isKilledBetweenClaims,
  );
});
