/**
 * Faults that follow a rare message at once, and hit its sender or its receiver. A vote or a
 * snapshot is under way for milliseconds, so faults at random times seldom meet one.
 */
import type { PeerMessage } from '../../src/transport/index.ts';
import { durationsOf } from '../faults/durations.ts';
import type { Fault } from '../faults/fault.ts';
import { bothDirections } from '../faults/partition-links.ts';
import type { SimulatedCluster } from './cluster.ts';
import { RandomSource, randomByTime } from './random.ts';

/** The least time between two ambushes, in election timeouts. */
const REST_TIMEOUTS = 2;

/** The rare step of the protocol that the message belongs to, if any. */
function occasionOf(message: PeerMessage): string | undefined {
  const { type } = message;
  if (type === 'voteRequest' || type === 'voteResponse') return 'vote';
  if (type === 'timeoutNowRequest') return 'handover';
  if (type === 'snapshotChunkRequest') return message.last ? 'install' : 'chunk';
  if (type === 'appendResponse' && message.result.type !== 'accepted') return 'conflict';
  const entries = type === 'appendRequest' ? message.entries : [];
  return entries.some((entry) => entry.type === 'membership') ? 'change' : undefined;
}

export function startAmbushes(cluster: SimulatedCluster, inject: (fault: Fault) => void): void {
  const { world, seed, onDelivered } = cluster;
  const { electionTimeoutMs = 1_000 } = cluster.configuration.settings;
  const dice = new RandomSource(randomByTime(seed, 'ambushes', () => world.now));
  const someMs = durationsOf(dice, electionTimeoutMs);
  // Each occasion has its own share, so that the frequent ones do not take all turns.
  const shares = new Map<string, number>();
  let restsUntilMs = 0;
  cluster.onDelivered = (message) => {
    onDelivered(message);
    const occasion = world.now < restsUntilMs ? undefined : occasionOf(message);
    if (occasion === undefined) return;
    if (!dice.chance(shares.getOrInsertComputed(occasion, () => dice.magnitude(0.1, 1)))) return;
    restsUntilMs = world.now + REST_TIMEOUTS * electionTimeoutMs;
    const node = dice.chance(0.65) ? message.to : message.from;
    const timed = { atMs: 0, forMs: someMs(0.1, 3) };
    const others = [...cluster.hosts.keys()].filter((id) => id !== node);
    const fault = dice.pick<Fault>([
      { type: 'crash', ...timed, node, whilePending: false, power: false },
      { type: 'crash', ...timed, node, whilePending: true, power: true },
      {
        type: 'partition',
        ...timed,
        shape: 'one',
        links: bothDirections([node], others),
        flapMs: 0,
      },
      { type: 'disk', ...timed, node, how: { type: 'slow', latencyMs: someMs(0.1, 1) } },
      { type: 'disk', ...timed, node, how: { type: 'error', written: dice.chance(0.5) } },
      { type: 'pause', ...timed, node },
    ]);
    world.after(dice.pick([0, someMs(0.005, 0.1)]), () => inject(fault));
  };
}
