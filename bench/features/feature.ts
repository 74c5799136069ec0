/** One feature beside a baseline, and the inputs of both. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import type { Registry } from '../../src/index.ts';
import type { Systems } from './systems.ts';

/** Does some work, and resolves to the number of units in it, such as calls or keys. */
export type Side = () => Promise<number>;

export interface Feature {
  readonly name: string;
  readonly baseline: string;
  /** The smaller of the two sizes, and what it counts. The other is ten times as large. */
  readonly size: number;
  readonly unit: string;
  /** The feature is measured only if the run compares with this system. */
  readonly peer?: 'etcd' | 'redis';
  prepare(systems: Systems, size: number): Promise<readonly [holdfast: Side, baseline: Side]>;
}

const LATIN = 'abcdefghijklmnopqrstuvwxyz';

/** Inputs are random, so that nothing can be tuned to them. */
export function text(length: number, letters: string = LATIN): string {
  return Array.from({ length }, () => letters[randomInt(letters.length)]).join('');
}

export const VALUE: string = text(100);

export function keysUnder(prefix: string, length: number): string[] {
  return Array.from({ length }, (_, at) => `${prefix}/${text(10)}${at}`);
}

/** Makes `count` calls, `inFlight` at a time, and resolves to the count. */
export async function calls(
  count: number,
  inFlight: number,
  call: (at: number) => unknown,
): Promise<number> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await call(next++);
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return count;
}

/** The two sides of a feature that differ only in their call. */
export function sides(
  count: number,
  inFlight: number,
  ours: (at: number) => unknown,
  baseline: (at: number) => unknown,
): [Side, Side] {
  return [() => calls(count, inFlight, ours), () => calls(count, inFlight, baseline)];
}

export function fill(registry: Registry, keys: readonly string[]): Promise<number> {
  return calls(keys.length, 1_000, (at) => registry.put(keys[at]!, VALUE));
}

export async function countOf(
  items: AsyncIterable<unknown>,
  limit: number = Infinity,
): Promise<number> {
  let count = 0;
  for await (const _ of items) if (++count === limit) break;
  return count;
}

/** A side that did less than its work would seem fast. */
export function exactly(count: number, expected: number): number {
  assert.equal(count, expected);
  return count;
}
