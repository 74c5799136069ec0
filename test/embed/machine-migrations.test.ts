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
import { freeAddresses, SETTINGS, until } from './support/cluster.ts';

interface Seats {
  readonly taken: StateMap<number, string>;
}

const seatsWith = (migration?: (state: Seats) => void) =>
  defineStateMachine({
    name: 'seats',
    ...(migration && { version: 2, migrate: { 2: migration } }),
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
  const addresses = await freeAddresses(IDS.length);
  const peers = Object.fromEntries(IDS.map((id, i) => [id, addresses[i]!]));
  const stores = IDS.map(() => new MemoryLogStore());
  const nodes: HoldfastNode[] = [];
  const deploy = async (seats: typeof first, places = [0, 1, 2]): Promise<void> => {
    await Promise.all(places.map(async (i) => await nodes[i]?.stop()));
    const start = async (i: number): Promise<void> => {
      const own = { id: IDS[i]!, store: stores[i]!, machines: { seats }, log: () => undefined };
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
  await cluster.all('the approval', ({ waitsFor }) => /holds the level/.test(waitsFor ?? ''));
  await until('a leader', () => nodes.some((node) => node.status().role === 'leader'));
  const session = await nodes[0]!.registry.openSession({ ttl: '6s' });
  try {
    await nodes[0]!.raiseLevel();
    await cluster.all('the migration', ({ waitsFor }) => /it migrates/.test(waitsFor ?? ''));
    const { term } = nodes[0]!.status();
    const early = nodes[0]!.registry.get('key', { timeout: '7s' });
    await assert.rejects(early, /migrates machine seats to version 2/);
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
