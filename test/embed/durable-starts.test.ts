/** How replicas and services begin: on which stores, with which settings, and at whose command. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { initReplicas } from '../../src/embed/backends/replica/init.ts';
import { withVariables } from './support/variables.ts';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { Service } from './support/replicas.ts';

const GAUGE = 'holdfast_replica_needs_operator';
const QUIET = { log: () => undefined, shutdown: false };
const root = mkdtempSync(join(tmpdir(), 'holdfast-'));
after(() => rmSync(root, { recursive: true }));

const advice = ({ log }: Service) => log.filter((line) => line.includes('this replica waits'));
const page = async (address: string, path: string) =>
  await (await fetch(`http://${address}/${path}`)).text();
const gaugeOf = (node: HoldfastNode) =>
  node.metrics().find(({ name }) => name === GAUGE)!.samples[0]!.value;

const isRejected = ({ registry }: HoldfastNode) =>
  assert.rejects(registry.put('early', '', { timeout: '1s' }), { outcome: 'not-applied' });

describe('a first deploy', { concurrency: true, timeout: 90_000 }, () => {
  test('[DURABLE-2] [DURABLE-6] replicas wait for `init`, which works once', async () => {
    const endpoints = await freeAddresses(3);
    const options = { discover: endpoints, clusterName: 'shop', http: true };
    await using service = new Service(options, { init: false });
    const starting = service.startMany(3, (i) => ({ listen: endpoints[i]! }));
    await until('the advice', () => advice(service).length === 3);
    const command = `\`holdfast init --discover ${endpoints.join()} --cluster shop\``;
    for (const text of [...advice(service), await page(endpoints[0]!, 'readyz')]) {
      assert.ok(text.includes(command), text);
    }
    assert.match(await page(endpoints[0]!, 'metrics'), RegExp(`^${GAUGE} 1`, 'm'));
    assert.equal(service.running.size, 0);

    const init = () => initReplicas({ endpoints, clusterName: 'shop' });
    const { clusterId } = await init();
    for (const node of await starting) {
      await node.registry.increment('count');
      assert.deepEqual([node.status().clusterId, gaugeOf(node)], [clusterId, 0]);
    }
    await assert.rejects(init(), {
      code: 'configuration-mismatch',
      message: /Nothing was changed/,
    });
    assert.equal(advice(service).filter((line) => line.includes(command)).length, 3);
  });

  test('[DURABLE-4] replicas start one at a time, and only three accept writes', async () => {
    await using service = new Service({ http: true });
    const first = await service.start();
    await isRejected(first);
    await isRejected(await service.start());
    await until('the alert', () => gaugeOf(first) === 1 && advice(service).length > 0);
    assert.match(advice(service)[0]!, /start more replicas, or give all of them HOLDFAST_VOTERS=1/);
    assert.match(await page(first.address, 'readyz'), /^ok\n.*HOLDFAST_VOTERS=1/);
    assert.deepEqual(first.status().membership!.voters, [first.id]);

    const writing = first.registry.put('late', '', { timeout: '30s' });
    await service.start();
    await writing;
    assert.equal(first.status().membership!.voters.length, 3);
    assert.equal(await first.registry.get('early'), undefined);
    await until('the end of the alert', () => gaugeOf(first) === 0);
  });
});

test("[DURABLE-1] a service's replica without a disk is rejected, with the remedy", async () => {
  await using node = Holdfast.service('diskless', { ...QUIET, discover: await freeAddresses(1) });
  const message = /a replica needs a disk: set HOLDFAST_DATA.*HOLDFAST_MAY_LOSE_DATA=true/;
  await assert.rejects(node.start(), { code: 'invalid-argument', message });
});

test('[DURABLE-5] tokens on one machine grow after the loss of the folder', async () => {
  const data = join(root, 'lost');
  let last = 1_000 * Date.now();
  for (const _ of [1, 2, 3]) {
    const node = Holdfast.service('forgetful', { ...QUIET, discover: 'local', data });
    assert.equal(await node.registry.increment('starts'), 1);
    const { token } = await node.registry.acquire('lock');
    await node.stop();
    rmSync(data, { recursive: true });
    assert.ok(token > last && Number.isSafeInteger(token), `${token} after ${last}`);
    last = token;
  }
});

const rejection = (name: string, command: string) => ({
  code: 'invalid-argument',
  message: RegExp(`${name} no longer exists: .*\`holdfast ${command}\`.*Remove it`),
});

test('[DURABLE-7] a removed option or variable is rejected, whatever its value', async () => {
  const removed = [
    ['create', 'HOLDFAST_CREATE', 'init'],
    ['ephemeral', 'HOLDFAST_EPHEMERAL', 'recover'],
    ['manualRecovery', 'HOLDFAST_MANUAL_RECOVERY', 'recover'],
  ] as const;
  const replica = { discover: await freeAddresses(1), store: new MemoryLogStore() };
  for (const [option, variable, command] of removed) {
    for (const value of [true, false]) {
      const [given, error] = [{ [option]: value }, rejection(option, command)];
      await assert.rejects(Holdfast.start({ ...replica, ...given }), error);
      assert.throws(() => Holdfast.check({ ...replica, ...given }), error);
      assert.throws(() => Holdfast.service('removed', given), error);
      assert.throws(
        () => withVariables({}, { HOLDFAST_DISCOVER: 'a:1', [variable]: `${value}` }),
        rejection(variable, command),
      );
    }
  }
  const expecting = Holdfast.start({ ...replica, discover: 'local:7521-7529?expect=3' });
  await assert.rejects(expecting, rejection('expect=', 'init'));
});
