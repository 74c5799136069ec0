/** Follows the words of each message about a diverged machine, and ends with a healthy cluster. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { FileLogStore, type HoldfastNode } from '../../src/index.ts';
import { formatMetrics } from '../../src/metrics/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { Cluster, edited, ordersWith, random, right, type Orders } from './support/orders.ts';
import { Service } from './support/replicas.ts';

const test = testInThirds();
const REMEDY = /Give all nodes the same deterministic code .* give the change a `version`/;

const commandsOf = (node: HoldfastNode): number =>
  Number(
    /machine_commands_total\{machine="orders"\} (\d+)/.exec(formatMetrics(node.metrics()))![1],
  );

describe('with a leader that serves the machine', { concurrency: 2 }, () => {
  test('[SM-852] [SM-855] an edited follower warns, and fetches the state', async () => {
    await using cluster = await new Cluster().begin('abc', () => right);
    await cluster.order(10);
    await cluster.restart('b', edited);
    await until('b to be ready', () => cluster.node('b').status().ready === true);
    await cluster.order(20);
    await cluster.repaired('b', [11, 21]);
    assert.ok(cluster.log.some((line) => line.startsWith('b warn') && REMEDY.test(line)));
    await cluster.restart('b', right);
    await cluster.isHealthy([11, 21]);
  });

  test("[SM-852] [SM-855] after randomness, followers get the leader's state", async () => {
    await using cluster = await new Cluster().begin('abc', () => random);
    await cluster.order(10, 20, 30);
    const prices = await cluster.node('a').machine(right).query();
    for (const id of 'bc') await cluster.repaired(id, prices);
    for (const id of 'abc') await cluster.restart(id, right);
    await cluster.isHealthy(prices);
  });

  test('[SM-855] all nodes get the results of a leader with edited code', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'a' ? edited : right));
    await cluster.order(10);
    for (const id of 'bc') await cluster.repaired(id, [12]);
    for (const id of 'abc') await cluster.restart(id, right);
    await cluster.isHealthy([12]);
  });

  test('[SM-852] after crashes, both followers get the state while writes continue', async () => {
    await using cluster = await new Cluster().begin('abc', () => right, { stopTimeoutMs: 1 });
    await cluster.order(10, 20, 30);
    const done = new AbortController();
    const writing = (async () => {
      while (!done.signal.aborted) await cluster.node('a').registry.put('key', 'value');
    })();
    // Only the old commands have other results.
    const forgetful = ordersWith((amount) => (amount < 100 ? 0 : 1));
    for (const id of 'bc') await cluster.restart(id, forgetful);
    await cluster.isHealthy([11, 21, 31]).finally(() => done.abort());
    await writing;
    for (const id of 'bc') assert.ok(commandsOf(cluster.node(id)) > 1, 'it replayed its log');
  });

  test('[SM-852] an empty node applies no old command', async () => {
    await using cluster = await new Cluster().begin('abc', () => right);
    await cluster.order(10, 20);
    await cluster.restart('b', right, { isEmptied: true });
    await cluster.isHealthy([11, 21]);
    assert.equal(commandsOf(cluster.node('b')), 1);
  });

  test('[SM-855] an empty data directory helps, as the message of level 4 says', async () => {
    await using cluster = await new Cluster().beginStuck('abc', () => random);
    await cluster.order(10);
    const prices = await cluster.node('a').machine(right).query();
    for (const id of 'bc') await cluster.messageOf(id);
    await cluster.restart('a', right);
    for (const id of 'bc') {
      await until('a to lead', () => cluster.node('a').status().role === 'leader');
      await cluster.restart(id, right, { isEmptied: true });
      await until(`${id} to be ready`, () => cluster.node(id).status().ready === true);
    }
    await cluster.isHealthy(prices);
  });
});

describe('without one', { concurrency: 2 }, () => {
  for (const remedy of ['the earlier code', 'accept']) {
    test(`[SM-855] if no node serves the machine, ${remedy} helps`, async () => {
      await using cluster = await new Cluster().begin('abc', () => right, { stopTimeoutMs: 1 });
      await cluster.order(10);
      await sleep(500);
      await cluster.node('a').registry.put('key', 'value');
      await Promise.all([...cluster.nodes.values()].map((node) => node.stop()));
      await Promise.all(['a', 'b', 'c'].map((id) => cluster.start(id, edited)));
      for (const id of 'abc') {
        const words = /If none does, restart with the earlier code.* machine accept orders`/;
        assert.match(await cluster.messageOf(id), words);
      }
      if (remedy === 'accept') await cluster.node('b').machine(right).accept();
      else for (const id of 'abc') await cluster.restart(id, right);
      await cluster.isHealthy([remedy === 'accept' ? 12 : 11]);
    });
  }
});

describe('replicas', { concurrency: 2 }, () => {
  test('[SM-851] [SM-852] a new replica with edited code gets the state', async () => {
    await using service = new Service({ machines: { orders: right } });
    const old = await service.startMany(3);
    await old[0]!.machine(right).propose(10);
    for (const node of old) {
      await service.start({ machines: { orders: edited } });
      await service.stop([node]);
    }
    for (const node of service.running) assert.deepEqual(await node.machine(right).query(), [11]);
  });

  test('[SM-853] a new replica with other rules does not become ready', async () => {
    await using service = new Service({ machines: { orders: right } });
    const [first] = await service.startMany(3);
    let isStarted = false;
    void service.start({ machines: { orders: edited } }).then(
      () => (isStarted = true),
      () => undefined,
    );
    const hasDiverged = () => service.log.some((line) => /diverged from the leader/.test(line));
    for (; !hasDiverged(); await sleep(20)) await first!.machine(right).propose(10);
    // That is long enough for its repair.
    await sleep(4000);
    assert.equal(isStarted, false);
  });

  test('[SM-855] a sole replica that has diverged starts, so that it can accept', async (t) => {
    const path = mkdtempSync(join(tmpdir(), 'holdfast-healing-'));
    t.after(() => rmSync(path, { recursive: true, force: true }));
    const [listen] = await freeAddresses(1);
    await using service = new Service({
      voters: 1,
      settings: { stopTimeoutMs: 1 },
    });
    const start = (orders: Orders) =>
      service.start({ listen: listen!, machines: { orders }, store: new FileLogStore({ path }) });
    const first = await start(right);
    await first.machine(right).propose(10);
    await sleep(500);
    await service.stop([first], { handOver: 0 });
    const second = await start(edited);
    await assert.rejects(second.machine(right).query(), { code: 'wrong-version' });
    await second.machine(right).accept();
    assert.deepEqual(await second.machine(right).query(), [12]);
  });
});

const pretend = (value: string) => Object.defineProperty(process.versions, 'node', { value });

test('[SM-855] the message names another version of Node.js', async () => {
  await using cluster = await new Cluster().begin('abc', () => right);
  const { node: version } = process.versions;
  const own = Number.parseInt(version, 10);
  pretend('99.0.0');
  await cluster.restart('b', edited).finally(() => pretend(version));
  await cluster.order(10);
  const words = `the leader ran Node.js ${own} and this one runs Node.js 99`;
  await until('the message', () => cluster.log.some((line) => line.includes(words)));
  await cluster.restart('b', right);
  await cluster.isHealthy([11]);
});
