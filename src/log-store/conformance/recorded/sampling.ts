/**
 * Chooses the crashes to try. A run has thousands, and most of them resemble each other, so the
 * first crash of each kind has priority.
 */
import { keyOf } from '../disk/image.ts';
import type { Crash } from './crash-points.ts';

/**
 * How many images are opened concurrently, since each `open` may wait for the lock of a killed
 * process to expire.
 */
const AT_ONCE = 16;

export interface RunCrashes {
  readonly crashes: readonly Crash[];
  /** Whether the crash must be tried, whatever the limit. */
  readonly isRequired: (crash: Crash) => boolean;
}

/** Masks numbers and random parts of file names, so that they do not create new kinds. */
function masked(text: string): string {
  return text.replaceAll(/[\da-f]*\d[\da-f-]*/g, '#');
}

/**
 * Returns two keys that classify a crash. The coarse key has the fault, the system call and the
 * lost changes. The fine key adds the step that was running.
 */
function kindsOf({ moment, image, call, isAfterCall, fault = '' }: Crash): readonly string[] {
  const coarse = masked(`${fault} ${isAfterCall ? '' : moment} ${image.lost.join()}`);
  return [coarse, `${coarse} ${call?.step}`];
}

/**
 * Returns groups of crashes that leave the same image, the most important first: the required
 * ones, and at most `limit` more.
 */
export function sample(runs: readonly RunCrashes[], limit: number): Crash[][] {
  const counts = new Map<string, number>();
  const groups = new Map<string, { rank: number; readonly crashes: Crash[] }>();
  for (const [number, { crashes, isRequired }] of runs.entries()) {
    for (const crash of crashes) {
      const key = `${number} ${keyOf(crash.image)}`;
      const group = groups.getOrInsert(key, { rank: Infinity, crashes: [] });
      group.crashes.push(crash);
      const [coarse = 0, fine = 0] = kindsOf(crash).map((kind) => {
        counts.set(kind, (counts.get(kind) ?? 0) + 1);
        return counts.get(kind)!;
      });
      // `coarse` and `fine` count the crashes of the same kind so far. The first of a coarse kind
      // ranks best; the others rank by `fine`, and then by `coarse`.
      const rank = coarse === 1 ? 1 : 1 + fine + coarse / (coarse + 1);
      group.rank = Math.min(group.rank, isRequired(crash) ? 0 : rank);
    }
  }
  const ranked = [...groups.values()].toSorted((one, other) => one.rank - other.rank);
  const required = ranked.filter(({ rank }) => rank === 0).length;
  return ranked.slice(0, required + limit).map(({ crashes }) => crashes);
}

/** Calls `run` for `AT_ONCE` items at a time, and throws the error of the first item that fails. */
export async function inBatches<T>(
  all: readonly T[],
  run: (one: T) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < all.length; at += AT_ONCE) {
    const some = all.slice(at, at + AT_ONCE).map((one) => run(one));
    await Promise.allSettled(some);
    for (const result of some) await result;
  }
}
