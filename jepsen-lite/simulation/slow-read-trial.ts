/**
 * A test at the end of a run: the links of one follower become slower than an election timeout, and
 * a linearizable read there has to finish.
 */
import type { SimulatedCluster } from './cluster.ts';

/** The delay in each direction, in election timeouts. */
const DELAY_TIMEOUTS = 1.5;
/**
 * The election timeouts to wait after slowing the links, until the follower hears from its leader
 * again.
 */
const SETTLE_TIMEOUTS = 6;
/**
 * The read's timeout, in election timeouts. The follower may need many round trips to catch up
 * first.
 */
const MAX_WAIT_TIMEOUTS = 200;

export async function trySlowRead(cluster: SimulatedCluster): Promise<void> {
  const { configuration, network, hosts, sometimes, violations, world } = cluster;
  const leader = cluster.leader();
  if (configuration.extras?.includes('slowLinks') !== true || violations.isOver) return;
  if (leader === undefined) return;
  const { voters = [] } = leader.raft.status().membership ?? {};
  const timeoutMs = configuration.settings.electionTimeoutMs ?? 1_000;
  // The leader needs a majority without the slow follower.
  const isUp = (id: string): boolean => hosts.get(id)?.node?.isStarted === true;
  if (voters.length < 3 || !voters.every(isUp)) return;
  const far = hosts.get(voters.find((id) => id !== leader.id)!)!.node!;
  for (const other of hosts.keys()) {
    network.slow(far.id, other, DELAY_TIMEOUTS * timeoutMs);
    network.slow(other, far.id, DELAY_TIMEOUTS * timeoutMs);
  }
  await world.runUntil(world.now + SETTLE_TIMEOUTS * timeoutMs, () => violations.isOver);
  const maxWaitMs = MAX_WAIT_TIMEOUTS * timeoutMs;
  let result: string | undefined;
  const done = (error: Error | undefined): void => void (result = error?.message ?? 'ok');
  far.incarnation.run(() => far.raft.readBarrier('linearizable', done, { timeoutMs: maxWaitMs }));
  await world.runUntil(world.now + maxWaitMs, () => result !== undefined || violations.isOver);
  network.healAll();
  // A fault that was still pending may have ended the node.
  if (violations.isOver || far.incarnation.over) return;
  sometimes.met('readOverSlowLink');
  if (result === 'ok') return;
  const link = `a round trip of ${2 * DELAY_TIMEOUTS} election timeouts`;
  const text = `a read at ${far.id} did not finish over ${link}: ${result ?? 'no response'}`;
  violations.report('liveness', text, [far.id]);
}
