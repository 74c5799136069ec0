/** A client whose leader responds slowly, and the timer that measures silence. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RESPONSE_ITERATIONS, setSilenceTimer } from '../../src/base/index.ts';
import { raisedHarness } from './support/harness.ts';
import { VirtualTime } from './support/virtual-time.ts';

/** Begins a write, to which the node `a:1` does not respond. */
async function heldWrite() {
  const { time, cluster, registry, run } = raisedHarness();
  await run(registry.put('first', 'v'));
  await time.advance(100);
  const timeouts: number[] = [];
  cluster.fateOf = (request, { address }) => {
    if (request.type !== 'propose') return { type: 'served' };
    timeouts.push(request.timeoutMs);
    return { type: address === 'a:1' ? 'held' : 'served' };
  };
  return { time, cluster, timeouts, write: registry.increment('count', 1, { timeout: '6s' }) };
}

test('[BUSY-6] the leader gets the whole time of a call, which is sent once', async () => {
  const { time, cluster, timeouts, write } = await heldWrite();
  await time.advance(5_000);
  for (const respond of cluster.held) respond();
  assert.equal(await time.until(write), 1);
  assert.deepEqual(timeouts, [5_400]);
});

test('[BUSY-6] a call leaves a deposed leader after a third of its time', async () => {
  const { time, cluster, write } = await heldWrite();
  const begunAt = time.now();
  await time.advance(400);
  cluster.elect('b:1');
  assert.equal(await time.until(write), 1);
  assert.ok(time.now() - begunAt < 2_100, `${time.now() - begunAt} ms`);
});

function silenceTimer() {
  const timer = { time: new VirtualTime(), hasExpired: false };
  setSilenceTimer(timer.time, 1_001, () => (timer.hasExpired = true));
  return timer;
}

test('[BUSY-2] an idle process waits for the given time', async () => {
  const timer = silenceTimer();
  await timer.time.advance(1_000);
  assert.equal(timer.hasExpired, false);
  await timer.time.advance(1);
  assert.equal(timer.hasExpired, true);
});

test('[BUSY-2] a busy process waits for iterations, and reads after its last stall', async () => {
  const timer = silenceTimer();
  let iterations = 0;
  while (!timer.hasExpired && iterations < 100) {
    timer.time.stall(2_000);
    await timer.time.advance(0);
    iterations += 1;
  }
  assert.equal(iterations, RESPONSE_ITERATIONS + 1);
});

test('[BUSY-6] a follower gets the whole time only from a busy process', async () => {
  const { time, cluster, registry, link, run } = raisedHarness({ followLeader: false });
  await run(registry.get('key'));
  cluster.elect(link.nodeId === 'a:1' ? 'b:1' : 'a:1');
  await time.advance(100);
  const timeouts: number[] = [];
  cluster.fateOf = (request) => {
    if (request.type === 'query') timeouts.push(request.timeoutMs);
    return { type: 'served' };
  };
  for (const stallMs of [0, 600]) {
    Object.assign(time, { stallSince: () => stallMs });
    await run(registry.get('key', { timeout: '6s' }));
  }
  assert.deepEqual(timeouts, [2_000, 5_400]);
});

test('[BUSY-6] timeouts do not make a busy process leave its leader', async () => {
  const { time, cluster, registry, run } = raisedHarness();
  await run(registry.get('key'));
  await time.advance(100);
  Object.assign(time, { stallSince: () => 600 });
  const channels = [...cluster.node('a:1').channels];
  cluster.fateOf = ({ type }) => ({ type: type === 'query' ? 'lost' : 'served' });
  for (let i = 0; i < 3; i++) await run(assert.rejects(registry.get('key', { timeout: '1s' })));
  assert.ok(channels.length === 1 && cluster.node('a:1').channels.has(channels[0]!));
});

for (const [what, iterationMs, client, call, expectedMs] of [
  ['an idle process has the default timeout', 0, {}, {}, 5_000],
  ['the default timeout covers the iterations of a busy process', 300, {}, {}, 14_400],
  ['the default timeout has a limit', 2_000, {}, {}, 30_000],
  ['a requestTimeout of the program never grows', 600, { requestTimeout: '5s' }, {}, 5_000],
  ['the timeout of a call never grows', 600, {}, { timeout: '5s' }, 5_000],
] as const) {
  test(`[BUSY-13] ${what}`, async () => {
    const { time, cluster, registry, run } = raisedHarness(client);
    await run(registry.put('key', ''));
    // The load begins after the calls.
    time.setTimer(100, () => Object.assign(time, { iterationMs: () => iterationMs }));
    cluster.fateOf = () => ({ type: 'lost' });
    const sinceMs = time.now();
    const calls = [
      registry.get('key', call),
      registry.put('key', '', call),
      registry.update('key', () => '', call),
    ];
    const ends = calls.map((one) => assert.rejects(one).then(() => time.now() - sinceMs));
    for (const tookMs of await run(Promise.all(ends)))
      assert.ok(tookMs > 0.9 * expectedMs && tookMs < 1.01 * expectedMs, `${tookMs}`);
  });
}
