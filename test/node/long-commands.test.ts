/** Commands that a state machine applies in steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Consistency, StateMachine } from '../../src/node/index.ts';
import { Cluster, resultOf, type Call, type Instance } from './support/cluster.ts';
import { bytes, text, type CountingMachine } from './support/machine.ts';

/** Together the steps take several election timeouts. */
const STEPS = 600;
const STEP_MS = 10;
const CONSISTENCIES: readonly Consistency[] = ['linearizable', 'lease', 'local'];

/** While `long` is unfinished, the machine shows `half`. */
function* applyLong(
  machine: CountingMachine,
  apply: () => Uint8Array,
): Generator<undefined, Uint8Array> {
  machine.counts.set('half', 1);
  for (let i = 0; i < STEPS; i++) yield;
  machine.counts.delete('half');
  return apply();
}

/** Makes the node apply `long` in steps, one per loop iteration. */
function applyInSteps(cluster: Cluster, { machine, life }: Instance): void {
  const stepping: StateMachine = machine;
  stepping.applyInSteps = (command, context) => {
    const apply = (): Uint8Array => machine.apply(command, context);
    return text(command) === 'long' ? applyLong(machine, apply) : apply();
  };
  life.endsTurn = () => {
    life.pause(cluster.world.now + STEP_MS, false);
    return true;
  };
}

/** A cluster whose nodes are all in the middle of `long`. */
async function amidLong(names: readonly string[]): Promise<{
  readonly cluster: Cluster;
  readonly leader: Instance;
  readonly long: Call;
}> {
  const cluster = new Cluster(names, {
    leaderSide: () => ({
      elected: () => undefined,
      deposed: () => undefined,
      query: (asked) => asked,
      due: () => undefined,
    }),
    settings: { requestTimeoutMs: 60_000, snapshotEveryEntries: 5, trailingEntries: 0 },
  });
  const leader = await cluster.startAll();
  for (const instance of cluster.running()) applyInSteps(cluster, instance);
  const long = cluster.propose(leader, 'long');
  await cluster.world.until('all are in the middle of it', () =>
    cluster.running().every(({ machine }) => machine.counts.has('half')),
  );
  return { cluster, leader, long };
}

test('[NODE-81] reads wait for a long command, and the leader keeps its place', async () => {
  const { cluster, leader, long } = await amidLong(['a', 'b', 'c']);
  const { term } = leader.node.status();
  const reads = cluster
    .running()
    .flatMap((node) => CONSISTENCIES.map((consistency) => cluster.read(node, 'half', consistency)));
  const next = cluster.propose(leader, 'next');
  await cluster.settled(long, next, ...reads);
  assert.deepEqual([resultOf(long), resultOf(next)], ['long#1@3', 'next#1@4']);
  assert.deepEqual(new Set(reads.map(resultOf)), new Set(['0']));
  assert.equal(leader.node.status().term, term);
});

test('[NODE-81] the leader side is asked while a long command is unfinished', async () => {
  const { cluster, leader, long } = await amidLong(['a', 'b', 'c']);
  let result = '';
  leader.node.leaderQuery(bytes('renew'), (given) => {
    result = given.type === 'ok' ? text(given.payload) : given.error.code;
  });
  await cluster.world.until('it is answered', () => result !== '');
  assert.deepEqual([result, long.results], ['renew', 0]);
});

test('[NODE-81] a snapshot that is asked for within a long command shows all of it', async () => {
  const { cluster, leader } = await amidLong(['a']);
  let isSaved = false;
  const saving = leader.node.saveSnapshot().finally(() => {
    isSaved = true;
  });
  await cluster.world.until('it is saved', () => isSaved);
  assert.equal(await saving, 3);
  await cluster.crash('a');
  const again = cluster.start('a');
  await cluster.leader();
  assert.deepEqual(
    [again.machine.counts.get('long'), again.machine.counts.has('half')],
    [1, false],
  );
});

test('[NODE-81] a command that was unfinished when its node crashed is applied again', async () => {
  const { cluster } = await amidLong(['a']);
  await cluster.crash('a');
  const again = cluster.start('a');
  await cluster.leader();
  await cluster.world.until('it is applied', () => again.machine.counts.has('long'));
  assert.equal(again.machine.counts.get('long'), 1);
});

test('[NODE-81] a snapshot replaces the state of a node in the middle of a command', async () => {
  const { cluster, leader, long } = await amidLong(['a', 'b', 'c']);
  const behind = cluster.follower();
  // It never gets to the end of the command.
  behind.life.endsTurn = () => {
    behind.life.pause(cluster.world.now + 1000, false);
    return true;
  };
  cluster.isolate(behind.id);
  await cluster.settled(long);
  for (let i = 0; i < 10; i++) await cluster.write(leader, `after ${i}`);
  cluster.heal();
  await cluster.converged();
  assert.deepEqual([behind.machine.restores, behind.machine.counts.has('half')], [1, false]);
});
