/** A burst that would fill the memory of its process. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { MIB } from '../../src/base/index.ts';
import type { HoldfastError } from '../../src/client/index.ts';
import { raisedHarness } from './support/harness.ts';

const REJECTED = 'overloaded, not-applied';

process.env['NODE_OPTIONS'] = '--max-old-space-size=35';
mock.method(process, 'constrainedMemory', () => 200 * MIB);

function smallProcess() {
  const harness = raisedHarness();
  const burst = async (length: number, call: (at: number) => Promise<unknown>) => {
    const counts: Record<string, number> = {};
    const count = (end: string) => void (counts[end] = (counts[end] ?? 0) + 1);
    const calls = Array.from({ length }, (_, at) =>
      call(at).then(
        () => count('ok'),
        ({ code, outcome }: HoldfastError) => count(`${code}, ${outcome}`),
      ),
    );
    await harness.run(Promise.all(calls));
    return counts;
  };
  return { ...harness, burst };
}

test('[LOAD-12] in a full heap, a burst of any kind is rejected in part', async () => {
  const { registry, burst } = smallProcess();
  const ballast = Array.from({ length: 4e6 }, () => 0.5);
  const calls = [
    (at: number) => registry.put(`key/${at}`, ''),
    (at: number) => registry.get(`key/${at}`),
    (at: number) => registry.putIfAbsent(`new/${at}`, ''),
    (at: number) => registry.update(`key/${at}`, () => undefined),
  ];
  for (const call of calls)
    assert.deepEqual(await burst(5_100, call), { ok: 5_000, [REJECTED]: 100 });
  assert.ok(ballast.length > 0);
});

test('[LOAD-12] values may take a quarter of the memory, and a release passes', async () => {
  const { registry, run, burst } = smallProcess();
  const lock = await run(registry.lock('held'));
  const value = new Uint8Array(MIB / 2);
  const call = (at: number) => (at === 119 ? lock.unlock() : registry.put('key', value));
  assert.deepEqual(await burst(120, call), { ok: 101, [REJECTED]: 19 });
  assert.deepEqual(await burst(90, () => registry.put('key', value)), { ok: 90 });
});

test('[LOAD-12] values also count before the client has its session', async () => {
  const { registry, burst } = smallProcess();
  const value = new Uint8Array(MIB / 2);
  assert.deepEqual(await burst(120, () => registry.put('key', value)), { ok: 100, [REJECTED]: 20 });
});
