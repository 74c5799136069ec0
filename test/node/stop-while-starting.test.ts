/** `stop` at each point where a start waits. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { writeSeed } from '../../src/node/bootstrap/seed.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import { Cluster, id, type Instance } from './support/cluster.ts';
import { CountingMachine } from './support/machine.ts';

/** Prepares the store of node `a`, the only member. */
const STORES = {
  blank: () => Promise.resolve(),
  seeded: async (cluster: Cluster) => {
    const origin = { digest: 'ab'.repeat(32), ancestors: [], index: 1_000 as LogIndex, time: 0 };
    const seed = { ...origin, clusterName: 'test', id: id('a'), peers: cluster.peers };
    const state = new CountingMachine(undefined).snapshot();
    await writeSeed(cluster.disk('a').inner, seed, state, { newStoreId: 'seeded' });
  },
  used: async (cluster: Cluster) => {
    await cluster.write(await cluster.startAll(), 'x');
    await cluster.stop('a');
  },
  snapshotted: async (cluster: Cluster) => {
    const leader = await cluster.startAll();
    await cluster.write(leader, 'x');
    void leader.node.saveSnapshot();
    await cluster.world.until('it is saved', () => cluster.status('a').snapshotIndex > 0);
    await cluster.stop('a');
  },
};

/** The calls that a start awaits, by the content of its store. */
const STEPS = [
  ['blank', 'store', 'open'],
  ['blank', 'transport', 'start'],
  ['blank', 'store', 'saveSnapshot'],
  ['seeded', 'store', 'openSnapshot'],
  ['seeded', 'store', 'saveSnapshot'],
  ['seeded', 'store', 'write'],
  ['seeded', 'machine', 'restore'],
  ['used', 'store', 'open'],
  ['used', 'transport', 'start'],
  ['snapshotted', 'transport', 'start'],
  ['snapshotted', 'machine', 'restore'],
] as const;

/** Returns the set of all timers that are set from now on, until they fire or are cancelled. */
function trackTimers(t: TestContext): ReadonlySet<unknown> {
  const pending = new Set<unknown>();
  const { prototype } = SimulatedProcess;
  const setTimer = Reflect.get(prototype, 'setTimer');
  prototype.setTimer = function (delayMs, callback) {
    const cancel = setTimer.call(this, delayMs, () => {
      pending.delete(cancel);
      callback();
    });
    pending.add(cancel);
    return () => {
      pending.delete(cancel);
      cancel();
    };
  };
  t.after(() => (prototype.setTimer = setTimer));
  return pending;
}

/** Holds the first call of an asynchronous method. `resume` is set once that call has begun. */
function holdCall(target: object, method: string): { resume?: () => void } {
  const held: { resume?: () => void } = {};
  const original = Reflect.get(target, method) as (...args: unknown[]) => Promise<unknown>;
  Reflect.set(target, method, async (...args: unknown[]) => {
    Reflect.set(target, method, original);
    await new Promise<void>((resolve) => (held.resume = resolve));
    return original.apply(target, args);
  });
  return held;
}

/** Waits for the end of `stop`, and checks that timers, store and address are free. */
async function assertReleased(
  cluster: Cluster,
  { node }: Instance,
  timers: ReadonlySet<unknown>,
): Promise<void> {
  await cluster.stop('a');
  assert.equal(node.status().role, 'stopped');
  assert.equal(timers.size, 0);
  const again = cluster.start('a');
  await cluster.world.until('it starts', () => again.isStarted || again.startError !== undefined);
  assert.equal(again.startError, undefined);
  await cluster.write(await cluster.leader(), 'y');
  await cluster.stop('a');
}

for (const [content, part, method] of STEPS) {
  test(`[NODE-51] stop during ${part}.${method} releases all: ${content} store`, async (t) => {
    const cluster = new Cluster(['a']);
    await STORES[content](cluster);
    const timers = trackTimers(t);
    const ofStore = part === 'store' ? holdCall(cluster.disk('a').inner, method) : undefined;
    const instance = cluster.start('a');
    const held = part === 'store' ? ofStore! : holdCall(instance[part], method);
    await cluster.world.until('the call has begun', () => held.resume !== undefined);
    void instance.node.stop();
    await cluster.world.run(10);
    held.resume!();
    await assertReleased(cluster, instance, timers);
    await assert.rejects(instance.started, { code: 'stopped' });
    if (part !== 'machine') assert.equal(instance.machine.restores, 0);
  });
}

test('[NODE-51] a node stopped while its transport starts does not wait for peers', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const instance = cluster.start('a');
  const held = holdCall(instance.transport, 'start');
  await cluster.world.until('the call has begun', () => held.resume !== undefined);
  void instance.node.stop();
  held.resume!();
  await cluster.stop('a');
  await assert.rejects(instance.started, { code: 'stopped' });
});

for (const content of ['blank', 'used'] as const) {
  test(`[NODE-51] stop between any two microtasks releases all: ${content} store`, async (t) => {
    const timers = trackTimers(t);
    for (let microtasks = 0, isStarted = false; !isStarted; microtasks++) {
      assert.ok(microtasks < 500, 'this start needs no timer');
      const cluster = new Cluster(['a']);
      await STORES[content](cluster);
      const instance = cluster.start('a');
      for (let i = 0; i < microtasks; i++) await Promise.resolve();
      ({ isStarted } = instance);
      void instance.node.stop();
      await assertReleased(cluster, instance, timers);
    }
  });
}
