/**
 * Commands that may take long are carried out in steps, so that a node can do other things in
 * between. The state shows half of the command until the last step.
 */
import type { RegistryResult } from './schema/types.ts';

/** Work that pauses at each `yield`. */
export type Steps<T> = Generator<undefined, T, undefined>;

/** The rest of a command. */
export interface Unfinished {
  readonly type: 'unfinished';
  readonly steps: Steps<RegistryResult>;
}

/** What carrying out a command returns: its result, or the rest of the work. */
export type Progress = RegistryResult | Unfinished;

/** Items that a loop handles between two pauses when each costs next to nothing. */
export const ITEMS_PER_STEP = 256;

/** Continues with `next` once the steps are done. */
export function after<T>(steps: Steps<T>, next: (value: T) => Progress): Unfinished {
  return { type: 'unfinished', steps: chain(steps, next) };
}

function* chain<T>(steps: Steps<T>, next: (value: T) => Progress): Steps<RegistryResult> {
  const progress = next(yield* steps);
  return progress.type === 'unfinished' ? yield* progress.steps : progress;
}

/** The same steps, and then those of `encode` if it takes any. */
export function* andThen<T>(
  steps: Steps<T>,
  encode: (value: T) => Uint8Array | Steps<Uint8Array>,
): Steps<Uint8Array> {
  const encoded = encode(yield* steps);
  return encoded instanceof Uint8Array ? encoded : yield* encoded;
}

/** Takes the first step. Most work ends with it, and returns its value at once. */
export function begun<T>(steps: Steps<T>): T | Steps<T> {
  const first = steps.next();
  return first.done === true ? first.value : steps;
}

/** Sorts by key. The keys must differ. */
export function sortByKey<T extends { readonly key: string }>(items: Iterable<T>): Steps<T[]> {
  return sortInSteps(items, (a, b) => (a.key < b.key ? -1 : 1));
}

type Order<T> = (a: T, b: T) => number;

/**
 * A stable sort: items that are equal in this order stay in theirs. An item that takes long to
 * compare has a weight above 1, and counts as so many items of a step.
 */
export function* sortInSteps<T>(
  items: Iterable<T>,
  order: Order<T>,
  weightOf: (item: T) => number = () => 1,
): Steps<T[]> {
  let runs: T[][] = [];
  let run: T[] = [];
  let weight = 0;
  for (const item of items) {
    run.push(item);
    weight += weightOf(item);
    if (weight < ITEMS_PER_STEP) continue;
    runs.push(run.toSorted(order));
    run = [];
    weight = 0;
    yield;
  }
  runs.push(run.toSorted(order));
  while (runs.length > 1) {
    const longer: T[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      longer.push(yield* merge(runs[i]!, runs[i + 1] ?? [], order, weightOf));
    }
    runs = longer;
  }
  return runs[0]!;
}

function* merge<T>(
  one: readonly T[],
  other: readonly T[],
  order: Order<T>,
  weightOf: (item: T) => number,
): Steps<T[]> {
  const merged: T[] = [];
  let [i, j, weight] = [0, 0, 0];
  while (i < one.length || j < other.length) {
    const isNext = j === other.length || (i < one.length && order(one[i]!, other[j]!) <= 0);
    const item = isNext ? one[i++]! : other[j++]!;
    merged.push(item);
    weight += weightOf(item);
    if (weight < ITEMS_PER_STEP) continue;
    weight = 0;
    yield;
  }
  return merged;
}
