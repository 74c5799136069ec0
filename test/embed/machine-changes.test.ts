/** Machines whose code changes between two starts of their nodes, or differs between nodes. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  connect,
  defineStateMachine,
  FileLogStore,
  Holdfast,
  ofType,
  op,
  StateMap,
  type HoldfastNode,
  type RegistryNodeOptions,
} from '../../src/index.ts';
import { formatMetrics } from '../../src/metrics/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';
import { Cluster, edited as EDITED, right as RIGHT } from './support/orders.ts';

type Machines = NonNullable<RegistryNodeOptions['machines']>;

/** Starts one node again and again on the same data. */
function restarts(t: TestContext) {
  const path = mkdtempSync(join(tmpdir(), 'holdfast-changes-'));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  const lines: string[] = [];
  const start = (machines: Machines, settings = {}): Promise<HoldfastNode> =>
    Holdfast.start({
      id: 'a',
      listen: '127.0.0.1:0',
      store: new FileLogStore({ path }),
      machines,
      settings: { ...SETTINGS, ...settings },
      log: (_, line) => lines.push(line),
    });
  /** A node without time to save its state at its stop, so that the next one replays its log. */
  const startUnsaved = (machines: Machines) => start(machines, { stopTimeoutMs: 1 });
  return {
    start,
    startUnsaved,
    logged: (pattern: RegExp) => lines.filter((line) => pattern.test(line)),
  };
}

/** Waits until the log has the digests of all commands so far. */
async function digestsLogged(node: HoldfastNode): Promise<void> {
  await sleep(300);
  for (let i = 0; i < 3; i++) await node.registry.put('pause', '');
}

const seatsUpTo = (most: number) =>
  defineStateMachine({
    name: 'seats',
    state: () => ({ taken: new StateMap<number, boolean>() }),
    apply: ({ taken }, seat: number) => void (taken.size < most && taken.set(seat, true)),
    query: ({ taken }) => taken.size,
  });
const other = defineStateMachine({ name: 'other', state: () => ({}), apply: () => 'served' });
const DIVERGED = { code: 'wrong-version', outcome: 'not-applied', message: /log index \d+/ };

test('[SM-210] [SM-853] an edit is noticed on replay, and the earlier code heals it', async (t) => {
  const { start, startUnsaved, logged } = restarts(t);
  const [seats, edited] = [seatsUpTo(5), seatsUpTo(2)];
  const indexes: number[] = [];
  {
    await using node = await startUnsaved({ seats, other });
    for (let seat = 0; seat < 5; seat++)
      indexes.push((await node.machine(seats).propose(seat)).index);
    await digestsLogged(node);
  }
  {
    await using node = await start({ seats: edited, other }, { snapshotEveryEntries: 20 });
    await assert.rejects(node.machine(edited).query(), DIVERGED);
    await assert.rejects(node.machine(edited).propose(9), DIVERGED);
    await assert.rejects(node.machine(edited).watch()[Symbol.asyncIterator]().next(), DIVERGED);
    const nested = node.registry.txn().then(op.put('k', ''), await node.machine(edited).op(9));
    await assert.rejects(nested.commit(), DIVERGED);
    assert.equal((await node.machine(other).propose(1)).result, 'served');
    for (let i = 0; i < 60; i++) await node.registry.put('key', `${i}`);
    assert.equal(node.status().ready, false);
    assert.match(formatMetrics(node.metrics()), /holdfast_machine_diverged\{machine="seats"\} 1/);
    assert.equal(
      logged(new RegExp(`seats diverged from the leader at log index ${indexes[2]},`)).length,
      1,
    );
  }
  await using node = await start({ seats, other });
  assert.equal(await node.machine(seats).query(), 5);
  assert.equal((await node.registry.get('key'))?.text(), '59');
});

test('[SM-851] after a clean stop an edited apply replays nothing', async (t) => {
  const { start } = restarts(t);
  const [seats, edited] = [seatsUpTo(5), seatsUpTo(2)];
  {
    await using node = await start({ seats });
    for (let seat = 0; seat < 5; seat++) await node.machine(seats).propose(seat);
  }
  await using node = await start({ seats: edited });
  await node.machine(edited).propose(9);
  assert.equal(await node.machine(edited).query(), 5);
  assert.match(formatMetrics(node.metrics()), /machine_commands_total\{machine="seats"\} 1\n/);
});

test('[SM-851] a node without machines saves no snapshot at its stop', async (t) => {
  const { start } = restarts(t);
  const node = await start({});
  const first = node.status().snapshotIndex;
  await node.registry.put('key', 'value');
  await node.stop();
  assert.equal(node.status().snapshotIndex, first);
});

const mailsTo = (to: string) =>
  defineStateMachine({
    name: 'mails',
    effect: ofType<string>(),
    state: () => ({}),
    apply: (_state, _: null, { effect }) => effect(to),
  });

test('[SM-210] the effects of an edited apply wait until it is accepted', async (t) => {
  const { start, startUnsaved } = restarts(t);
  const [mails, edited] = [mailsTo('Ann'), mailsTo('everybody')];
  {
    await using node = await startUnsaved({ mails });
    await node.machine(mails).propose(null);
    await digestsLogged(node);
  }
  await using node = await start({ mails: edited });
  const sent: string[] = [];
  void node.machine(edited).effects((to) => void sent.push(to));
  for (let i = 0; i < 5; i++) await node.registry.put('key', 'value');
  assert.equal(sent.length, 0);
  await node.machine(edited).accept();
  await until('the effect', () => sent.includes('everybody'));
});

test('[SM-210] a snapshot keeps the mark, until an operator accepts the state', async (t) => {
  const { start, startUnsaved } = restarts(t);
  const [seats, edited] = [seatsUpTo(5), seatsUpTo(2)];
  {
    await using node = await startUnsaved({ seats });
    for (let seat = 0; seat < 5; seat++) await node.machine(seats).propose(seat);
    await digestsLogged(node);
  }
  {
    await using node = await start({ seats: edited });
    await node.registry.revision();
    await node.saveSnapshot();
  }
  {
    await using node = await start({ seats: edited });
    await assert.rejects(node.machine(edited).query(), DIVERGED);
    await node.machine(edited).accept();
    assert.equal(await node.machine(edited).query(), 2);
  }
  await using node = await start({ seats: edited });
  assert.equal(await node.machine(edited).query(), 2);
});

const idsBy = (name: string, make: (uuid: () => string) => string) =>
  defineStateMachine({
    name,
    state: () => ({ ids: new StateMap<string, number>() }),
    apply({ ids }, _: null, { random }) {
      for (let i = 0; i < 2; i++) ids.set(make(random.uuid), random());
    },
    query: ({ ids }) => [...ids],
  });

const isMarked = (node: HoldfastNode): boolean =>
  formatMetrics(node.metrics()).includes('diverged{machine="wrong"} 1');

test('[SM-210] followers notice randomness in apply, but not that of the context', async () => {
  const [wrong, right] = [idsBy('wrong', () => randomUUID()), idsBy('right', (uuid) => uuid())];
  const settings = { ...SETTINGS, electionTimeoutMs: 2000 };
  await using cluster = await startCluster(() => ({ machines: { wrong, right }, settings }));
  const leader = await cluster.leader();
  await Promise.all([right, right, wrong].map((one) => leader.machine(one).propose(null)));
  const ids = await leader.machine(right).query();
  assert.equal(new Set(ids.flat()).size, 8);
  for (const [id, number] of ids) {
    assert.match(id, /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
    assert.ok(number >= 0 && number < 1);
  }
  const followers = cluster.nodes.filter((node) => node !== leader);
  // The first divergence is repaired at once, and the second only after a pause.
  const isRepaired = (node: (typeof followers)[number]) => node.status().snapshotIndex > 0;
  await until('the first repair', () => followers.every(isRepaired));
  await leader.machine(wrong).propose(null);
  await until('the second divergence', () => followers.every(isMarked));
  for (const follower of followers) {
    await assert.rejects(follower.machine(wrong).propose(null), DIVERGED);
    assert.deepEqual(await follower.machine(right).query(), ids);
    await follower.registry.put('key', 'value');
  }
  await using client = await connect({ endpoints: cluster.endpoints });
  const marks = (await client.status()).map(({ status }) =>
    Math.sign(status!.machines!.find(({ name }) => name === 'wrong')!.divergedAt!),
  );
  assert.deepEqual(
    marks.toSorted((a, b) => a - b),
    [0, 1, 1],
  );
});

test('[SM-210] a program that proposes at its start gets on by accepting first', async (t) => {
  const { start, startUnsaved } = restarts(t);
  const [seats, edited] = [seatsUpTo(5), seatsUpTo(2)];
  {
    await using node = await startUnsaved({ seats });
    for (let seat = 0; seat < 5; seat++) await node.machine(seats).propose(seat);
    await digestsLogged(node);
  }
  {
    await using node = await start({ seats: edited });
    await assert.rejects(node.machine(edited).propose(9), { message: /\.accept\(\)` before/ });
  }
  for (const accepts of [true, false]) {
    await using node = await start({ seats: edited });
    if (accepts) await node.machine(edited).accept();
    await node.machine(edited).propose(9);
  }
});

test('[SM-214] a leader that has diverged hands over to the voter that has not', async () => {
  await using cluster = await new Cluster().beginStuck('abc', (id) =>
    id === 'b' ? EDITED : RIGHT,
  );
  await cluster.order(10);
  await cluster.messageOf('b');
  await cluster.node('c').transfer('b');
  await until('the handover', () =>
    cluster.log.some((line) => line.startsWith('b warn transferring')),
  );
  await until('its end', () => cluster.node('b').status().role !== 'leader');
  await cluster.order(20);
  assert.deepEqual(await cluster.node('a').machine(RIGHT).query(), [11, 21]);
});

test('[SM-214] without such a voter it leads on, and accepting keeps the majority', async () => {
  await using cluster = await new Cluster().beginStuck('abc', (id) =>
    id === 'a' ? EDITED : RIGHT,
  );
  await cluster.order(10);
  for (const id of 'bc') await cluster.messageOf(id);
  const [b, c] = [cluster.node('b'), cluster.node('c')];
  await cluster.node('a').stop();
  await b.registry.put('key', 'value');
  const [leader, follower] = b.status().role === 'leader' ? [b, c] : [c, b];
  const { term } = leader.status();
  await sleep(1500);
  assert.deepEqual([leader.status().role, leader.status().term], ['leader', term]);
  const orders = follower.machine(RIGHT);
  await orders.accept();
  await orders.propose(20);
  assert.deepEqual(await orders.query(), [11, 21]);
});

const renamed = (migrate: boolean | 'throws') =>
  defineStateMachine({
    name: 'seats',
    version: 2,
    state: () => ({
      taken: new StateMap<number, boolean>(),
      booked: new StateMap<string, number>(),
    }),
    migrate: {
      2({ taken, booked }) {
        for (const seat of taken.keys()) booked.set(`seat ${seat}`, seat);
        taken.clear();
        if (migrate === 'throws') throw new Error('not yet');
      },
    },
    apply({ taken, booked }, seat: number, { version }) {
      if (version >= 2) booked.set(`seat ${seat}`, seat);
      else taken.set(seat, true);
    },
    query: ({ taken, booked }) => [taken.size, booked.size],
  });

test('[SM-211] migrate converts the state once, and a failure keeps the old version', async (t) => {
  const { start, logged } = restarts(t);
  const [seats, failing, next] = [seatsUpTo(5), renamed('throws'), renamed(true)];
  {
    await using node = await start({ seats });
    for (const seat of [1, 2]) await node.machine(seats).propose(seat);
  }
  {
    await using node = await start({ seats: failing });
    await node.machine(failing).propose(3);
    await until('the warning', () => logged(/cannot migrate to version 2: .*not yet/).length > 0);
    assert.deepEqual(await node.machine(failing).query(), [3, 0]);
  }
  for (const seat of [4, 5]) {
    await using node = await start({ seats: next });
    await until('version 2', async () => (await node.machine(next).query())[0] === 0);
    await node.machine(next).propose(seat);
    assert.deepEqual(await node.machine(next).query(), [0, seat]);
  }
});

test('[SM-211] the log names a property of a snapshot that the code lacks', async (t) => {
  const { start, logged } = restarts(t);
  const seats = seatsUpTo(5);
  {
    await using node = await start({ seats });
    await node.machine(seats).propose(1);
    await node.saveSnapshot();
  }
  const lacking = defineStateMachine({ name: 'seats', state: () => ({ booked: 0 }), apply() {} });
  await using _ = await start({ seats: lacking });
  assert.equal(logged(/machine seats has data in taken/).length, 1);
});

test('[SM-204] a leader that replays its log does not log a dead letter again', async (t) => {
  const { start, startUnsaved, logged } = restarts(t);
  const failing = defineStateMachine({
    name: 'failing',
    state: () => ({}),
    apply(_state, isTimer: boolean, { after }) {
      if (isTimer) throw new Error('as it was told');
      after(0, true);
    },
  });
  {
    await using node = await startUnsaved({ failing });
    await node.machine(failing).propose(false);
    await until('the dead letter', () => logged(/has a dead letter/).length > 0);
  }
  await using node = await start({ failing });
  await node.registry.put('key', 'value');
  assert.equal(logged(/has a dead letter/).length, 1);
});

test('[SM-212] a lone node takes a new machine at once, and drops one for good', async (t) => {
  const { start } = restarts(t);
  {
    await using node = await start({});
    await node.registry.put('key', 'value');
  }
  {
    await using node = await start({ other }, { levelDelayMs: 60_000 });
    await node.machine(other).propose(1);
    await using client = await connect({ endpoints: [node.address] });
    await client.registry.dropMachine('other');
    const [only] = await client.status();
    assert.deepEqual(only!.status!.droppedMachines, [{ name: 'other', isNeeded: false }]);
  }
  await using node = await start({});
  await node.registry.put('key', 'again');
});
