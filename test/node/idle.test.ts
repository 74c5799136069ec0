/** How often an idle node runs an iteration of its main loop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultSettings } from '../../src/node/index.ts';
import { Cluster, type Instance } from './support/cluster.ts';
import { bytes } from './support/machine.ts';

const HEARTBEATS = 100;

/** How many loop iterations each node runs during `HEARTBEATS` heartbeat intervals. */
async function turnsOf(cluster: Cluster): Promise<Map<string, number>> {
  const turns = new Map<string, number>();
  // An idle node flushes its transport once in each loop iteration.
  for (const { id, transport } of cluster.running()) {
    const flush = transport.flush.bind(transport);
    turns.set(id, 0);
    transport.flush = () => {
      turns.set(id, turns.get(id)! + 1);
      flush();
    };
  }
  await cluster.world.run(HEARTBEATS * defaultSettings.heartbeatMs);
  return turns;
}

test('[NODE-83] idle nodes wake for heartbeats, their responses and one timer', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader: Instance = await cluster.startAll();
  await cluster.converged();
  await cluster.world.run(1_000);
  const turns = await turnsOf(cluster);
  for (const [name, count] of turns) {
    // The leader receives two responses to each heartbeat that it sends.
    const most = name === leader.id ? 3.1 * HEARTBEATS : 1.1 * HEARTBEATS;
    assert.ok(count > 0.9 * HEARTBEATS && count < most, `${name}: ${count}`);
  }
});

test('[NODE-83] a node that leads alone takes one turn in each heartbeat interval', async () => {
  const cluster = new Cluster(['a']);
  await cluster.startAll();
  await cluster.world.run(1_000);
  const turns = await turnsOf(cluster);
  const count = turns.get('a')!;
  assert.ok(count > 0.9 * HEARTBEATS && count < 1.1 * HEARTBEATS, String(count));
});

test('[NODE-83] a node is idle a second after its last work, and only with a leader', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const idle = (): unknown[] => cluster.running().map(({ node }) => node.isIdle);
  await cluster.world.run(2_000);
  assert.deepEqual(idle(), [true, true, true]);
  leader.node.propose(bytes('work'), () => {});
  await cluster.world.run(900);
  assert.deepEqual(idle(), [false, false, false]);
  await cluster.world.run(500);
  assert.deepEqual(idle(), [true, true, true]);
  for (const { id } of cluster.running()) if (id !== leader.id) await cluster.crash(id);
  await cluster.world.run(defaultSettings.electionTimeoutMs + defaultSettings.tickMs);
  assert.deepEqual(idle(), [false]);
});

test('[NODE-19] what the leader side names a time for is proposed within a tick', async () => {
  let nextDueAt = Infinity;
  const cluster = new Cluster(['a'], {
    leaderSide: () => ({
      elected: () => {},
      deposed: () => {},
      query: (request) => request,
      due: (time) => {
        if (time < nextDueAt) return undefined;
        const command = bytes(`due at ${nextDueAt}`);
        nextDueAt = nextDueAt > 4_000 ? Infinity : nextDueAt + 37;
        return command;
      },
      get nextDueAt() {
        return nextDueAt;
      },
    }),
  });
  const { machine } = await cluster.startAll();
  await cluster.world.run(1_000);
  nextDueAt = 2_000;
  await cluster.world.run(5_000);
  const named = machine.applied.filter(({ command }) => command.startsWith('due at'));
  assert.ok(named.length > 50);
  for (const { command, time } of named) {
    const lateMs = time - Number(command.slice('due at '.length));
    assert.ok(lateMs >= 0 && lateMs <= defaultSettings.tickMs + 1, `${command}: ${lateMs} late`);
  }
});
