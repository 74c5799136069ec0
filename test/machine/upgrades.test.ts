/** Clusters on virtual time, whose nodes have different machines and versions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageOf } from '../../src/base/index.ts';
import { decodeResult, encodeCommand, RegistryStateMachine } from '../../src/registry/index.ts';
import type {
  HostedMachine,
  RegistryCommand,
  RegistryResult,
  SessionId,
} from '../../src/registry/index.ts';
import type { NodeSettings, NodeStatus } from '../../src/node/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { decodeApplied, encodeCommand as encodeBody } from '../../src/machine/messages.ts';
import { Cluster, id, type Instance, type StartOverrides } from '../node/support/cluster.ts';
import { outcomeOf } from '../node/support/outcome.ts';
import { rejected, resultOf } from '../registry/rig.ts';

const IDS = ['a', 'b', 'c'];
const SETTINGS = { levelDelayMs: 1_000, snapshotEveryEntries: 20, trailingEntries: 5 };
const HEADER = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: '' };

type Program = Readonly<Record<string, number>>;

/** The migrations to version 2 of the machines with these names. */
const MIGRATIONS: Record<string, () => void> = {
  broken: () => assert.fail('a typo'),
  converted: () => undefined,
};

/** A state machine that returns its active version. */
const hostedOf = (version: number, name = ''): HostedMachine =>
  new DefinedHostedMachine({
    version,
    ...(version === 2 && name in MIGRATIONS && { migrate: { 2: MIGRATIONS[name]! } }),
    state: () => ({ count: 0 }),
    apply: (_state, _command: object, context) => context.version,
  });

class Upgrade {
  readonly cluster: Cluster;

  constructor(settings: Partial<NodeSettings> = {}) {
    this.cluster = new Cluster(IDS, { settings: { ...SETTINGS, ...settings } });
  }

  start(name: string, program: Program, options: StartOverrides = {}): Instance {
    const machines = new Map(
      Object.entries(program).map(([key, version]) => [key, hostedOf(version, key)]),
    );
    const stateMachine = new RegistryStateMachine({ machines });
    const peers = IDS.includes(name) ? this.cluster.peers : new Map();
    return this.cluster.start(name, peers, { ...options, stateMachine });
  }

  async bootstrap(program: Program): Promise<void> {
    for (const name of IDS) this.start(name, program);
    await this.cluster.leader();
  }

  async restart(name: string, program: Program, options: StartOverrides = {}): Promise<void> {
    await this.cluster.stop(name);
    this.start(name, program, options);
    await this.cluster.leader();
  }

  /** Returns the result of a command. Puts make the log grow. */
  async send(command: RegistryCommand): Promise<RegistryResult> {
    const { node } = await this.cluster.leader();
    let payload: Uint8Array | undefined;
    node.propose(encodeCommand(HEADER, command), (result) => {
      assert.ok(result.type === 'ok', JSON.stringify(result));
      payload = result.payload;
    });
    await this.cluster.world.until('an answer', () => payload !== undefined);
    return decodeResult(payload!, { command, node: '' });
  }

  async call(machine: string): Promise<RegistryResult> {
    return await this.send({ type: 'machine', machine, needs: 1, body: encodeBody({}, undefined) });
  }

  async versionOf(machine: string): Promise<unknown> {
    return decodeApplied(resultOf(await this.call(machine), 'machine').payload).result;
  }

  statusOf(machine: string, name = 'a'): unknown {
    const { machines = [] }: NodeStatus = this.cluster.status(name);
    return machines.find((one) => one.name === machine);
  }

  async active(machine: string, version: number): Promise<void> {
    await this.cluster.world.until(`version ${version} of ${machine}`, () =>
      this.cluster.status('a').machines!.some((one) => {
        return one.name === machine && one.version === version;
      }),
    );
  }
}

test('[SM-114] a new cluster begins with the machines that all initial members have', async () => {
  const upgrade = new Upgrade();
  upgrade.start('a', { orders: 2, queue: 1 });
  upgrade.start('b', { orders: 2 });
  upgrade.start('c', { orders: 3, queue: 1 });
  await upgrade.cluster.leader();
  assert.equal(await upgrade.versionOf('orders'), 2);
  rejected(await upgrade.call('queue'), 'no-such-machine');
  assert.deepEqual(upgrade.statusOf('queue'), {
    name: 'queue',
    version: 0,
    newest: 1,
    waitsFor: 'b does not have it',
  });
});

test('[SM-114] a machine, then its next version, come once all members have had them', async () => {
  const upgrade = new Upgrade();
  await upgrade.bootstrap({});
  for (const [version, names] of [
    [1, ['a', 'b', 'c']],
    [2, ['c', 'a', 'b']],
  ] as const) {
    for (const name of names) {
      if (version === 1) rejected(await upgrade.call('orders'), 'no-such-machine');
      else assert.equal(await upgrade.versionOf('orders'), 1);
      await upgrade.restart(name, { orders: version });
      await upgrade.cluster.world.run(2 * SETTINGS.levelDelayMs * Number(name !== names[2]));
    }
    await upgrade.cluster.world.run(SETTINGS.levelDelayMs / 2);
    assert.match(JSON.stringify(upgrade.statusOf('orders')), /rises automatically once all/);
    await upgrade.active('orders', version);
    await upgrade.cluster.world.run(100);
    const reported = upgrade.cluster.world.lines.filter((line) =>
      line.includes(`version ${version} of state machine orders is active`),
    );
    assert.equal(reported.length, IDS.length, 'each node logs it');
    assert.equal(await upgrade.versionOf('orders'), version);
  }
});

test('[SM-114] a learner without the machine holds it up, and so does `holdLevel`', async () => {
  const upgrade = new Upgrade();
  const { world } = upgrade.cluster;
  await upgrade.bootstrap({});
  const leader = await upgrade.cluster.leader();
  const change = { type: 'add', id: id('d'), address: 'd:1', promote: false } as const;
  void leader.node.changeMembership(change);
  upgrade.start('d', {});
  await world.until('d follows', () => upgrade.cluster.status('d').role === 'follower');
  for (const name of IDS) await upgrade.restart(name, { orders: 1 });
  await world.run(3 * SETTINGS.levelDelayMs);
  assert.match(JSON.stringify(upgrade.statusOf('orders')), /d does not have it/);
  rejected(await upgrade.call('orders'), 'no-such-machine');
  await upgrade.restart('d', { orders: 1 }, { holdLevel: true });
  await world.run(3 * SETTINGS.levelDelayMs);
  assert.match(JSON.stringify(upgrade.statusOf('orders')), /d runs with holdLevel/);
  rejected(await upgrade.call('orders'), 'no-such-machine');
  void (await upgrade.cluster.leader()).node.changeMembership({ type: 'raiseLevel' });
  await upgrade.active('orders', 1);
});

/** A cluster whose nodes all have version 2 of these machines, and wait for an operator. */
async function heldUpgrade(machines = ['orders']): Promise<Upgrade> {
  const upgrade = new Upgrade();
  const at = (version: number) => Object.fromEntries(machines.map((name) => [name, version]));
  await upgrade.bootstrap(at(1));
  for (const name of IDS) await upgrade.restart(name, at(2), { holdLevel: true });
  await upgrade.cluster.world.run(2 * SETTINGS.levelDelayMs);
  return upgrade;
}

/** Raises the level on the leader, and returns `done` or the error. */
async function raise({ cluster }: Upgrade, meanwhile?: (leader: string) => void): Promise<string> {
  const { node } = await cluster.leader();
  const raising = node.changeMembership({ type: 'raiseLevel' });
  meanwhile?.(node.status().id);
  return await outcomeOf(cluster, raising);
}

test('[SM-114] `raiseLevel` returns once the new version is active', async () => {
  const upgrade = await heldUpgrade();
  assert.equal(await raise(upgrade), 'done');
  assert.equal(upgrade.cluster.currentLeader()!.node.status().machines![0]!.version, 2);
});

test('[SM-114] `raiseLevel` names a member that may lack the new version', async () => {
  const upgrade = await heldUpgrade();
  const { id: away } = upgrade.cluster.follower().node.status();
  await upgrade.cluster.stop(away);
  await upgrade.cluster.world.run(100);
  assert.match(await raise(upgrade), RegExp(`^membership-refused.* ${away} is not connected`));
  upgrade.start(away, { orders: 2 }, { holdLevel: true });
  await upgrade.cluster.world.run(2 * SETTINGS.levelDelayMs);
  assert.equal(await upgrade.versionOf('orders'), 1);
});

test('[SM-114] `raiseLevel` names a member that lacks the new version', async () => {
  const upgrade = await heldUpgrade();
  await upgrade.restart('c', { orders: 1 });
  await upgrade.cluster.world.run(SETTINGS.levelDelayMs);
  assert.match(await raise(upgrade), /^membership-refused.* orders .*: c has version 1$/);
});

test('[SM-114] `raiseLevel` activates one machine while a member lacks another', async () => {
  const upgrade = await heldUpgrade();
  await upgrade.restart('c', { orders: 2, queue: 1 });
  await upgrade.cluster.world.run(SETTINGS.levelDelayMs);
  assert.equal(await raise(upgrade), 'done');
  assert.equal(await upgrade.versionOf('orders'), 2);
});

test('[SM-114] a failed migration holds up no other, and the next call names it', async () => {
  const upgrade = await heldUpgrade(['broken', 'converted']);
  assert.equal(await raise(upgrade), 'done');
  const { id: leader } = upgrade.cluster.currentLeader()!.node.status();
  const active = { name: 'converted', version: 2, newest: 2, waitsFor: undefined };
  assert.deepEqual(upgrade.statusOf('converted', leader), active);
  assert.match(await raise(upgrade), /^membership-refused.* broken .* failed: .*a typo/);
});

test('[SM-114] `raiseLevel` fails if its leader is deposed before the activation', async () => {
  const upgrade = await heldUpgrade();
  const outcome = await raise(upgrade, (leader) => upgrade.cluster.isolate(leader));
  assert.match(outcome, /^not-leader unknown: the leader changed/);
  upgrade.cluster.heal();
  await upgrade.cluster.world.run(2 * SETTINGS.levelDelayMs);
  assert.equal(await upgrade.versionOf('orders'), 1);
  assert.equal(await raise(upgrade), 'done');
  assert.equal(await upgrade.versionOf('orders'), 2);
});

test('[SM-111] a node without an active machine stops, and returns with the program', async () => {
  const upgrade = new Upgrade();
  const { cluster } = upgrade;
  await upgrade.bootstrap({ orders: 1 });
  assert.equal(await upgrade.versionOf('orders'), 1);
  await cluster.stop('c');
  // Node c first catches up from the log, and then from a snapshot.
  for (const commands of [1, 50]) {
    for (let i = 0; i < commands; i++) await upgrade.call('orders');
    const lacking = upgrade.start('c', {});
    const end = (): unknown => lacking.startError ?? lacking.fatal;
    await cluster.world.until('c stops', () => end() !== undefined);
    assert.match(
      messageOf(end()),
      /^this cluster uses machine orders, version 1; this program does not have it\. Start the/,
    );
    cluster.instances.delete('c');
    assert.equal(await upgrade.versionOf('orders'), 1, 'the cluster continues');
  }
  upgrade.start('c', { orders: 1 });
  await cluster.world.until('c is ready', () => cluster.status('c').ready === true);
});

test('[SM-103] after a drop, nodes can be started without the machine in any order', async () => {
  const upgrade = new Upgrade({ trailingEntries: 1_000, snapshotEveryEntries: 1_000 });
  const { cluster } = upgrade;
  await upgrade.bootstrap({ orders: 1, queue: 1 });
  for (let i = 0; i < 5; i++) await upgrade.call('orders');
  await cluster.stop('c');
  await cluster.leader();
  resultOf(await upgrade.send({ type: 'dropMachine', machine: 'orders' }), 'done');
  const lines = (): readonly string[] =>
    cluster.world.lines.filter((line) =>
      line.includes('machine orders was dropped: this node can be started without it'),
    );
  await cluster.world.until('two nodes have saved their state', () => lines().length === 2);
  // A node that was down needs the machine once more to catch up.
  upgrade.start('c', { orders: 1, queue: 1 });
  await cluster.world.until('c has saved its state, too', () => lines().length === 3);
  const change = { type: 'add', id: id('d'), address: 'd:1', promote: false } as const;
  void (await cluster.leader()).node.changeMembership(change);
  upgrade.start('d', { queue: 1, books: 1 });
  await cluster.world.until('d follows', () => cluster.status('d').ready === true);
  for (const name of ['b', 'a', 'c']) {
    await upgrade.restart(name, { queue: 1, books: 1 });
    rejected(await upgrade.call('orders'), 'no-such-machine');
    assert.equal(await upgrade.versionOf('queue'), 1);
  }
  await upgrade.active('books', 1);
  for (const name of IDS) await upgrade.restart(name, { orders: 2, queue: 1, books: 1 });
  await cluster.world.run(3 * SETTINGS.levelDelayMs);
  rejected(await upgrade.call('orders'), 'no-such-machine');
  const { droppedMachines } = cluster.status('a');
  assert.deepEqual(droppedMachines, [{ name: 'orders', isNeeded: false }]);
  assert.equal(upgrade.statusOf('orders'), undefined, 'nothing waits for it');
});
