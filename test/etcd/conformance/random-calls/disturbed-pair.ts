/**
 * Compares a follower with an etcd while it lags, stalls and restarts:
 * `disturbed-pair.js ADDRESS SEED`.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../../support/client.ts';
import { bytes } from '../../support/node.ts';
import { Comparison, ready } from './comparison.ts';
import { DisturbedCluster } from './disturbed-cluster.ts';
import { largeCalls } from './raised-limits.ts';

const ROUNDS = 4;
const CALLS = 200;
const SLOW_DISK_MS = 8;
/** Sessions get the numbers up to this one, which random calls choose for leases, too. */
const LAST_SESSION = 40;

const [address = '', seed = ''] = process.argv.slice(2);
const etcd = new EtcdClient(address);
await using cluster = await DisturbedCluster.start();
try {
  await ready(etcd);
  const { node, client } = await cluster.withRole('leader');
  while ((await node.registry.openSession({ ttl: '5m' })).id < LAST_SESSION);
  const comparison = new Comparison(etcd, client, Number(seed));
  comparison.mayLag = true;
  for (const call of largeCalls()) await comparison.call(call);
  for (let round = 0; round < ROUNDS; round++) await disturb(comparison, round >= ROUNDS / 2);
  await comparison.watches.compare();
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  etcd.close();
}

/** @param compacts whether the client compacts; otherwise only the cluster does, by itself */
async function disturb(comparison: Comparison, compacts: boolean): Promise<void> {
  const { calls, watches } = comparison;
  const callRandomly = async (): Promise<void> => {
    for (let i = 0; i < CALLS; i++) {
      const call = calls.next();
      if (compacts || call.name !== 'Compact') await comparison.call(call);
    }
    await watches.pause();
  };
  const quiet = { key: bytes('quiet/'), range_end: bytes('quiet0'), start_revision: 2 };
  await comparison.call({ name: 'Watch', request: { create_request: quiet } });
  const follower = await cluster.withRole('follower');
  follower.store.delayMs = Infinity;
  await callRandomly();
  const seen = calls.revision;
  await comparison.moveTo(follower.client);
  const progress = watches.askProgress();
  await sleep(100);
  follower.store.delayMs = SLOW_DISK_MS;
  // A node that is far behind rejects calls until it has caught up.
  await ready(follower.client);
  await callRandomly();
  assert.ok((progress[0] ?? seen) >= seen, `progress ${progress[0]} after revision ${seen}`);
  follower.store.delayMs = 0;
  await cluster.restartAll();
  await comparison.moveTo((await cluster.withRole('leader')).client);
}
