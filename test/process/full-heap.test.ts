/** A member whose program takes most of its heap. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';

test('[SRV-920] a follower with a full heap stops growth, but no lock or delete', async (t) => {
  const [a, b] = await freeAddresses(2);
  const common = { peers: { a: a!, b: b! }, settings: { electionTimeoutMs: 3000 } };
  const options = JSON.stringify({ ...common, id: 'b', listen: b });
  const execArgv = ['--max-old-space-size=128', '--expose-gc'];
  const child = fork(new URL('heavy-service.js', import.meta.url), [options], { execArgv });
  t.after(() => child.kill('SIGKILL'));
  const started = once(child, 'message');
  const own = { store: new MemoryLogStore(), registry: { requestTimeout: 30_000 }, log() {} };
  await using node = await Holdfast.start({ ...common, ...own, id: 'a', listen: a! });
  const { registry } = node;
  await started;
  await registry.revision();
  if (node.status().role !== 'leader') await node.transfer('a');
  const { term } = node.status();
  const ask = async (wish: string): Promise<string> => {
    child.send(wish);
    return (await once(child, 'message'))[0];
  };
  let keys = 0;
  const put = () => registry.put(String(keys++).padStart(200, '0'), 'v'.repeat(200));
  const fill = async (width: number): Promise<void> => {
    for (;;) await Promise.all(Array.from({ length: width }, put));
  };

  await assert.rejects(fill(200), { code: 'state-full' });
  await assert.rejects(fill(1), { code: 'state-full', message: /that b allows/ });
  const report = await ask('report');
  assert.match(report, /the heap is nearly full: \d+ of 128 MiB .* state-full/);
  assert.match(report, /"value":1,"labels":{"limit":"heap"}/);
  for (let i = 0; i < 20; i++) await registry.lock(`lock${i}`);
  const leadership = await registry.election('first').campaign('a');
  await assert.rejects(leadership.proclaim('more'), { code: 'state-full' });
  await leadership.resign();
  await registry.delete('0'.repeat(200));

  await ask('free');
  const isCapped = () => node.status().state!.limitBytes < 50 * 2 ** 20;
  await until('the former limit', () => !isCapped());
  await until('that limit in the log', () => put().then(Boolean, () => false));
  assert.equal(node.status().term, term);

  await ask('load');
  await until('another cap', isCapped);
  child.kill('SIGKILL');
  await until('the cap has ended with its process', () => !isCapped());
});
