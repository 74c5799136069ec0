/** Many clients that overload one leader together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Flood } from '../../jepsen-lite/simulation/flood.ts';

const COMMAND_MS = 2;
const CAPACITY = 1_000 / COMMAND_MS;
const FLOOD_MS = 8_000;

for (const [nodes, clients, times] of [
  [1, 8, 10],
  [1, 32, 2],
  [3, 32, 5],
] as const) {
  test(`[LOAD-11] ${nodes} nodes keep their rate at ${times} times from ${clients}`, async () => {
    const flood = new Flood(1, nodes, COMMAND_MS);
    await flood.start(clients);
    const { registry } = flood.network.addBeside('holder', ['n1']);
    const locking = registry.acquire('held');
    await flood.run(0, 1_000);
    const lock = await locking;
    const rate = await flood.run(times * CAPACITY, FLOOD_MS);
    assert.equal(lock.signal.aborted, false);
    let isReleased = false;
    void lock.unlock().then(() => (isReleased = true));
    flood.servedOf.fill(0);
    await flood.run(times * CAPACITY, 3_000);
    assert.ok(Math.min(...flood.servedOf) > 0, `a client has starved: ${flood.servedOf.join()}`);
    assert.ok(isReleased);
    const { served, unknown, rejected } = flood.tally;
    assert.ok(rate >= 0.7 * CAPACITY, `${rate} calls a second`);
    assert.ok(unknown < 0.01 * (served + unknown + rejected), JSON.stringify(flood.tally));
  });
}

test('[LOAD-11] a burst from many clients that fits into their timeouts succeeds', async () => {
  const flood = new Flood(1, 1, 0.4);
  await flood.start(8);
  await flood.burst(9_000);
  assert.deepEqual(flood.tally, { served: 9_000, unknown: 0, rejected: 0 });
});

test('[LOAD-11] commands that followers forward count too', async () => {
  const flood = new Flood(1, 3, COMMAND_MS);
  await flood.start(9, true);
  await flood.run(10 * CAPACITY, FLOOD_MS / 2);
  const rate = await flood.run(10 * CAPACITY, FLOOD_MS);
  assert.ok(rate >= 0.7 * CAPACITY, `${rate} calls a second`);
});
