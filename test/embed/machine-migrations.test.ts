/** Migrations that take long, or that throw. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  StateMap,
  type HoldfastNode,
  type RegistryNodeOptions,
} from '../../src/index.ts';
import { RegistryStateMachine, type HostedMachine } from '../../src/registry/index.ts';
import { BARE_HEADER, encodeCommand } from '../../src/registry/schema/codec/command.ts';
import { inThird } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

interface Seats {
  readonly taken: StateMap<number, string>;
}

const seatsWith = (migration?: (state: Seats) => void, newest = migration ? 2 : 1) =>
  defineStateMachine({
    name: 'seats',
    version: newest,
    ...(migration && { migrate: { 2: migration } }),
    state: () => ({ taken: new StateMap<number, string>() }),
    apply: ({ taken }, seat: number, { version }) => taken.set(seat, `version ${version}`),
    query: ({ taken }) => [...taken.values()],
  });
const first = seatsWith();
const IDS = ['a', 'b', 'c'];

function convert({ taken }: Seats): void {
  for (const seat of taken.keys()) taken.set(seat, 'converted');
}

const at = (index: number) => ({ index, term: 1, time: 0 });
const statusOf = (node: HoldfastNode) => node.status().machines![0]!;

/** Three nodes with the first version and one seat. They keep their stores across restarts. */
async function deployment(options: Partial<RegistryNodeOptions> = {}) {
  const others = options.machines;
  const addresses = await freeAddresses(IDS.length);
  const peers = Object.fromEntries(IDS.map((id, i) => [id, addresses[i]!]));
  const stores = IDS.map(() => new MemoryLogStore());
  const nodes: HoldfastNode[] = [];
  const deploy = async (seats: typeof first, places = [0, 1, 2], more = others): Promise<void> => {
    await Promise.all(places.map(async (i) => await nodes[i]?.stop()));
    const start = async (i: number): Promise<void> => {
      const own = {
        id: IDS[i]!,
        store: stores[i]!,
        machines: { seats, ...more },
        log: () => undefined,
      };
      const settings = { ...SETTINGS, levelDelayMs: 50, ...options.settings };
      nodes[i] = await Holdfast.start({ ...options, ...own, peers, settings });
    };
    await Promise.all(places.map(start));
  };
  await deploy(first);
  await until('the machine', () => nodes.every((node) => statusOf(node).version === 1));
  await nodes[0]!.machine(first).propose(1);
  return {
    nodes,
    deploy,
    seats: () => nodes[0]!.machine(first).query(),
    all: (what: string, holds: (status: ReturnType<typeof statusOf>) => boolean) =>
      until(what, () => nodes.every((node) => holds(statusOf(node)))),
    [Symbol.asyncDispose]: async () => void (await Promise.all(nodes.map((node) => node.stop()))),
  };
}

test('[SM-890] a migration that outlasts an election runs once on each node', async () => {
  await using cluster = await deployment();
  let runs = 0;
  const slow = seatsWith((state) => {
    runs++;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SETTINGS.electionTimeoutMs);
    convert(state);
  });
  await cluster.deploy(slow);
  await cluster.all('version 2', ({ version }) => version === 2);
  assert.deepEqual([runs, await cluster.seats()], [3, ['converted']]);
});

test('[SM-890] while a generator migrates, the leader stays and renews sessions', async () => {
  await using cluster = await deployment({
    holdLevel: true,
    settings: { electionTimeoutMs: 3000 },
  });
  const { nodes } = cluster;
  const migration = { mayEnd: false };
  await cluster.deploy(
    seatsWith(function* (state) {
      convert(state);
      while (!migration.mayEnd) yield;
    }),
  );
  await cluster.all('the approval', ({ waitsFor }) => /runs with holdLevel/.test(waitsFor ?? ''));
  await until('a leader', () => nodes.some((node) => node.status().role === 'leader'));
  const session = await nodes[0]!.registry.openSession({ ttl: '6s' });
  try {
    await nodes[0]!.raiseLevel();
    await cluster.all('the migration', ({ waitsFor }) =>
      /its migration is running/.test(waitsFor ?? ''),
    );
    const { term } = nodes[0]!.status();
    const early = nodes[0]!.registry.get('key', { timeout: '7s' });
    await assert.rejects(early, /migrating state machine seats to version 2/);
    assert.deepEqual([nodes[0]!.status().term, session.signal.aborted], [term, false]);
    migration.mayEnd = true;
    assert.deepEqual(await cluster.seats(), ['converted']);
  } finally {
    migration.mayEnd = true;
  }
});

test('[SM-891] a migration that threw is in the status, and waits for all restarts', async () => {
  await using cluster = await deployment();
  let runs = 0;
  const faulty = seatsWith(function* (state) {
    runs++;
    convert(state);
    yield;
    throw new Error('no such row');
  });
  await cluster.deploy(faulty);
  await cluster.all('the error', ({ waitsFor }) => /failed.*no such row/.test(waitsFor ?? ''));
  await until('the snapshots', () =>
    cluster.nodes.every((node) => node.status().snapshotIndex > 0),
  );
  await cluster.nodes[0]!.machine(first).propose(2);
  await cluster.deploy(first, [0]);
  assert.deepEqual(await cluster.seats(), ['version 1', 'version 1']);

  const corrected = seatsWith(convert);
  await cluster.deploy(corrected, [0]);
  await cluster.seats();
  await until('the corrected node leads', async () => {
    await cluster.nodes[0]!.transfer('a').catch(() => undefined);
    return cluster.nodes[0]!.status().role === 'leader';
  });
  await sleep(300);
  assert.deepEqual([runs, await cluster.seats()], [3, ['version 1', 'version 1']]);
  await cluster.deploy(corrected, [1, 2]);
  await cluster.all('version 2', ({ version }) => version === 2);
  assert.deepEqual(await cluster.seats(), ['converted', 'converted']);
});

/** Begins a migration that pauses until `end` is set, and then calls it. */
async function paused(cluster: Awaited<ReturnType<typeof deployment>>) {
  const migration: { end?: () => void } & Disposable = {
    [Symbol.dispose]: () => void (migration.end ??= () => undefined),
  };
  await cluster.deploy(
    seatsWith(function* (state) {
      convert(state);
      while (migration.end === undefined) yield;
      migration.end();
    }),
  );
  await cluster.all('the approval', ({ waitsFor }) => /runs with holdLevel/.test(waitsFor ?? ''));
  await until('a leader', () => cluster.nodes.some((node) => node.status().role === 'leader'));
  const session = await cluster.nodes[0]!.registry.openSession({ ttl: '8s' });
  await cluster.nodes[1]!.transfer('b');
  await cluster.nodes[0]!.raiseLevel();
  await cluster.all('the migration', ({ waitsFor }) =>
    /its migration is running/.test(waitsFor ?? ''),
  );
  return Object.assign(migration, { session });
}

const HELD = { holdLevel: true, settings: { electionTimeoutMs: 1500, stopTimeoutMs: 1000 } };

test(
  '[SM-890] a leader that is elected during a migration renews sessions',
  inThird(3),
  async () => {
    await using cluster = await deployment(HELD);
    using migration = await paused(cluster);
    await cluster.nodes[1]!.stop();
    await sleep(9000);
    assert.equal(migration.session.signal.aborted, false);
    migration.end = () => undefined;
    assert.deepEqual(await cluster.seats(), ['converted']);
  },
);

test('[SM-891] a node that was stopped in a failing migration runs the earlier code', async () => {
  await using cluster = await deployment(HELD);
  using migration = await paused(cluster);
  await cluster.deploy(first, [2]);
  await until('c to wait', () => cluster.nodes[2]!.status().machineFault !== undefined);
  migration.end = () => assert.fail('no such row');
  await until('c to be ready', () => cluster.nodes[2]!.status().ready === true);
  assert.deepEqual(await cluster.nodes[2]!.machine(first).query(), ['version 1']);
});

test('[SM-891] a node with the earlier code stops once the migration has succeeded', async () => {
  await using cluster = await deployment(HELD);
  using migration = await paused(cluster);
  await cluster.deploy(first, [2]);
  migration.end = () => undefined;
  assert.match(String(await cluster.nodes[2]!.stopped), /version 2; this program has version 1/);
});

test(
  '[SM-891] after a rollback of all nodes during a migration, accept helps',
  inThird(1),
  async () => {
    await using cluster = await deployment(HELD);
    using _ = await paused(cluster);
    await cluster.deploy(first);
    await until('all to wait', () =>
      cluster.nodes.every((node) => node.status().machineFault !== undefined),
    );
    await assert.rejects(cluster.seats(), /lacks the migration/);
    await cluster.nodes[0]!.machine(first).accept({ timeout: '30s' });
    assert.deepEqual(await cluster.seats(), ['version 1']);
  },
);

test('[SM-858] a node that alone has a migration for the version diverges', async () => {
  await using cluster = await deployment({ holdLevel: true });
  await cluster.deploy(seatsWith(convert), [2]);
  await cluster.deploy(seatsWith(undefined, 2), [0, 1]);
  await until('a to lead', () =>
    cluster.nodes[0]!.transfer('a').then(
      () => true,
      () => false,
    ),
  );
  await cluster.all('the approval', ({ waitsFor }) => /runs with holdLevel/.test(waitsFor ?? ''));
  await cluster.nodes[0]!.raiseLevel();
  await until('c to diverge', () => /diverged/.test(cluster.nodes[2]!.status().machineFault ?? ''));
});

test('[SM-858] a replay diverges if it runs a migration that all nodes lacked', () => {
  const [lacking, replaying] = [first, seatsWith(convert)].map((seats) => {
    const machines = new Map([['seats', seats.guest() as HostedMachine]]);
    return new RegistryStateMachine({ machines });
  }) as [RegistryStateMachine, RegistryStateMachine];
  const commands = [
    { type: 'setMachines', versions: new Map([['seats', 1]]), mayGrow: true },
    { type: 'migrateMachine', machine: 'seats', version: 2 },
    { type: 'acceptMachine', machine: 'seats' },
  ] as const;
  for (const registry of [lacking, replaying]) {
    registry.levelRaised(5, at(1));
    commands.forEach((one, i) => registry.apply(encodeCommand(BARE_HEADER, one), at(2 + i)));
  }
  const digests = lacking.leaderSide.machines.due(0)!;
  for (const registry of [lacking, replaying]) registry.apply(digests, at(5));
  assert.deepEqual([lacking.isSuspect, replaying.isSuspect], [false, true]);
});

test('[SM-891] a migration waits for level 5', () => {
  const hosted = seatsWith(convert).guest() as HostedMachine;
  const registry = new RegistryStateMachine({ machines: new Map([['seats', hosted]]) });
  const isProposed = () => {
    return (
      registry.leaderSide.machines.migration({ machines: new Map([['seats', 2]]) }) !== undefined
    );
  };
  registry.levelRaised(4, at(1));
  const versions = new Map([['seats', 1]]);
  registry.apply(
    encodeCommand(BARE_HEADER, { type: 'setMachines', versions, mayGrow: true }),
    at(2),
  );
  assert.equal(isProposed(), false);
  registry.levelRaised(5, at(3));
  assert.equal(isProposed(), true);
});

function* inSteps(state: Seats): Generator<void> {
  yield;
  convert(state);
}

const stepsOf = (migration: (state: Seats) => unknown): unknown[] => [
  ...(seatsWith(migration).guest() as HostedMachine).migrate!(1, 2, 5),
];

test('[SM-890] a migration of any shape runs, or fails with its cause', () => {
  const compiled = stepsOf((state) => {
    const steps = inSteps(state);
    const own = { next: () => steps.next(), throw: (error: unknown) => steps.throw(error) };
    return { ...own, [Symbol.iterator]: () => own };
  });
  assert.equal(compiled.length, 1);
  const shapes = {
    *withoutStar(state: Seats) {
      yield inSteps(state);
    },
    async *asynchronous(state: Seats) {
      yield await Promise.resolve(convert(state));
    },
  };
  assert.throws(() => stepsOf((state) => shapes.withoutStar(state)), /use `yield\*`/);
  assert.throws(() => stepsOf((state) => shapes.asynchronous(state)), /not iterable/);
});

const tickets = (version: number) => ({
  tickets: defineStateMachine({
    name: 'tickets',
    version,
    ...(version === 2 && { migrate: { 2: () => undefined } }),
    state: () => ({}),
    apply: () => undefined,
  }),
});

test(
  '[SM-114] `raiseLevel` waits for the last migration, despite a second call',
  inThird(2),
  async () => {
    const settings = { electionTimeoutMs: 2_000 };
    await using cluster = await deployment({ holdLevel: true, machines: tickets(1), settings });
    const { nodes } = cluster;
    const progress = { isHeld: true, isRaised: false };
    const held = seatsWith(function* () {
      while (progress.isHeld) yield;
    });
    await cluster.deploy(held, [0, 1, 2], tickets(2));
    await cluster.all('the approval', ({ waitsFor }) => /runs with holdLevel/.test(waitsFor ?? ''));
    await until('a leader', () => nodes.some((node) => node.status().role === 'leader'));
    const leader = nodes.find((node) => node.status().role === 'leader')!;
    const away = nodes.findIndex((node) => node !== leader);
    const raising = leader.raiseLevel({ timeout: '60s' }).then(() => (progress.isRaised = true));
    try {
      await cluster.all('the migration', ({ waitsFor }) => /is running/.test(waitsFor ?? ''));
      await nodes[away]!.stop();
      await until('the loss', () => /not connected/.test(leader.status().machines![1]!.waitsFor!));
      await assert.rejects(leader.raiseLevel(), /tickets cannot be activated now: . is not conn/);
      assert.equal(progress.isRaised, false);
    } finally {
      progress.isHeld = false;
    }
    await cluster.deploy(held, [away], tickets(2));
    await raising;
    await until('both', () => leader.status().machines!.every(({ version }) => version === 2));
  },
);
