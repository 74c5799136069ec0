/** `Holdfast.start`, a service and `holdfast serve` name a store alike, and open each other's. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { storeKindsIn } from '../../src/cli/store-choice.ts';
import { Holdfast, type StartOptions } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { runCli, startCli } from './run-cli.ts';

const log = (): void => undefined;

async function place(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-one-folder-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const [listen = ''] = await freeAddresses(1);
  const data = join(root, 'data');
  async function count(store?: StartOptions['store']): Promise<number> {
    const own = { id: 'local', clusterName: 'shop', listen, data, store, log };
    await using node = await Holdfast.start(own);
    return await node.registry.increment('starts');
  }
  return { data, listen, count };
}

test('[SWAP-20] all three entries open one folder, and a new name moves its data', async (t) => {
  const { data, listen, count } = await place(t);
  assert.equal(await count('sqlite'), 1);
  assert.deepEqual(storeKindsIn(data), ['sqlite']);
  {
    const options = { discover: 'local', listen, data, shutdown: false, log };
    await using service = Holdfast.service('shop', options);
    assert.equal(await service.registry.increment('starts'), 2);
  }
  const flags = ['--id', 'local', '--cluster', 'shop', '--listen', listen, '--data', data];
  const served = startCli(['serve', ...flags, '--store', 'level']);
  await served.printed(/ serves/);
  const { stdout } = await runCli(['get', 'starts', '--endpoints', listen]);
  served.kill('SIGTERM');
  await served.result;
  assert.equal(stdout, '2\n');
  assert.deepEqual(storeKindsIn(data), ['level']);
  assert.equal(await count(), 3);
  assert.equal(await count('file'), 4);
  assert.deepEqual(storeKindsIn(data), ['file']);
});

test('[SWAP-20] change-store and recover work on the folder of an embedded node', async (t) => {
  const { data, count } = await place(t);
  assert.equal(await count(), 1);
  assert.equal((await runCli(['change-store', '--data', data, '--to', 'sqlite'])).code, 0);
  assert.equal(await count(), 2);
  assert.deepEqual(storeKindsIn(data), ['sqlite']);
  const asked = await runCli(['recover', '--data', data]);
  const cluster = /--abandon (\S+)$/m.exec(asked.stdout)![1]!;
  assert.equal((await runCli(['recover', '--data', data, '--abandon', cluster])).code, 0);
  assert.equal(await count(), 3);
});

test('[SWAP-20] the name of a store needs `data`', async () => {
  const own = { id: 'a', listen: '127.0.0.1:0' };
  await assert.rejects(Holdfast.start({ ...own, store: 'sqlite' }), /a name .* needs `data`/);
  await assert.rejects(Holdfast.start(own), /a node needs `data`/);
  assert.throws(() => Holdfast.service('shop', { peers: {} } as never), /Holdfast\.start/);
});
