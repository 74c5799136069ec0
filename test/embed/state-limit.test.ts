/** A state that reaches the memory of the smallest node. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import {
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  op,
  type HoldfastNode,
  type Registry,
  type WriteBatch,
} from '../../src/index.ts';
import { connect, statusOf } from '../../src/client/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

/** Commands are in the log for a while before they are applied. */
class SlowStore extends MemoryLogStore {
  override async write(batch: WriteBatch): Promise<void> {
    await sleep(20);
    await super.write(batch);
  }
}

const PATIENCE = { timeout: '30s' };
const SMALL_BYTES = 300_000;

/** Puts keys until one is rejected; returns their number and the error. */
async function fill(registry: Registry): Promise<{ count: number; rejection: HoldfastError }> {
  for (let count = 0; count < 5_000; count++) {
    try {
      await registry.put(`k/${count}`, 'x'.repeat(100), PATIENCE);
    } catch (error) {
      assert.ok(error instanceof HoldfastError);
      return { count, rejection: error };
    }
  }
  return assert.fail('the state has no limit');
}

test('[SRV-60] at the memory limit, writes are rejected until keys are deleted', async () => {
  const lines: string[] = [];
  // The node `c` has little memory for the state.
  await using cluster = await startCluster((id) => ({
    settings: { ...SETTINGS, maxStateBytes: id === 'c' ? SMALL_BYTES : 100 * SMALL_BYTES },
    log: (_level, line) => lines.push(`${id}: ${line}`),
  }));
  const { nodes, endpoints } = cluster;
  const [{ registry }] = nodes as [HoldfastNode];
  const session = await registry.openSession({ ttl: '60s' });
  const held = await registry.lock('held', PATIENCE);
  const { count, rejection } = await fill(registry);
  assert.ok(count > 200, `only ${count} keys`);
  assert.equal(rejection.code, 'state-full');
  assert.equal(rejection.outcome, 'not-applied');
  assert.match(rejection.message, /uses 0\.3 MiB of the 0\.3 MiB that c allows; delete keys/);
  for (const { status } of await statusOf({ endpoints })) {
    assert.equal(status?.state?.limitBytes, SMALL_BYTES);
    assert.ok(status.state.usedBytes > 0.8 * SMALL_BYTES);
  }
  await until('every node warns', () =>
    ['a', 'b', 'c'].every((id) => lines.some((line) => line.startsWith(`${id}: the state uses`))),
  );

  const more = Array.from({ length: 20 }, (_, i) => op.put(`more/${i}`, 'x'.repeat(100)));
  const transaction = registry.txn().then(...more);
  await assert.rejects(transaction.commit(PATIENCE), { code: 'state-full' });
  assert.notEqual(await registry.get('k/0', PATIENCE), undefined);
  await held.unlock(PATIENCE);
  await session.close();
  // A client that comes now needs a session of its own.
  await using client = await connect({ endpoints });
  for (let i = 0; i < count; i += 2) await client.registry.delete(`k/${i}`, PATIENCE);
  for (let tries = 0; ; tries++) {
    try {
      await registry.put('again', '1', PATIENCE);
      break;
    } catch (error) {
      assert.ok(error instanceof HoldfastError && error.code === 'state-full' && tries < 300);
      await sleep(100);
    }
  }
});

test('[SRV-60] writes that share a request leave no more behind than others', async () => {
  const [id, listen, store] = ['a', '127.0.0.1:0', new SlowStore()];
  const settings = { ...SETTINGS, maxStateBytes: 2_000_000 };
  await using node = await Holdfast.start({ id, listen, store, settings });
  await node.registry.put('first', '');
  const waves: Promise<readonly PromiseSettledResult<unknown>[]>[] = [];
  for (let wave = 0; wave < 6; wave++) {
    const keys = Array.from({ length: 1_200 }, (_, i) => `${wave}/${i}`);
    waves.push(Promise.allSettled(keys.map((key) => node.registry.put(key, '', PATIENCE))));
    await sleep(1);
  }
  const results = (await Promise.all(waves)).flat();
  assert.ok(results.some(({ status }) => status === 'rejected'));
  const { usedBytes, limitBytes } = node.status().state!;
  assert.ok(usedBytes <= limitBytes, `${usedBytes} bytes`);
});
