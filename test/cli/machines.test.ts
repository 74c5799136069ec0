/** What operators see of state machines beside the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, defineStateMachine, Holdfast, MemoryLogStore, ofType } from '../../src/index.ts';
import { startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { runCli, startCli } from './run-cli.ts';

const machineOf = (name: string, version: number) =>
  defineStateMachine({ name, version, state: () => ({}), apply: (_state, _command: 0) => 0 });

const EMPTY = {
  bytes: 0,
  timers: 0,
  effects: 0,
  lacksHandler: false,
  deadLetters: 0,
  oldestEffectMs: 0,
  divergedAt: 0,
};

test('[SM-116] status shows the active machines, and which member holds one up', async () => {
  const queue = machineOf('queue', 1);
  const lines: string[] = [];
  await using cluster = await startCluster((id) => ({
    machines: { orders: machineOf('orders', id === 'b' ? 2 : 3), ...(id === 'c' ? {} : { queue }) },
    log: (_level, line) => lines.push(line),
  }));
  await (await cluster.leader()).registry.put('key', 'value');
  const status = ['status', '--endpoints', cluster.endpoints.join(',')];
  const { stdout } = await runCli([...status, '-w', 'json']);
  for (const { machines } of JSON.parse(stdout) as { readonly machines: unknown }[]) {
    assert.deepEqual(machines, [
      { name: 'orders', version: 2, newest: 3, waitsFor: 'b has version 2', ...EMPTY },
      { name: 'queue', version: 0, newest: 1, waitsFor: 'c does not have it', ...EMPTY },
    ]);
  }
  const table = await runCli([...status, '-w', 'table']);
  assert.match(table.stdout, /MACHINES +READY/i);
  assert.match(
    table.stdout,
    / orders 2 +yes +machine orders, version 3: b has version 2; machine queue/,
  );
  const waiting = [
    'version 3 of state machine orders is not active yet: b has version 2',
    'version 1 of state machine queue is not active yet: c does not have it',
  ].join('; ');
  const logged = `${waiting}. Deploy the new code to all nodes`;
  await until('the leader has logged it', () => lines.includes(logged));
});

const orders = defineStateMachine({
  name: 'orders',
  effect: ofType<string>(),
  state: () => ({ last: '' }),
  apply(state, order: string, { after, effect }) {
    state.last = order;
    effect(order);
    after('1h', order);
  },
});

test('[SM-106] `machine drop` says what is lost, asks, and waits for all members', async () => {
  const lines: string[] = [];
  await using cluster = await startCluster(() => ({
    machines: { orders, queue: machineOf('queue', 1) },
    log: (_level, line) => lines.push(line),
  }));
  await using client = await connect({ endpoints: cluster.endpoints });
  await client.machine(orders).propose('one');
  const endpoints = ['--endpoints', cluster.endpoints.join(',')];
  const machine = (...args: string[]) => runCli(['machine', ...args, ...endpoints]);
  const listed = await machine('list');
  assert.match(
    listed.stdout,
    /^orders\tversion=1\tbytes=\d\d\ttimers=1\teffects=1\nqueue\tversion=1/,
  );
  const asked = await startCli(['machine', 'drop', 'orders', ...endpoints]).result;
  assert.match(
    asked.stderr,
    /^Machine orders will be deleted permanently: 32 bytes of state, 1 timer, 1 pending side /,
  );
  assert.match(asked.stderr, /, 1 pending side effect\.\n/);
  assert.match(asked.stderr, /orders was not dropped; pass --yes to skip the confirmation/);
  assert.equal(asked.code, 1);
  const dropped = await machine('drop', 'orders', '--yes');
  assert.deepEqual([dropped.stdout, dropped.stderr, dropped.code], ['OK\n', '', 0]);
  assert.ok(
    lines.some((line) => /asked to drop machine 'orders': done/.test(line)),
    lines.join('\n'),
  );
  assert.match((await machine('list')).stdout, /^queue\tversion=1.*\norders\tdropped\n$/);
  const again = await machine('drop', 'orders');
  assert.match(
    again.stderr,
    / no-such-machine: state machine "orders" was dropped\. A new machine needs/,
  );
  await cluster.nodes[2]!.stop();
  const late = await machine('drop', 'queue', '--yes', '--timeout', '2s');
  assert.match(
    late.stderr,
    / member-missing: c does not respond .* may need the code of queue to start; the drop is done/,
  );
  assert.deepEqual([late.stdout, late.code], ['OK\n', 4]);
});

test('[SM-107] status and log report effects that have no handler', async () => {
  const lines: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    machines: { orders },
    log: (_level, line) => lines.push(line),
  });
  await node.machine(orders).propose('one');
  const text =
    'side effects of state machine orders are pending, but this node has no handler for them: call';
  await until('the leader has noticed', () => lines.some((line) => line.startsWith(text)));
  const status = async (): Promise<string> =>
    (await runCli(['status', '-w', 'table', '--endpoints', node.address])).stdout;
  assert.match(await status(), /machine orders: no handler for the pending effects \(1\)/);
  void node.machine(orders).effects(() => undefined);
  await until('it is handled', async () => !/no handler/.test(await status()));
});

test('[SM-891] status has a field for a failed migration, and warns of it', async () => {
  const faulty = defineStateMachine({
    name: 'orders',
    version: 2,
    migrate: { 2: () => assert.fail('no such row') },
    state: () => ({}),
    apply: (_state, _command: 0) => 0,
  });
  const store = new MemoryLogStore();
  const options = {
    id: 'a',
    store,
    peers: { a: (await freeAddresses(1))[0]! },
    log: () => undefined,
  };
  const first = await Holdfast.start({ ...options, machines: { orders: machineOf('orders', 1) } });
  await first.machine(machineOf('orders', 1)).propose(0);
  await first.stop();
  await using node = await Holdfast.start({ ...options, machines: { orders: faulty } });
  await until('the failure', () => node.status().machines?.[0]?.migrationFailed === true);
  const status = ['status', '--endpoints', node.address, '-w'];
  const { stdout } = await runCli([...status, 'json']);
  assert.equal(JSON.parse(stdout)[0].machines[0].migrationFailed, true);
  const { stderr } = await runCli([...status, 'table']);
  assert.match(
    stderr,
    /^warning: .*machine orders, version 2: its migration failed: .*no such row/m,
  );
});
