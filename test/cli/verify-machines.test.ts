/** Replicas whose keys are the same, and whose state machines beside the registry differ. */
import assert from 'node:assert/strict';
import { connect, defineStateMachine, StateMap } from '../../src/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { runCli } from './run-cli.ts';
import { SETTINGS, startCluster } from '../embed/support/cluster.ts';
import { Cluster, edited, emitting, ordersWith, right } from '../embed/support/orders.ts';
import { Service } from '../embed/support/replicas.ts';

const test = testInThirds();

/** A large order gets its date from the node's clock, where the samples of a digest miss it. */
function ordersAt(now: () => number) {
  return defineStateMachine({
    name: 'orders',
    state: () => ({ asks: new StateMap<number, { amount: number; due: string }>() }),
    apply({ asks }, { id, amount }: { id: number; amount: number }) {
      asks.set(id, { amount, due: amount > 100 ? `${now()}`.padEnd(65, '.') : '' });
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
  // In this test the wrong node follows.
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
  assert.match(found.stdout, /\n\ta, b\t\{"amount":500,"due":"1001.*\n\tc\t.*"due":"1002.*\n/);
  assert.match(
    found.stderr,
    /diverged: c differs from the majority: the `apply` of a state machine uses/,
  );

  assert.match(found.stderr, /Correct that, then run `holdfast verify --repair`/);
  const repaired = await runCli(['verify', '--endpoints', endpoints, '--repair']);
  assert.equal(repaired.code, 0, repaired.stderr);
  await until('readiness', () => cluster.nodes.every((node) => node.status().ready === true));
});

const verify = ({ endpoints }: Pick<Cluster, 'endpoints'>, ...flags: string[]) =>
  runCli(['verify', '--endpoints', endpoints.join(), ...flags]);

async function repair(cluster: Pick<Cluster, 'endpoints'>, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await verify(cluster, '--repair', ...flags);
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

const FROM = /`holdfast verify --repair --from ID` with /;

/** The leader `a` has given a client the price 12, where `b` and `c` have computed 11. */
async function withWrongLeader(settings = {}): Promise<Cluster> {
  const cluster = new Cluster();
  await cluster.beginStuck('abc', (id) => (id === 'a' ? edited : right), settings);
  await cluster.order(10);
  for (const id of 'bc') await cluster.messageOf(id);
  return cluster;
}

test('[SM-855] [CLI-68] the operator overrules a wrong leader', async () => {
  // The edit affects only the first order, so `a` can still lead when the repair begins.
  const once = ordersWith((amount) => (amount < 100 ? 2 : 1));
  await using cluster = await new Cluster().beginStuck('abc', (id) => (id === 'a' ? once : right));
  await cluster.order(10);
  for (const id of 'bc') await cluster.messageOf(id);
  const found = await verify(cluster);
  assert.match(found.stdout, /^b rejects calls to orders: that state machine has diverged there;/m);
  assert.match(found.stderr, FROM);
  const unnamed = await verify(cluster, '--repair');
  assert.match(
    unnamed.stderr,
    /state machine orders on b, c did not reproduce the results .*nothing was changed/,
  );
  assert.match(unnamed.stderr, FROM);
  assert.deepEqual([unnamed.code, await cluster.node('a').machine(right).query()], [1, [12]]);
  assert.match((await verify(cluster, '--repair', '--from', 'x')).stderr, /x is not a member/);
  await repair(cluster, '--from', 'b');
  await cluster.isHealthy([11]);
});

test('[SM-855] [CLI-68] the wrong leader has crashed, and was rolled back', async () => {
  await using cluster = await withWrongLeader({ stopTimeoutMs: 1 });
  await cluster.restart('a', right);
  await cluster.messageOf('a');
  assert.match((await verify(cluster, '--repair')).stderr, FROM);
  await repair(cluster, '--from', 'c');
  await cluster.isHealthy([11]);
});

test('[SM-855] [CLI-68] two of three are wrong, and one of them leads', async () => {
  const once = ordersWith((amount) => (amount < 100 ? 2 : 1));
  await using cluster = await new Cluster().beginStuck('abc', (id) => (id === 'c' ? right : once));
  await cluster.order(10);
  await cluster.messageOf('c');
  // In the other order, `b` could lead for a moment, and send its state to `c`.
  assert.match(await repair(cluster, '--from', 'c'), /^b: quarantined\na: quarantined$/m);
  await cluster.isHealthy([11]);
});

test('[SM-855] [CLI-68] all three differ, and the state of the leader is kept', async () => {
  const once = ordersWith((amount) => (amount < 100 ? Math.random() : 1));
  await using cluster = await new Cluster().beginStuck('abc', () => once);
  await cluster.order(10);
  const prices = await cluster.node('a').machine(right).query();
  for (const id of 'bc') await cluster.messageOf(id);
  assert.match((await verify(cluster, '--repair')).stderr, FROM);
  await cluster.node('a').saveSnapshot();
  for (const id of 'bc') await cluster.repaired(id, prices);
  await repair(cluster, '--from', 'a');
  await cluster.isHealthy(prices);
});

test('[SM-859] fencing tokens rise after a repair from a node with a lower revision', async () => {
  await using cluster = await new Cluster().beginStuck(
    'abc',
    (id) => (id === 'a' ? emitting : right),
    { stopTimeoutMs: 1 },
  );
  await using client = await connect({ endpoints: cluster.endpoints, requestTimeout: '20s' });
  const token = () => client.registry.withLock('job', {}, (lock) => Promise.resolve(lock.token));
  await cluster.order(...Array.from({ length: 30 }, () => 10));
  for (const id of 'bc') await cluster.messageOf(id);
  const before = await token();
  await cluster.restart('a', right);
  await cluster.messageOf('a');
  await repair(cluster, '--from', 'b');
  assert.ok((await token()) > before);
  await cluster.isHealthy(Array.from({ length: 30 }, () => 11));
});

test('[SM-855] [CLI-68] a repair works although no node serves keys', async () => {
  await using cluster = await new Cluster().beginStuck(
    'abc',
    (id) => (id === 'a' ? right : emitting),
    {
      stopTimeoutMs: 1,
    },
  );
  await cluster.order(10);
  for (const id of 'bc') await cluster.messageOf(id);
  await cluster.restart('a', emitting);
  await cluster.messageOf('a');
  const { code, stderr } = await verify(cluster, '--repair', '--from', 'b');
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /fencing tokens may repeat/);
  const revision = await cluster.node('a').registry.revision();
  assert.ok(revision > 1e15, 'it follows from the date');
  const endpoints = cluster.endpoints.join();
  const raise = ['--revision', String(revision + 500)];
  await runCli(['machine', 'accept', 'orders', ...raise, '--endpoints', endpoints]);
  assert.ok((await cluster.node('a').registry.revision()) >= revision + 500);
  await cluster.isHealthy([11]);
});

test('[CLI-68] no machine is accepted while a node cannot be compared', async () => {
  await using cluster = await withWrongLeader();
  await cluster.node('a').stop();
  const { code, stderr } = await verify(cluster, '--repair', '--from', 'b');
  assert.match(stderr, /nothing was changed, since some nodes were not compared: a /);
  assert.deepEqual([code, cluster.node('b').status().ready], [3, false]);
});

test('[SM-853] [SM-852] replicas stay ready under a wrong leader, and are repaired', async () => {
  const wrong = { id: '' };
  await using service = new Service({ http: true });
  const nodes = await Promise.all(
    [0, 1, 2].map(async () => {
      const own = { id: 'unknown' };
      const orders = ordersWith(() => (own.id === wrong.id ? 2 : 1));
      const node = await service.start({ machines: { orders } });
      own.id = node.id;
      return node;
    }),
  );
  const leader = nodes.find((node) => node.status().role === 'leader')!;
  const follower = nodes.find((node) => node !== leader)!;
  const probe = async (path: string) => (await fetch(`http://${follower.address}${path}`)).status;
  wrong.id = leader.id;
  // The second divergence lasts, since a follower pauses between two repairs.
  await leader.machine(right).propose(10);
  await until('the repair', () => /briefly/.test(follower.status().machineFault ?? ''));
  await leader.machine(right).propose(20);
  await until('the divergence', () => /diverged/.test(follower.status().machineFault ?? ''));
  assert.deepEqual([await probe('/readyz'), await probe('/health')], [200, 503]);
  wrong.id = '';
  await until('health', () => nodes.every((node) => node.status().machineFault === undefined));
  for (const node of nodes) assert.deepEqual(await node.machine(right).query(), [12, 22]);
});
