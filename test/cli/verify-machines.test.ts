/** Replicas whose keys are the same, and whose state machines beside the registry differ. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, defineStateMachine, StateMap } from '../../src/index.ts';
import { runCli } from './run-cli.ts';
import { SETTINGS, startCluster, until } from '../embed/support/cluster.ts';

/** A large order gets its date from the clock of the node's machine. */
function ordersAt(now: () => number) {
  return defineStateMachine({
    name: 'orders',
    state: () => ({ asks: new StateMap<number, { amount: number; due: number }>() }),
    apply({ asks }, { id, amount }: { id: number; amount: number }) {
      asks.set(id, { amount, due: amount > 100 ? now() : 0 });
    },
  });
}

test('[TREE-59] [CLI-67] [SM-855] verify names a differing entry, and repairs it', async () => {
  const orders = ordersAt(() => 1_001);
  await using cluster = await startCluster((id) => ({
    machines: { orders: id === 'c' ? ordersAt(() => 1_002) : orders },
    settings: { ...SETTINGS, electionTimeoutMs: 1_000 },
  }));
  await using client = await connect({ endpoints: cluster.endpoints, requestTimeout: '20s' });
  // The digests in the log are the leader's, so with c as the leader a and b would be diverged.
  const leader = await cluster.leader();
  if (leader.id === 'c') await leader.transfer('a');
  await client.registry.put('key', 'value');
  const machine = client.machine(orders);
  for (let id = 0; id < 20; id++) await machine.propose({ id, amount: 5 });
  const equal = await client.verify();
  assert.ok(equal.members.every(({ state }) => state === 'equal'));
  assert.equal(equal.machines, undefined);

  await machine.propose({ id: 17, amount: 500 });
  const text = 'orders.asks, key 17: a and b agree, c differs';
  for (const caller of [client, ...cluster.nodes]) {
    const { diverged, majority, members, machines } = await caller.verify();
    assert.ok(diverged && majority);
    assert.deepEqual(
      members.map(({ id, state }) => `${id} ${state}`),
      ['a equal', 'b equal', 'c diverged'],
    );
    assert.deepEqual(
      machines?.differences.map((one) => one.text),
      [text],
    );
  }

  const endpoints = cluster.endpoints.join(',');
  const found = await runCli(['verify', '--endpoints', endpoints, '--values']);
  assert.equal(found.code, 1, found.stderr);
  assert.ok(found.stdout.includes(`\n${text}\n`), found.stdout);
  assert.match(found.stdout, /\n\ta, b\t\{"amount":500,"due":1001\}\n\tc\t.*"due":1002\}\n/);
  assert.match(
    found.stderr,
    /diverged: c differ from the majority: the `apply` of a state machine uses/,
  );

  assert.match(found.stderr, /Correct that, then run `holdfast verify --repair`/);
  const repaired = await runCli(['verify', '--endpoints', endpoints, '--repair']);
  assert.equal(repaired.code, 0, repaired.stderr);
  await until('readiness', () => cluster.nodes.every((node) => node.status().ready === true));
});
