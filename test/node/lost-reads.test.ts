/** Reads whose request to the leader, or its response, is lost, late or ignored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, resultOf, type Instance } from './support/cluster.ts';

/** Delays all messages of a node from now on, in their order. */
function delayMessages({ world }: Cluster, { transport }: Instance, delayMs: number): void {
  const send = transport.send.bind(transport);
  transport.send = (message) => {
    world.after(delayMs, () => {
      send(message);
      transport.flush();
    });
  };
}

function hasSent({ transport }: Instance, type: string): boolean {
  return transport.sent.some((message) => message.type === type);
}

for (const type of ['readIndexRequest', 'readIndexResponse']) {
  test(`[NODE-540] a read finishes although its first ${type} is lost`, async () => {
    const cluster = new Cluster(['a', 'b', 'c']);
    await cluster.write(await cluster.startAll(), 'x');
    let seen = 0;
    for (const { transport } of cluster.running()) {
      const send = transport.send.bind(transport);
      transport.send = (message) => {
        if (message.type !== type || seen++ > 0) send(message);
      };
    }
    const read = cluster.read(cluster.follower(), 'x', 'linearizable');
    await cluster.settled(read);
    assert.deepEqual([resultOf(read), seen], ['1', 2]);
  });
}

test('[NODE-540] reads finish when a round trip takes three election timeouts', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  // The delay grows in steps, since a sudden gap between heartbeats would cause an election.
  for (let step = 0; step < 6; step++) {
    for (const one of cluster.running()) delayMessages(cluster, one, 100);
    await cluster.world.run(1_500);
  }
  await cluster.write(leader, 'x');
  const reads = cluster.running().map((one) => cluster.read(one, 'x', 'linearizable'));
  await cluster.settled(...reads);
  assert.deepEqual(reads.map(resultOf), ['1', '1', '1']);
});

test('[NODE-542] a wiped voter gets a read index once its store is recorded', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  await cluster.write(leader, 'x');
  const { id } = cluster.follower();
  await cluster.wipe(id);
  const wiped = cluster.start(id);
  await cluster.leader();
  const recorded = (): string => leader.node.status().membership!.members[id]!.storeId;
  const lost = recorded();
  const read = cluster.read(wiped, 'x', 'linearizable');
  await cluster.world.until('it asks', () => hasSent(wiped, 'readIndexRequest'));
  assert.notEqual(recorded(), cluster.status(id).storeId);
  await cluster.world.until('the leader responds', () => hasSent(leader, 'readIndexResponse'));
  assert.notEqual(recorded(), lost);
  await cluster.settled(read);
  assert.equal(resultOf(read), '1');
});
