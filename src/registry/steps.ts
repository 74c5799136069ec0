/**
 * Long-running commands are executed in steps, so that the node can do other work in between. The
 * state is only partly updated until the last step.
 */
import type { RegistryResult } from './schema/types.ts';

/** Work that pauses at each `yield`. */
export type Steps<T> = Generator<undefined, T, undefined>;

/** The remaining steps of a command. */
export interface Unfinished {
  readonly type: 'unfinished';
  readonly steps: Steps<RegistryResult>;
}

/** What executing a command returns: its result, or its remaining steps. */
export type Progress = RegistryResult | Unfinished;

/** The number of cheap items that a loop handles between two pauses. */
export const ITEMS_PER_STEP = 256;

/** Continues with `next` once the steps are done. */
export function after<T>(steps: Steps<T>, next: (value: T) => Progress): Unfinished {
  return { type: 'unfinished', steps: chain(steps, next) };
}

function* chain<T>(steps: Steps<T>, next: (value: T) => Progress): Steps<RegistryResult> {
  const progress = next(yield* steps);
  return progress.type === 'unfinished' ? yield* progress.steps : progress;
}

/** Runs `steps`, then encodes their value, in further steps if `encode` returns any. */
export function* andThen<T>(
  steps: Steps<T>,
  encode: (value: T) => Uint8Array | Steps<Uint8Array>,
): Steps<Uint8Array> {
  const encoded = encode(yield* steps);
  return encoded instanceof Uint8Array ? encoded : yield* encoded;
}

/** Runs the first step. Returns the value if that finishes the work, as it usually does. */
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
 * A stable sort in steps. An item that is slow to compare has a weight above 1, and counts as that
 * many items of a step.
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
