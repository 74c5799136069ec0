/** The fault `busy`: for a long time, each iteration of some or all processes is long. */
import type { RandomSource } from '../simulation/random.ts';
import type { BusyFault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

const MIN_ITERATION_MS = 50;
const MAX_ITERATION_MS = 3_000;
/** Up to this length of an iteration, a service must work as usual, only more slowly. */
export const MODERATE_ITERATION_MS = 600;

/** Half of the draws are uniform, since the long iterations are the ones that pass timeouts. */
export function drawIterationMs(dice: RandomSource, maxMs: number = MAX_ITERATION_MS): number {
  const drawn = dice.chance(0.5)
    ? dice.between(MIN_ITERATION_MS, maxMs)
    : dice.magnitude(MIN_ITERATION_MS, maxMs);
  return Math.round(drawn);
}

/** One period of load on some or all nodes, for at least half of the time of the faults. */
export function drawBusyNodes(dice: RandomSource, { nodes, faultsMs }: FaultTargets): BusyFault[] {
  const atMs = Math.round(faultsMs * dice.between(0.1, 0.25));
  const forMs = Math.round(faultsMs * dice.between(0.5, 0.7));
  const iterationMs = drawIterationMs(dice);
  return someOrAll(dice, nodes).map((node) => ({ type: 'busy', atMs, forMs, node, iterationMs }));
}

export function someOrAll<T>(dice: RandomSource, all: readonly T[]): readonly T[] {
  return dice.chance(0.5) ? all : dice.shuffled(all).slice(dice.below(all.length));
}

/**
 * Whether this seed has the fault without being asked to. One in ten has, but none of the first
 * seeds, whose runs the manual and the tests describe.
 */
export function isBusySeed(seed: number): boolean {
  return seed > 50 && seed % 10 === 7;
}
