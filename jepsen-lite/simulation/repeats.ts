/** Starts and stops the extras that repeat messages and calls. */
import { REPEATS } from '../faults/extras.ts';
import { BurstClient } from './burst-client.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedNode } from './node.ts';
import { RandomSource, randomByTime } from './random.ts';
import { responseFaults } from './response-faults.ts';

/** How often to poll for newly started nodes, in election timeouts. */
const POLL_SHARE = 0.1;

/**
 * Starts duplicating messages and responses. The returned function stops the faults on clients;
 * late messages between nodes end only when the network heals.
 */
export function startRepeats(cluster: SimulatedCluster, clients: ClientNetwork): () => void {
  const { world, network, sometimes, seed } = cluster;
  const { extras = [], settings } = cluster.configuration;
  const { electionTimeoutMs = 1_000 } = settings;
  const diceOf = (purpose: string): RandomSource =>
    new RandomSource(randomByTime(seed, purpose, () => world.now));
  const stop = new AbortController();
  if (extras.includes('lateMessages')) {
    readAfterStarts(cluster, electionTimeoutMs * POLL_SHARE, stop.signal);
    const onCopy = (): void => sometimes.met('messageLate');
    network.repeatLate(diceOf('late messages'), electionTimeoutMs, onCopy);
  }
  if (extras.includes('lostResponses')) {
    clients.responseFaults = responseFaults(diceOf('lost responses'), electionTimeoutMs);
  }
  const hasBursts =
    extras.some((extra) => REPEATS.includes(extra)) &&
    cluster.running().some(({ openChannel }) => openChannel !== undefined);
  const bursts = hasBursts ? new BurstClient(cluster, clients, diceOf('bursts')) : undefined;
  bursts?.start(electionTimeoutMs);
  return () => {
    clients.responseFaults = undefined;
    bursts?.stop();
    stop.abort();
  };
}

/**
 * Reads once at each process right after its start, when it is most likely behind. Clients connect
 * too late for that. The read is checked like any other.
 */
function readAfterStarts(cluster: SimulatedCluster, pollMs: number, signal: AbortSignal): void {
  const known = new WeakSet<SimulatedNode>();
  const poll = (): void => {
    if (signal.aborted) return;
    for (const node of cluster.running()) {
      if (!node.isStarted || known.has(node)) continue;
      known.add(node);
      node.incarnation.run(() => node.raft.readBarrier('linearizable', () => {}));
    }
    cluster.world.after(pollMs, poll);
  };
  poll();
}
