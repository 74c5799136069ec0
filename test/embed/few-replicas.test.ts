/** One and two replicas on one machine, and replicas that must not join. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { freeRange } from '../../jepsen-lite/real/process-cluster.ts';
import { FileLogStore, Holdfast, MemoryLogStore, type ReplicaOptions } from '../../src/index.ts';
import { until } from './support/cluster.ts';
import { Service } from './support/replicas.ts';

function start(discover: string, more: Partial<ReplicaOptions> = {}) {
  const store = new MemoryLogStore();
  return Holdfast.start({ discover, create: true, store, log: () => {}, ...more });
}

void describe('few replicas', { concurrency: true, timeout: 90_000 }, () => {
  void test('[REPLICA-76] a lone replica does not wait for a successor', async () => {
    const node = await start(await freeRange(), { handOver: '1h' });
    await node.registry.put('k', 'v');
    await node.stop();
  });

  void test('[REPLICA-76] a successor takes the data of a lone replica', async () => {
    const discover = await freeRange();
    const old = await start(discover);
    await old.registry.put('k', 'v');
    await using next = await start(discover);
    await old.stop();
    assert.equal((await next.registry.get('k'))?.text(), 'v');
  });

  void test('[REPLICA-76] services with different names share a range', async () => {
    const discover = await freeRange();
    await using shop = await start(discover, { clusterName: 'shop' });
    await using blog = await start(discover, { clusterName: 'blog' });
    await shop.registry.put('k', 'v');
    assert.equal(await blog.registry.get('k'), undefined);
  });

  void test('[REPLICA-76] local rejects a bad range, and a disk without a count', async () => {
    for (const discover of ['local:7529-7521', 'local:7521', 'local:7521-7522?expect=3']) {
      await assert.rejects(start(discover), {
        code: 'invalid-argument',
        message: /local:7521-7529/,
      });
    }
    const store = new FileLogStore({ path: 'never-opened' });
    await assert.rejects(start('local:7521-7529', { store }), /expect=1/);
  });

  void test('[REPLICA-77] the survivor of two keeps keys and locks', async () => {
    const discover = await freeRange();
    const lost = await start(discover);
    await using survivor = await start(discover);
    await until('two voters', () => survivor.status().membership?.voters.length === 2);
    const lock = await survivor.registry.acquire('job', { ttl: '1h' });
    await lost.registry.put('k', 'v');
    await lost.stop({ handOver: 0 });
    assert.equal((await survivor.registry.get('k', { timeout: '1m' }))?.text(), 'v');
    assert.deepEqual(survivor.status().membership?.voters, [survivor.id]);
    await lock.unlock();
    assert.ok((await survivor.registry.lock('job')).token > lock.token);
  });

  void test('[REPLICA-71] a stale record joins nothing, and raises no alarm', async () => {
    await using other = new Service();
    await using service = new Service();
    const foreign = await other.start();
    service.listed.add(foreign.address);
    const starting = service.start();
    starting.catch(() => {});
    const reason = /not ready.*its leader's discovery does not list/;
    await until('the reason', () => service.log.some((line) => reason.test(line)));
    const { replicas, otherCluster } = foreign.status().replica!;
    assert.deepEqual([replicas.length, otherCluster], [1, '']);
  });

  void test('[REPLICA-75] a replica with too little memory fails, and writes go on', async () => {
    const discover = await freeRange();
    await using node = await start(discover);
    for (let i = 0; i < 6; i++) await node.registry.put(`k${i}`, 'x'.repeat(500_000));
    const small = start(discover, { settings: { maxStateBytes: 2_000_000 } });
    await assert.rejects(small, { code: 'state-full' });
    await node.registry.put('after', 'v');
  });
});
