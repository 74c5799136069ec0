/** Warnings about a program's options. Each comes once, so these tests need their own process. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { runCli } from '../cli/run-cli.ts';

let node: HoldfastNode;
before(async () => {
  const peers = { a: '127.0.0.1:0' };
  node = await Holdfast.start({ id: 'a', peers, store: new MemoryLogStore() });
});
after(() => node.stop());

async function warningsOf(run: () => Promise<unknown>): Promise<readonly string[]> {
  const messages: string[] = [];
  const listener = ({ message }: Error): void => void messages.push(message);
  process.on('warning', listener);
  await run();
  await setImmediate();
  process.off('warning', listener);
  return messages;
}

test('[API-774] a TTL that was probably meant as seconds gives one warning', async () => {
  const { registry } = node;
  const clear = await warningsOf(async () => {
    for (const ttl of ['60ms', '60s', 1_500, 60_000, 3_600_000])
      await registry.put('k', '', { ttl });
    const { code } = await runCli(['put', 'k', '', '--ttl', '60ms', '--endpoints', node.address]);
    assert.equal(code, 0);
    await runCli(['lock', 'short', '--ttl', '900ms', '--endpoints', node.address]);
  });
  assert.deepEqual(clear, []);
  const odd = await warningsOf(async () => {
    await registry.withLock('n', { ttl: 3_600 }, () => Promise.resolve());
    await registry.put('k', '', { ttl: 60 });
  });
  const rule = 'ttl: 3600 means 3600 milliseconds, not seconds as in Redis or etcd';
  assert.deepEqual(odd, [`${rule}: write '3600s' or '3600ms'`]);
});

test('[API-771] a new password with untypable characters gives a warning', async () => {
  const [warning] = await warningsOf(() =>
    node.registry.access.addUser('a', { password: '\ufeffa' }),
  );
  assert.match(warning ?? '', /^a new password begins with a byte order mark/);
});
