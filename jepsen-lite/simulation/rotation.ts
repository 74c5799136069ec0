/** Choices that come up at regular intervals of seeds, so that none is missing for long. */
import { RandomSource, randomFor } from './random.ts';

/**
 * Returns a number from 0 to below `period`. The seeds from 1 on form blocks of that length, and
 * each block has every number once, in a random order. With independent draws a search would take
 * twice as many seeds, on average, to meet a rare choice.
 */
export function turnOf(seed: number, purpose: string, period: number): number {
  const block = Math.floor((seed - 1) / period);
  const turns = Array.from({ length: period }, (_, turn) => turn);
  return new RandomSource(randomFor(block, purpose)).shuffled(turns)[seed - 1 - block * period]!;
}

/** True for exactly one seed in each block of `period` seeds. */
export function isDue(seed: number, purpose: string, period: number): boolean {
  return turnOf(seed, purpose, period) === 0;
}
