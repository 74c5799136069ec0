/**
 * Faults during bootstrap, the first start of a cluster. Bootstrap completes once all initial
 * members have contacted each other; these faults hit before that, and while some nodes have not
 * learned of it yet.
 */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';
import { bothDirections } from './partition-links.ts';

/** The share of nodes that start late (`LATE`), and that restart during bootstrap (`RESTARTED`). */
const LATE = 0.3;
const RESTARTED = 0.5;
/** The share of runs in which two nodes cannot reach each other at first. */
const PARTED = 0.7;
/**
 * Among runs with such a partition, the share in which one of the two nodes loses its disk after it
 * has learned of the cluster.
 */
const HALF_BOOTSTRAPPED = 0.6;
const LOST_DISKS = 0.4;

/** Draws the faults of a bootstrap. Their `atMs` counts from the first start of the nodes. */
export function drawBootstrapFaults(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (const node of nodes) {
    const end = { type: 'crash', node, whilePending: dice.chance(0.5) } as const;
    if (dice.chance(LATE)) {
      faults.push({ ...end, atMs: 0, forMs: someMs(0.1, 20), whilePending: false, power: true });
    }
    if (dice.chance(RESTARTED)) {
      faults.push({ ...end, atMs: someMs(0.02, 10), forMs: someMs(0.05, 4), power: false });
    }
  }
  if (nodes.length < 2) return faults;
  if (dice.chance(LOST_DISKS)) {
    const [atMs, forMs] = [someMs(0.02, 10), someMs(0.05, 4)];
    faults.push({ type: 'wipe', atMs, forMs, node: dice.pick(nodes) });
  }
  if (dice.chance(PARTED)) faults.push(...drawParted(dice, nodes, someMs));
  return faults;
}

/**
 * Two nodes cannot reach each other. One of them restarts and learns of the cluster from a third
 * node, while the other still waits. Then the first loses its disk while the third is cut off. The
 * two remaining nodes are then in the state they had before the bootstrap.
 */
function drawParted(
  dice: RandomSource,
  nodes: readonly string[],
  someMs: (from: number, to: number) => number,
): Fault[] {
  const [first, waiting, ...others] = dice.shuffled(nodes);
  const restartMs = someMs(1, 4);
  const aloneMs = restartMs + someMs(3, 20);
  const wipeMs = aloneMs + someMs(0.05, 1);
  const cut = { type: 'partition', flapMs: 0 } as const;
  const pair: Fault = {
    ...cut,
    atMs: 0,
    forMs: wipeMs + someMs(0.05, 1),
    shape: 'pair',
    links: bothDirections([first!], [waiting!]),
  };
  if (!dice.chance(HALF_BOOTSTRAPPED)) return [pair];
  const [atMs, power, whilePending] = [restartMs, dice.chance(0.5), false];
  return [
    pair,
    { type: 'crash', atMs, forMs: someMs(0.05, 1), node: first!, whilePending, power },
    {
      ...cut,
      atMs: aloneMs,
      forMs: someMs(5, 40),
      shape: 'halves',
      links: bothDirections(others, [first!, waiting!]),
    },
    { type: 'wipe', atMs: wipeMs, forMs: someMs(0.05, 1), node: first! },
  ];
}
