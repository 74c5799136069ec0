/** Deploys of an edit without `version`, and their rollbacks, while commands arrive. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { handOverLateMs } from '../../src/base/index.ts';
import { connect, type HoldfastNode } from '../../src/index.ts';
import { formatMetrics } from '../../src/metrics/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { Cluster, edited, emitting, right, type Orders } from './support/orders.ts';
import { Service } from './support/replicas.ts';

const test = testInThirds();
const SLOW = { timeout: '30s' } as const;
const HAND_OVER_MS = 20_000;

const warnings = (log: readonly string[]): number =>
  log.filter((line) => /orders diverged from the leader/.test(line)).length;

const hasDiverged = (node: HoldfastNode) => /diverged/.test(node.status().machineFault ?? '');

/** Sends commands through the leader until the others have diverged again after a repair. */
async function diverge(leader: HoldfastNode, others: readonly HoldfastNode[]): Promise<number[]> {
  for (let inARow = 0; inARow < 5; await sleep(100)) {
    await leader.machine(right).propose(10, SLOW);
    inARow = others.every(hasDiverged) ? inARow + 1 : 0;
  }
  return leader.machine(right).query(undefined, SLOW);
}

describe('with fixed peers', { concurrency: 2 }, () => {
  for (const [ids, change] of [
    ['abc', edited],
    ['ab', emitting],
  ] as const) {
    test(`[SM-860] the last of ${ids} hands its state over, in a rollback too`, async () => {
      await using cluster = await new Cluster().begin(ids, () => right);
      for (const code of [change, right]) {
        const last = [...cluster.nodes.values()].find((one) => one.status().role === 'leader')!;
        const ofOthers = [...cluster.nodes.keys()].filter((id) => id !== last.id);
        for (const id of ofOthers) await cluster.restart(id, code);
        const others = ofOthers.map((id) => cluster.node(id));
        const prices = await diverge(last, others);
        const token = await last.registry.withLock('job', {}, async (lock) => lock.token);
        await last.transfer();
        const next = others.find((one) => one.status().role === 'leader')!;
        assert.deepEqual(await next.machine(right).query(), prices);
        assert.ok((await next.registry.withLock('job', {}, async (lock) => lock.token)) > token);
        await cluster.restart(last.id, code);
        await cluster.isHealthy(prices);
      }
    });
  }

  test('[SM-860] a leader that stops leaves a successor that serves the machine', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'a' ? right : edited));
    const prices = await diverge(cluster.node('a'), [cluster.node('b'), cluster.node('c')]);
    await cluster.node('a').stop();
    for (const id of 'bc') await cluster.repaired(id, prices);
  });

  test('[SM-852] frequent commands cost few snapshots', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'b' ? edited : right));
    await using client = await connect({ endpoints: [cluster.node('a').address] });
    // The pause is five election timeouts of a second.
    for (const end = Date.now() + 8000; Date.now() < end; await sleep(50)) {
      await client.machine(right).propose(10);
    }
    const saved = /holdfast_snapshots\w*_total (\d+)/.exec(
      formatMetrics(cluster.node('a').metrics()),
    );
    assert.ok(Number(saved![1]) >= 1 && Number(saved![1]) <= 2, saved![0]);
    assert.ok(warnings(cluster.log) <= 3);
  });
});

describe('with replicas', { concurrency: 3 }, () => {
  for (const [count, voters] of [
    [3, 3],
    [2, 1],
  ] as const) {
    test(`[SM-860] ${count} replicas with voters: ${voters} keep the machine`, async () => {
      await using service = new Service({ voters });
      const start = (orders: Orders) => service.start({ machines: { orders } });
      await Promise.all(Array.from({ length: count }, () => start(right)));
      for (const code of [emitting, right]) {
        // The leader goes last, when all others run the new code.
        const last = service.leader!;
        const fresh: HoldfastNode[] = [];
        for (const node of [...service.running].filter((one) => one !== last)) {
          fresh.push(await start(code));
          await service.stop([node]);
        }
        fresh.push(await start(code));
        const members = fresh.filter((node) => node.status().replica?.role !== 'spare');
        const prices = await diverge(last, members);
        await service.stop([last]);
        for (const node of fresh) {
          assert.deepEqual(await node.machine(right).query(undefined, SLOW), prices);
          await node.registry.put('key', 'value', SLOW);
        }
        await until('health', () => fresh.every((node) => !node.status().machineFault));
      }
    });
  }

  test('[SM-853] [SM-860] a ready spare takes a vote, although it diverges at once', async () => {
    await using service = new Service();
    const old = await service.startMany(3, () => ({ machines: { orders: right } }));
    const fresh = await service.startMany(3, () => ({ machines: { orders: edited } }));
    assert.ok(service.withRole('spare').some((node) => fresh.includes(node)));
    const orders = fresh[0]!.machine(right);
    const deployed = new AbortController();
    let acknowledged = 0;
    const traffic = (async () => {
      for (; !deployed.signal.aborted; await sleep(50)) {
        acknowledged += await orders.propose(10, SLOW).then(
          () => 1,
          () => 0,
        );
      }
    })();
    try {
      await until('a divergence', () => fresh.some(hasDiverged));
      const lateAt = Date.now() + handOverLateMs(HAND_OVER_MS);
      await Promise.all(old.map((node) => node.stop({ handOver: HAND_OVER_MS })));
      assert.ok(Date.now() < lateAt, 'the hand-over has waited in vain for a successor');
      await service.stop(old);
    } finally {
      deployed.abort();
      await traffic;
    }
    await until('three voters', () => service.withRole('voter').length === 3);
    await until('health', () => fresh.every((node) => !node.status().machineFault));
    const prices = await orders.query(undefined, SLOW);
    assert.ok(prices[0] === 11 && prices.length >= acknowledged, prices.join());
    for (const node of fresh) assert.deepEqual(await node.machine(right).query(), prices);
  });
});
