/** What a node serves after a machine has diverged on it. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { connect, inspectBackup, type HoldfastError, type Registry } from '../../src/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { Cluster, edited, emitting, right } from './support/orders.ts';
import { Service } from './support/replicas.ts';

const test = testInThirds();
const SOON = { timeout: '1500ms' } as const;

const tokenFrom = (registry: Registry): Promise<number> =>
  registry.withLock('job', { wait: '30s' }, ({ token }) => Promise.resolve(token));

describe('a diverged node', { concurrency: 2 }, () => {
  test('[SM-856] serves no keys if its revisions differ, until it has the state', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'b' ? emitting : right,
    );
    const { registry } = cluster.node('b');
    await cluster.order(10);
    assert.match(await cluster.messageOf('b'), /machine orders diverged from the leader/);
    await cluster.node('a').registry.put('key', 'value');
    await assert.rejects(registry.get('key', { timeout: '30s' }), {
      code: 'wrong-version',
      message: /revisions and fencing tokens may differ/,
    });
    // On a slow machine the deadline may pass before the write is rejected.
    let code = 'timeout';
    while (code === 'timeout') {
      code = await registry
        .put('key', 'other', SOON)
        .then(String, (error: HoldfastError) => error.code);
    }
    assert.equal(code, 'quarantined');
    const url = `http://${cluster.node('b').address}/v3/maintenance/status`;
    assert.match(await (await fetch(url, { method: 'POST', body: '{}' })).text(), /quarantine/);
    await cluster.node('a').saveSnapshot();
    await cluster.restart('b', right);
    await cluster.isHealthy([11]);
    assert.equal((await cluster.node('b').registry.get('key'))?.text(), 'value');
  });

  test('[SM-856] serves keys if only the state of the machine differs', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'b' ? edited : right,
    );
    await cluster.order(10);
    await cluster.messageOf('b');
    await cluster.node('b').registry.put('key', 'value');
    assert.equal((await cluster.node('b').registry.get('key'))?.text(), 'value');
  });

  test('[SM-856] lets its program release a lock and finish a job, but claim none', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'b' ? emitting : right,
    );
    const { registry, jobs } = cluster.node('b');
    const session = await registry.openSession({ ttl: '1m' });
    const lock = await registry.lock('job', { session });
    const job = { runs: 0, mayEnd: false };
    const send = async (): Promise<void> => {
      job.runs += 1;
      await until('the end of the job', () => job.mayEnd);
    };
    jobs.queue('mails').work(send, { concurrency: 1 });
    await cluster.node('a').jobs.queue('mails').add(1);
    await until('the job', () => job.runs > 0);
    await cluster.order(10);
    await cluster.messageOf('b');
    await cluster.node('a').jobs.queue('mails').add(2);
    job.mayEnd = true;
    await lock.unlock();
    await tokenFrom(cluster.node('a').registry);
    await until('its result', async () => (await cluster.node('a').jobs.list()).length < 2);
    const [left] = await cluster.node('a').jobs.list();
    assert.deepEqual([left?.state, job.runs], ['waiting', 1]);
  });
});

describe('a diverged node, after an operator has acted', { concurrency: 2 }, () => {
  test('[SM-852] gets the state although the machine was dropped', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'b' ? emitting : right,
    );
    await cluster.order(10);
    await cluster.messageOf('b');
    await cluster.node('a').registry.dropMachine('orders');
    await cluster.node('a').saveSnapshot();
    await until('b to be ready', () => cluster.node('b').status().ready === true);
    await cluster.node('b').registry.put('key', 'value');
  });

  test('[SM-858] diverges again after accept if its revision differs', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'b' ? emitting : right,
    );
    await cluster.order(10);
    const first = await cluster.messageOf('b');
    await cluster.node('a').machine(right).accept();
    await until('a later entry', () => {
      const [index] = /index \d+/.exec(cluster.node('b').status().machineFault ?? '') ?? [];
      return index !== undefined && !first.includes(`${index} `);
    });
  });

  test('[SM-857] gives a backup only if asked for exactly that', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'b' ? edited : right,
    );
    await cluster.order(10);
    await cluster.messageOf('b');
    const node = cluster.node('b');
    for (const consistency of ['linearizable', 'local'] as const) {
      await assert.rejects(inspectBackup(node.backup({ consistency })), /machine has diverged/);
    }
    await inspectBackup(node.backup({ allowDiverged: true }));
    await using client = await connect({ endpoints: [node.address, cluster.node('a').address] });
    assert.notEqual((await inspectBackup(client.backup())).node, 'b');
    assert.equal((await inspectBackup(client.backup({ allowDiverged: true }))).node, 'b');
  });
});

describe('a diverged leader', { concurrency: 2 }, () => {
  test('[SM-856] issues no earlier fencing token', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'a' ? emitting : right,
    );
    await using client = await connect({ endpoints: cluster.endpoints });
    await cluster.order(10, 10, 10, 10, 10);
    for (const id of 'bc') await cluster.messageOf(id);
    const before = await tokenFrom(client.registry);
    await cluster.node('a').stop();
    await until('a leader', () =>
      ['b', 'c'].some((id) => cluster.node(id).status().role === 'leader'),
    );
    await assert.rejects(client.registry.put('key', 'value', SOON));
    await cluster.start('a', right);
    await client.registry.put('key', 'value', { timeout: '20s' });
    assert.ok((await tokenFrom(client.registry)) > before);
    for (const id of 'bc') await cluster.restart(id, right);
    await cluster.isHealthy([11, 11, 11, 11, 11]);
  });

  test('[SM-856] [SM-855] accepts a state although no node serves keys', async () => {
    await using cluster = await new Cluster().beginStuck('abc', (id) =>
      id === 'a' ? emitting : right,
    );
    await cluster.order(10);
    for (const id of 'bc') await cluster.messageOf(id);
    await cluster.node('a').stop();
    await cluster.node('b').machine(right).accept({ timeout: '30s' });
    await cluster.node('c').registry.put('key', 'value');
  });

  for (const revision of [undefined, 5]) {
    test(`[SM-859] tokens rise after an accept with the revision ${revision}`, async () => {
      await using cluster = await new Cluster().beginStuck('abc', (id) =>
        id === 'a' ? emitting : right,
      );
      await cluster.order(...Array.from({ length: 30 }, () => 10));
      const before = await tokenFrom(cluster.node('a').registry);
      for (const id of 'bc') await cluster.messageOf(id);
      await cluster.node('a').stop();
      const { registry } = cluster.node('b');
      await cluster.node('b').machine(right).accept({ timeout: '30s' }, revision);
      assert.ok((await tokenFrom(registry)) > before);
      await assert.rejects(registry.get('unsaved', { revision: before }), { code: 'compacted' });
      await cluster.start('a', right);
      await until('a to diverge', () => cluster.log.some((line) => /^a .* diverged/.test(line)));
      await cluster.restart('c', right);
      await cluster.isHealthy(Array.from({ length: 30 }, () => 11));
      assert.ok((await tokenFrom(cluster.node('a').registry)) > before);
    });
  }

  test('[SM-859] accept keeps the history of a leader that serves keys', async () => {
    await using cluster = await new Cluster().begin('a', () => right);
    const { registry } = cluster.node('a');
    await registry.put('key', 'old');
    const revision = await registry.revision();
    await registry.put('key', 'new');
    await cluster.node('a').machine(right).accept();
    assert.equal((await registry.get('key', { revision }))?.text(), 'old');
  });

  test('[SM-859] accept raises the revision by more than one command does', async () => {
    await using cluster = await new Cluster().begin('ab', () => right);
    await cluster.node('b').machine(right).accept({ timeout: '30s' }, 12_000);
    assert.ok((await tokenFrom(cluster.node('a').registry)) > 12_000);
    await cluster.isHealthy([]);
  });
});

test('[SM-855] replicas whose revisions differ are deployed and rolled back', async () => {
  await using service = new Service();
  const start = (orders: typeof right) => service.start({ machines: { orders } });
  const old = [await start(right), await start(right)];
  const wrong = [await start(emitting), await start(emitting)];
  await old[0]!.machine(right).propose(10);
  await until('the divergence', () => service.log.some((line) => /diverged from/.test(line)));
  for (const node of old) await service.stop([node]);
  for (const node of wrong) {
    await start(right);
    await service.stop([node]);
  }
  for (const node of service.running) {
    assert.deepEqual(await node.machine(right).query(undefined, { timeout: '30s' }), [11]);
    await node.registry.put('key', 'value', { timeout: '30s' });
  }
});
