/** A defined state machine on three nodes in this process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type StateMachineNode } from '../../src/index.ts';
import { defineStateMachine, ofType, StateMap } from '../../src/machine/index.ts';
import { SETTINGS } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';

const orders = defineStateMachine({
  effect: ofType<string>(),
  state: () => ({ orders: new StateMap<string, number>() }),
  apply({ orders: all }, { id, amount }: { id: string; amount: number }, { effect }) {
    if (all.has(id)) throw new Error(`there is an order ${id}`);
    all.set(id, amount);
    effect(id);
    return all.size;
  },
  query: ({ orders: all }, id: string) => all.get(id),
});

/** A busy host must not cause a leader change before the test does. */
const PATIENT = { ...SETTINGS, electionTimeoutMs: 1_000 };

test('[SM-10] effects of a cluster survive the end of the node that hands them out', async () => {
  const ids = ['a', 'b', 'c'];
  const addresses = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, addresses[i]!]));
  const nodes = await Promise.all(
    ids.map((id) =>
      Holdfast.start({
        id,
        listen: peers[id]!,
        peers,
        store: new MemoryLogStore(),
        settings: PATIENT,
        stateMachine: orders.create(),
      }),
    ),
  );
  // The first leader never completes an order.
  let stuck: StateMachineNode | undefined;
  const begun = new Set<string>();
  const done = new Set<string>();
  const handling = nodes.map((node) =>
    orders.use(node).effects(async (order, { signal }) => {
      stuck ??= node;
      if (node !== stuck) {
        done.add(order);
        return;
      }
      begun.add(order);
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      throw new Error('the node no longer leads');
    }),
  );
  try {
    const leader = await nodes[0]!.waitForLeader();
    const calls = orders.use(nodes.find(({ id }) => id !== leader)!);
    const first = await calls.propose({ id: 'x', amount: 3 });
    const second = await calls.propose({ id: 'y', amount: 4 });
    assert.deepEqual([first.result, second.result], [1, 2]);
    assert.ok(second.index > first.index);
    await assert.rejects(calls.propose({ id: 'x', amount: 5 }), {
      code: 'invalid-command',
      message: /there is an order x/,
    });
    assert.equal(await calls.query('x'), 3);

    await until('an order at the leader', () => begun.size > 0);
    await stuck?.stop();
    await until('both orders at another node', () => done.size === 2);
    const other = orders.use(nodes.find((node) => node !== stuck)!);
    await until('no open effect', async () => (await other.pendingEffects()).length === 0);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
  // Each call resolves when its node has ended.
  await Promise.all(handling);
});
