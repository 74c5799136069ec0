/** Comparisons of replicas that name what differs in the state of a defined state machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type StateMachineNode } from '../../src/index.ts';
import { defineStateMachine, SortedMap, StateMap } from '../../src/machine/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { encodeCommand } from '../../src/machine/messages.ts';
import type { HostedMachine } from '../../src/registry/index.ts';
import { startMachines } from '../embed/support/machines.ts';
import { SETTINGS } from '../embed/support/cluster.ts';
import { Rig } from '../registry/rig.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';

/** A busy host must not cause a leader change. */
const settings = { ...SETTINGS, electionTimeoutMs: 1_000 };

async function applied(nodes: readonly StateMachineNode[]): Promise<void> {
  await until('all have applied the log', () => {
    return new Set(nodes.map((node) => node.status().appliedIndex)).size === 1;
  });
}

interface Order {
  readonly id: number;
  readonly amount: number;
}

/** Orders with a date that `apply` takes from the clock of its machine. */
function ordersAt(now: () => number) {
  return defineStateMachine({
    state: () => ({ orders: new StateMap<number, Order & { due: number }>(), count: 0 }),
    apply(state, order: Order) {
      state.count += 1;
      // Only large orders have a date.
      state.orders.set(order.id, { ...order, due: order.amount > 100 ? now() : 0 });
    },
  });
}

test('[OWN-20] verify names the entry in which a clock made replicas differ', async () => {
  const definitions = new Map(
    ['a', 'b', 'c'].map((id) => [id, ordersAt(() => (id === 'c' ? 1_002 : 1_001))]),
  );
  await using cluster = await startMachines((id) => definitions.get(id)!.create(), {
    settings,
  });
  const leader = await cluster.leader();
  const orders = definitions.get(leader.id)!.use(leader);
  for (let id = 0; id < 500; id++) void orders.propose({ id, amount: 5 });
  await orders.propose({ id: 17, amount: 500 });
  await applied(cluster.nodes);

  const [asked] = cluster.nodes;
  const { diverged, differences, hasMore, note } = await asked!.verify({ timeout: '30s' });
  assert.equal(diverged, true);
  assert.deepEqual(differences, [
    {
      property: 'orders',
      key: 17,
      kind: 'value',
      groups: [
        { members: ['a', 'b'], isMissing: false },
        { members: ['c'], isMissing: false },
      ],
      text: 'orders, key 17: a and b agree, c differs',
    },
  ]);
  assert.deepEqual([hasMore, note], [false, undefined]);
  const lines = cluster.log.filter((line) => line.includes('replicas differ'));
  assert.equal(lines.length, 1);
  assert.match(lines[0]!, /^a warn .*: orders, key 17: a and b agree, c differs$/);

  const shown = await asked!.verify({ timeout: '30s', values: true });
  const values = shown.differences?.[0]?.groups.map(({ value }) => JSON.parse(value ?? 'null'));
  assert.deepEqual(values, [
    { id: 17, amount: 500, due: 1_001 },
    { id: 17, amount: 500, due: 1_002 },
  ]);
  assert.ok(cluster.log.every((line) => !line.includes('1002')));
});

/** Jobs that begin in the order of a `Map` beside the state, which snapshots do not keep. */
function jobs() {
  const waiting = new Set<string>();
  return defineStateMachine({
    state: () => ({ jobs: new StateMap<string, string>(), begun: new StateMap<string, number>() }),
    apply(state, job: string | null) {
      if (job !== null) {
        state.jobs.set(job, 'waits');
        waiting.add(job);
        return;
      }
      // After a restart it has to be filled again, here the last one first.
      const all =
        waiting.size > 0 ? [...waiting] : Array.from(state.jobs, ([id]) => id).toReversed();
      for (const id of all) state.begun.set(id, 1);
    },
  });
}

test('[OWN-20] verify names the map whose order differs on a restored node', async () => {
  const ids = ['a', 'b', 'c'];
  const addresses = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, addresses[i]!]));
  const stores = new Map(ids.map((id) => [id, new MemoryLogStore()]));
  const start = (id: string): Promise<StateMachineNode> =>
    Holdfast.start({
      id,
      peers,
      settings,
      listen: peers[id]!,
      store: stores.get(id)!,
      stateMachine: jobs().create(),
    });
  const nodes = await Promise.all(ids.map(start));
  try {
    const calls = jobs().use(nodes[0]!);
    for (const job of ['x', 'y', 'z']) await calls.propose(job);
    await applied(nodes);
    await nodes[2]!.saveSnapshot();
    await nodes[2]!.stop();
    nodes[2] = await start('c');
    await calls.propose(null);
    await applied(nodes);
    const { differences } = await nodes[0]!.verify({ timeout: '30s' });
    assert.deepEqual(
      differences?.map(({ kind, text }) => [kind, text]),
      [['order', 'begun, entry order differs from key "x" on: a and b agree, c differs']],
    );
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

/** Each replica keeps what `keeps` says. */
function keeping(keeps: (key: number) => boolean) {
  return defineStateMachine({
    state: () => ({ prices: new SortedMap<[string, number], number>(), last: null as unknown }),
    apply(state, keys: readonly number[]) {
      for (const key of keys) if (keeps(key)) state.prices.set(['eur', key], key);
    },
  });
}

test('[OWN-20] verify names at most 100 entries, and says that there are more', async () => {
  const definitions = new Map(
    ['a', 'b', 'c'].map((id) => [id, keeping((key) => id !== 'b' || key % 10 > 0)]),
  );
  await using cluster = await startMachines((id) => definitions.get(id)!.create(), {
    settings,
  });
  const leader = await cluster.leader();
  const prices = definitions.get(leader.id)!.use(leader);
  await prices.propose(Array.from({ length: 30 }, (_, i) => i));
  const few = await leader.verify({ timeout: '30s' });
  assert.deepEqual(
    few.differences?.map(({ text }) => text),
    [0, 10, 20].map((key) => `prices, key ["eur",${key}]: a and c have it, b lacks it`),
  );
  assert.equal(few.hasMore, false);

  await prices.propose(Array.from({ length: 3_000 }, (_, i) => i));
  const many = await leader.verify({ timeout: '30s' });
  assert.equal(many.differences?.length, 100);
  assert.equal(many.hasMore, true);
  const keys = many.differences.map(({ key }) => (key as [string, number])[1]);
  assert.ok(keys.every((key) => key % 10 === 0));
  assert.equal(new Set(keys).size, 100);
});

/** Keeps which command was the last with a name. */
function lastOnes(): HostedMachine {
  return new DefinedHostedMachine({
    state: () => ({ last: new StateMap<string, number>(), count: 0 }),
    apply(state, name: string) {
      state.count += 1;
      state.last.set(name, state.count);
    },
  });
}

test('[TREE-59] the entries of machines in the log of the registry are those of one moment', () => {
  const names = ['one', 'two'];
  const rig = new Rig({}, () => new Map(names.map((name) => [name, lastOnes()])));
  rig.raise();
  const send = (machine: string, name: string): void => {
    const body = encodeCommand(name, undefined);
    rig.do({ type: 'machine', machine, needs: 1, body });
  };
  send('one', 'a');
  send('two', 'b');
  const entries = rig.machine.entriesToCompare();
  send('one', 'a');
  assert.deepEqual(
    Array.from(entries, ({ property, key, value }) => [property, key, value]),
    [
      ['one.count', undefined, '1'],
      ['one.last', 'a', '1'],
      ['two.count', undefined, '1'],
      ['two.last', 'b', '1'],
    ],
  );
});
