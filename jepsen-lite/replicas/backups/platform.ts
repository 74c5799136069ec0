/** What a seed draws for its story: probes, the bucket's limits, DNS and a secret. */
import { RandomSource, randomFor } from '../../simulation/random.ts';
import type { Fleet } from '../fleet.ts';

/** A liveness probe ends a process that is not ready this long after its start. */
export const START_LIMIT_MS = 20_000;

export interface Platform {
  readonly limitsStarts: boolean;
  /** Whether the storage accepts one write a second to a key. */
  readonly throttlesKeys: boolean;
  /** Which replicas DNS lists. `ready` lists all if none is ready, and needs a secret. */
  readonly lists: 'all' | 'reachable' | 'ready';
  readonly hasSecret: boolean;
  /** Whether the replicas have the option `advertise`. */
  readonly isAdvertised: boolean;
  /** Whether each group of replicas is an environment of its own. */
  readonly hasPreviews?: boolean;
}

export function drawPlatform(seed: number): Platform {
  const dice = new RandomSource(randomFor(seed, 'platform'));
  const lists = dice.pick(['all', 'reachable', 'ready'] as const);
  return {
    limitsStarts: dice.chance(0.4),
    throttlesKeys: dice.chance(0.4),
    lists,
    hasSecret: dice.chance(0.4) || lists === 'ready',
    isAdvertised: dice.chance(0.2),
  };
}

/** Returns the addresses that DNS shows to the replica at `from`, or to a client. */
export function shownBy(
  { lists }: Platform,
  { running, network, dark }: Fleet,
  addresses: readonly string[],
  from: string,
): readonly string[] {
  const asker = running.get(from);
  const isReachable = (address: string): boolean => {
    const one = running.get(address);
    return one && asker ? !network.isCut(asker.id, one.id) : !dark.has(address);
  };
  const isReady = (address: string): boolean => {
    const one = running.get(address);
    return one?.isReady === true && !one.isLeaving;
  };
  if (lists === 'reachable') return addresses.filter(isReachable);
  return lists === 'ready' && addresses.some(isReady) ? addresses.filter(isReady) : addresses;
}
