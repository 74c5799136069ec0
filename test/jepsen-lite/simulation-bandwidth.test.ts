/** Large values in a simulated cluster whose nodes reach each other at 16 Mbit/s. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientNetwork } from '../../jepsen-lite/simulation/client-network.ts';
import { SimulatedCluster } from '../../jepsen-lite/simulation/cluster.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import type { SimulatedNode } from '../../jepsen-lite/simulation/node.ts';
import { defaultSettings } from '../../src/node/index.ts';

const BYTES_PER_MS = 2_000;
const VALUE = new Uint8Array(1_000_000);
const VALUES = 5;
/** A value takes half a second to each follower, longer than an election timeout. */
const VALUE_MS = VALUE.length / BYTES_PER_MS;

class SlowCluster {
  readonly cluster: SimulatedCluster;
  readonly leader: SimulatedNode;

  private constructor(cluster: SimulatedCluster, leader: SimulatedNode) {
    this.cluster = cluster;
    this.leader = leader;
  }

  /** Three nodes with default settings, and a leader. */
  static async start(): Promise<SlowCluster> {
    const drawn = drawConfiguration(3, { workload: 'register', nodes: 3, clients: 0, extras: [] });
    const cluster = new SimulatedCluster(3, {
      ...drawn,
      settings: { ...defaultSettings, checkInvariants: true },
      limits: {},
      client: { requestTimeout: 20_000 },
      clockRates: [1, 1, 1],
      network: { minLatencyMs: 1, maxLatencyMs: 2 },
    });
    const { hosts, world, network } = cluster;
    const ids = [...hosts.keys()];
    for (const from of ids) for (const to of ids) network.narrow(from, to, BYTES_PER_MS);
    for (const id of ids) cluster.start(id);
    await world.until('somebody leads', () => cluster.leader() !== undefined);
    return new SlowCluster(cluster, cluster.leader()!);
  }

  get follower(): string {
    return [...this.cluster.hosts.keys()].find((id) => id !== this.leader.id)!;
  }

  /** Writes the values one after the other, and returns how long each took. */
  async write(through: string): Promise<number> {
    const { world } = this.cluster;
    const { registry } = new ClientNetwork(this.cluster).add([through]);
    const done: number[] = [];
    const writeAll = async (): Promise<void> => {
      await registry.put('small', '1');
      done.push(world.now);
      for (let i = 0; i < VALUES; i++) {
        await registry.put(`large/${i}`, VALUE);
        done.push(world.now);
      }
    };
    let failure: unknown;
    writeAll().catch((error: unknown) => (failure = error));
    const isOver = (): boolean => done.length > VALUES || failure !== undefined;
    await world.until('all is written', isOver, 120_000);
    assert.equal(failure, undefined);
    return (done.at(-1)! - done[0]!) / VALUES;
  }

  assertSameLeader(): void {
    assert.equal(this.cluster.leader()?.id, this.leader.id);
    assert.equal(this.leader.raft.status().term, 1);
  }
}

test('[JEPSEN-410] large values over slow links leave the leader in office', async () => {
  const slow = await SlowCluster.start();
  const tookMs = await slow.write(slow.leader.id);
  assert.ok(tookMs < 1.2 * VALUE_MS, `each took ${tookMs} ms`);
  slow.assertSameLeader();
});

test('[JEPSEN-410] so do those that a follower forwards', async () => {
  const slow = await SlowCluster.start();
  const tookMs = await slow.write(slow.follower);
  assert.ok(tookMs < 2.4 * VALUE_MS, `each took ${tookMs} ms`);
  slow.assertSameLeader();
});

test('[JEPSEN-410] so does one that was away, and gets what it lacks about once', async () => {
  const slow = await SlowCluster.start();
  const { cluster, follower } = slow;
  cluster.end(follower, false);
  await slow.write(slow.leader.id);
  for (const to of cluster.hosts.keys()) cluster.network.narrow(slow.leader.id, to, 400);
  cluster.start(follower);
  const { world } = cluster;
  const from = world.now;
  const isThere = (): boolean =>
    cluster.at(follower).node!.raft.appliedIndex >= slow.leader.raft.appliedIndex;
  await world.until('it has caught up', isThere, 120_000);
  const leastMs = (VALUES * VALUE.length) / 400;
  assert.ok(world.now - from < 1.4 * leastMs, `${world.now - from} ms, at least ${leastMs}`);
  slow.assertSameLeader();
});
