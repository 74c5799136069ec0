import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { ObservedStore } from '../../jepsen-lite/simulation/observed-store.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';
import { snapshotMeta } from '../../src/log-store/conformance/rig.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';

for (const crashes of [false, true]) {
  const name = crashes ? 'a process that crashed meanwhile learns nothing' : 'a process learns';
  test(`${name} of the end of its snapshot`, async () => {
    const world = new World();
    const life = new SimulatedProcess(world, 'a');
    const reported: string[] = [];
    const observer = {
      opened: () => undefined,
      asked: () => undefined,
      durable: () => undefined,
      failed: () => undefined,
      saved: () => reported.push('observer'),
      reading: () => undefined,
    };
    const store = new ObservedStore(new MemoryLogStore(), {
      world,
      incarnation: life,
      real: undefined,
      observer,
    });
    await store.open({ newStoreId: 's' });
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(3);
      if (crashes) life.end();
    }
    void store.saveSnapshot(snapshotMeta(3), chunks()).then(() => reported.push('node'));
    for (let i = 0; i < 5; i++) await nextTurn();
    assert.deepEqual(reported, crashes ? [] : ['observer', 'node']);
  });
}
