/** Random numbers from seeds: the same numbers for the same seed, on every machine. */

/** Numbers from 0 to below 1, from a generator with a 32-bit state (mulberry32). */
export function createRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + STEP) >>> 0;
    return numberOf(state);
  };
}

const STEP = 0x6d2b79f5;

function numberOf(state: number): number {
  let t = state;
  t = Math.imul(t ^ (t >>> 15), t | 1);
  t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
  return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
}

/**
 * A separate generator for each purpose, so that an additional number for one purpose does not
 * change the numbers for the others.
 */
export function randomFor(seed: number, purpose: string): () => number {
  return createRandom(stateFor(seed, purpose));
}

function stateFor(seed: number, purpose: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < purpose.length; i++) {
    hash = Math.imul(hash ^ purpose.charCodeAt(i), 0x01000193);
  }
  return hash ^ Math.imul(seed + 1, 0x9e3779b1) ^ Math.floor(seed / 2 ** 32);
}

const time = new Float64Array(1);
const timeBits = new Uint32Array(time.buffer);

/**
 * A generator whose numbers depend on the current time (`now`, in any unit), not on how many were
 * drawn at earlier times. If something is left out of a run, unrelated parts therefore stay the
 * same, which makes it possible to shrink failing runs.
 */
export function randomByTime(seed: number, purpose: string, now: () => number): () => number {
  const begin = stateFor(seed, purpose);
  let drawnAt = NaN;
  let state = 0;
  return () => {
    const at = now();
    if (at !== drawnAt) {
      drawnAt = at;
      time[0] = at;
      state = mixed(mixed(begin ^ timeBits[0]!) ^ timeBits[1]!);
    }
    state = (state + STEP) >>> 0;
    return numberOf(state);
  };
}

/** Maps similar numbers to very different ones (the finalizer of MurmurHash3). */
function mixed(bits: number): number {
  let h = bits;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/** Helpers that draw ranges, choices and permutations from one random generator. */
export class RandomSource {
  readonly random: () => number;

  constructor(random: () => number) {
    this.random = random;
  }

  /** Returns a uniformly random number from `from` to below `to`. */
  between(from: number, to: number): number {
    return from + (to - from) * this.random();
  }

  /**
   * Returns a number from `from` to below `to`, log-uniformly: each order of magnitude is equally
   * likely.
   */
  magnitude(from: number, to: number): number {
    return from * power(to / from, this.random());
  }

  /** A whole number from 0 to below `limit`. */
  below(limit: number): number {
    return Math.floor(this.random() * limit);
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  /** Returns a random element of a non-empty list. */
  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }

  shuffled<T>(list: readonly T[]): T[] {
    const left = [...list];
    return list.map(() => left.splice(this.below(left.length), 1)[0]!);
  }
}

/**
 * Raises a positive number to a fractional power. `**` rounds that differently from one version of
 * Node.js to the next, and the last bit of a delay can change a whole run.
 */
export function power(base: number, exponent: number): number {
  return Math.exp(exponent * Math.log(base));
}
