/** The durations of faults, on the time scale of their cluster. */
import type { RandomSource } from '../simulation/random.ts';

/** Returns a function that draws whole milliseconds between two multiples of the timeout. */
export function durationsOf(
  dice: RandomSource,
  electionTimeoutMs: number,
): (from: number, to: number) => number {
  return (from, to) => Math.round(electionTimeoutMs * dice.magnitude(from, to));
}
