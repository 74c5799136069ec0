/** Calls whose signal never aborts, beside a flood of calls with short signals. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HoldfastError, Registry } from '../../src/client/index.ts';
import { MAX_PART_BYTES } from '../../src/registry/schema/index.ts';
import { raisedHarness } from './support/harness.ts';

const TIMED_OUT = new DOMException('as by AbortSignal.timeout', 'TimeoutError');
const VALUE = new Uint8Array(MAX_PART_BYTES);
const ORDERS = 20;

const newSignal = () => new AbortController().signal;
const endOf = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    ({ code }: HoldfastError) => code,
  );

type Order = (registry: Registry, key: string, shutdown: AbortSignal) => Promise<unknown>;

const CALLS: Record<string, Order> = {
  'a write with a timeout and a new signal': (registry, key) =>
    registry.put(key, '', { timeout: '30s', signal: newSignal() }),
  'a write with the signal of a shutdown': (registry, key, signal) =>
    registry.put(key, '', { signal }),
  'a lock without a signal': (registry, key) => registry.lock(key),
};

for (const [name, order] of Object.entries(CALLS)) {
  test(`[LOAD-9] ${name} succeeds beside a flood with signals of 300 ms`, async () => {
    const { registry, cluster, time, run } = raisedHarness();
    const shutdown = newSignal();
    await run(registry.put('key', '', { signal: shutdown }));
    // The cluster serves half of the writes, which are too long to be batched.
    cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
    const respond = () => (cluster.held.shift()?.(), time.setTimer(2, respond));
    respond();
    const [flood, orders]: [Promise<string>[], Promise<string>[]] = [[], []];
    for (let step = 0; orders.length < ORDERS; step++) {
      for (let i = 0; i < 20; i++) {
        const caller = new AbortController();
        time.setTimer(300, () => caller.abort(TIMED_OUT));
        flood.push(endOf(registry.put('views', VALUE, { signal: caller.signal })));
      }
      if (step >= 200 && step % 2 === 0)
        orders.push(endOf(order(registry, `orders/${step}`, shutdown)));
      await time.advance(20);
    }
    assert.deepEqual(await run(Promise.all(orders)), Array(ORDERS).fill('ok'));
    const latest = new Set(await run(Promise.all(flood.slice(-400))));
    assert.deepEqual(latest, new Set(['ok', 'timeout']), 'the flood is still rejected unsent');
  });
}
