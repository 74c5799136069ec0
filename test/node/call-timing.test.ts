/** Where the time of a call goes, and what a node logs at level `debug`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallStages } from '../../src/node/index.ts';
import { Cluster, type Instance } from './support/cluster.ts';
import { bytes } from './support/machine.ts';

interface Timed {
  /** Ms in the queue of the node, until the call was decided, and until it was done. */
  readonly queued: number;
  readonly decided: number | undefined;
  readonly done: number;
}

/** Makes a call, and returns the stages that the node reports when it completes. */
async function timed(
  cluster: Cluster,
  { node }: Instance,
  call: (done: () => void) => void,
): Promise<Timed> {
  const { clock } = node;
  let stages: CallStages | undefined;
  call(() => {
    stages = clock.stages();
  });
  const begunAt = clock.ticks;
  await cluster.world.until('the call is answered', () => stages !== undefined);
  const { takenAt = stages!.doneAt, decidedAt, doneAt } = stages!;
  return {
    queued: clock.msBetween(begunAt, takenAt),
    decided: decidedAt === undefined ? undefined : clock.msBetween(takenAt, decidedAt),
    done: clock.msBetween(begunAt, doneAt),
  };
}

function write(cluster: Cluster, at: Instance): Promise<Timed> {
  return timed(cluster, at, (done) => at.node.propose(bytes('x'), done, { timeoutMs: 500 }));
}

test('[WHO-6] a node knows how long a call was queued, decided and applied', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  await cluster.write(leader, 'first');
  cluster.faults.delayMs = 40;
  const own = await write(cluster, leader);
  assert.ok(own.queued < 5 && own.decided! > 5, JSON.stringify(own));
  const read = await timed(cluster, leader, (done) =>
    leader.node.readBarrier('linearizable', done),
  );
  assert.ok(read.queued < 5 && read.decided! > 5, JSON.stringify(read));
  const forwarded = await write(cluster, cluster.follower());
  assert.ok(forwarded.queued < 5 && forwarded.done > 5, JSON.stringify(forwarded));
  assert.equal(forwarded.decided, undefined);
  cluster.isolate(leader.id);
  const uncommitted = await write(cluster, leader);
  assert.ok(uncommitted.queued < 5 && uncommitted.done >= 500, JSON.stringify(uncommitted));
  assert.equal(uncommitted.decided, undefined);
  await cluster.world.until('it gives up', () => leader.node.status().leader === undefined);
  const queued = await write(cluster, leader);
  assert.ok(queued.queued >= 500, JSON.stringify(queued));
  await cluster.stopAll();
});

test('[WHO-6] a write that was lost with its leader had left the queue', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const { node } = cluster.follower();
  cluster.faults.delayMs = 1_000;
  let stages: CallStages | undefined;
  const done = (): void => {
    stages = node.clock.stages();
  };
  node.propose(bytes('x'), done, { timeoutMs: 5_000 });
  await cluster.world.run(500);
  await cluster.crash(leader.id);
  await cluster.world.until('the call is answered', () => stages !== undefined);
  const { takenAt, doneAt } = stages!;
  assert.ok(takenAt !== undefined && node.clock.msBetween(takenAt, doneAt) > 400);
  await cluster.stopAll();
});

test('[WHO-8] votes, rejected entries and ignored messages are logged at debug', async () => {
  const lines: string[] = [];
  const log = (level: string, line: string): void => void lines.push(`${level}: ${line}`);
  const cluster = new Cluster(['a', 'b', 'c'], { log });
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  cluster.isolate(follower.id);
  for (const command of ['x', 'y', 'z']) await cluster.write(leader, command);
  cluster.heal();
  await cluster.converged();
  const text = lines.join('\n');
  assert.match(text, /debug: asks \w for its vote in term \d/);
  assert.match(text, /debug: votes for \w in term \d/);
  assert.match(text, /debug: leader in term \d/);
  assert.match(text, /debug: ignored \w+ from \w in term \d+: \w/);
  assert.match(text, /info: voters: a, b, c/);
  await cluster.stopAll();
});

test('[WHO-8] no line of level debug is written by default', async () => {
  const lines: string[] = [];
  const log = (level: string): void => void lines.push(level);
  const cluster = new Cluster(['a'], { log, logsDebug: false });
  await cluster.startAll();
  assert.ok(lines.length > 0 && !lines.includes('debug'), lines.join());
  await cluster.stopAll();
});
