/** Three nodes with the file store, as processes, for clients of etcd. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ProcessCluster } from '../../../jepsen-lite/real/process-cluster.ts';
import { EtcdClient } from '../support/client.ts';
import type { SuiteContext } from './suite.ts';

const POLL_MS = 100;

/** Stops them when the work is over. */
export async function withThreeNodes(
  { directory, guard }: SuiteContext,
  work: (cluster: ProcessCluster, leader: string) => Promise<void>,
): Promise<void> {
  const cluster = await ProcessCluster.start({
    nodes: 3,
    store: 'file',
    directory: join(directory, 'nodes'),
    guard,
  });
  try {
    await work(cluster, await leaderOf(cluster));
  } finally {
    await cluster.stop();
  }
}

export async function leaderOf(cluster: ProcessCluster): Promise<string> {
  for (;;) {
    for (const id of cluster.ids) {
      const client = new EtcdClient(cluster.endpoint(id));
      const status = await client.call('Status', {}).catch(() => undefined);
      client.close();
      if (status !== undefined && status.leader === status.header?.member_id) return id;
    }
    await sleep(POLL_MS);
  }
}
