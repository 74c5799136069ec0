/** Starts and stops the extras that repeat messages and calls. */
import { REPEATS } from '../faults/extras.ts';
import { BurstClient } from './burst-client.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import { Dice, randomByMoment } from './random.ts';
import { responseFaults } from './response-faults.ts';

/** Returns the function that stops the clients' part. Late messages end when the network heals. */
export function startRepeats(cluster: SimulatedCluster, clients: ClientNetwork): () => void {
  const { world, network, sometimes, seed } = cluster;
  const { extras = [], settings } = cluster.configuration;
  const { electionTimeoutMs = 1_000 } = settings;
  const diceOf = (purpose: string): Dice =>
    new Dice(randomByMoment(seed, purpose, () => world.now));
  if (extras.includes('lateMessages')) {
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
  };
}
