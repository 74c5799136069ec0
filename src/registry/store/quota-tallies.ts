import type { ByteString } from '../schema/basics.ts';
import { isReserved } from '../schema/reserved-keys.ts';
import type { Quota } from '../schema/rights-types.ts';

/** The current number and size of the keys under a quota's prefix. */
export interface QuotaTally {
  readonly quota: Quota;
  readonly keys: number;
  /** The bytes of keys and values together. */
  readonly bytes: number;
}

/** The parts of the store that track usage against quotas and per-user session limits. */
export interface LimitedUse {
  readonly quotas: Pick<QuotaTallies, 'all'>;
  readonly sessions: { ownedBy(user: number): number };
}

class Tally implements QuotaTally {
  quota: Quota;
  keys = 0;
  bytes = 0;
  /** The tally of the longest quota prefix that encloses this one. It counts these keys too. */
  outer: Tally | undefined;

  constructor(quota: Quota) {
    this.quota = quota;
  }
}

/** Counts the keys of each quota as they change. Derived from the keys, never stored. */
export class QuotaTallies {
  #tallies = new Map<ByteString, Tally>();
  /** The tallies, sorted by prefix. */
  #sorted: readonly Tally[] = [];

  get isEmpty(): boolean {
    return this.#sorted.length === 0;
  }

  get(prefix: ByteString): QuotaTally | undefined {
    return this.#tallies.get(prefix);
  }

  /** The tallies, sorted by prefix. */
  all(): readonly QuotaTally[] {
    return this.#sorted;
  }

  /** Updates the set of quotas. Existing ones keep their tallies, and new ones begin at 0. */
  follow(quotas: ReadonlyMap<ByteString, Quota>): void {
    const known = this.#tallies;
    if (known.size === 0 && quotas.size === 0) return;
    this.#tallies = new Map();
    for (const [prefix, quota] of quotas) {
      const tally = known.get(prefix) ?? new Tally(quota);
      tally.quota = quota;
      this.#tallies.set(prefix, tally);
    }
    const sorted = [...this.#tallies.values()].toSorted(byPrefix);
    for (const [at, tally] of sorted.entries()) {
      tally.outer = covering(sorted[at - 1], tally.quota.prefix);
    }
    this.#sorted = sorted;
  }

  /** The quotas whose prefixes the key begins with, from the longest to the shortest. */
  *of(key: ByteString): Generator<QuotaTally> {
    for (let tally = this.#innermost(key); tally !== undefined; tally = tally.outer) yield tally;
  }

  /** Records that a key's value length has changed. Undefined means that the key is absent. */
  changed(key: ByteString, before: number | undefined, after: number | undefined): void {
    const keys = Number(after !== undefined) - Number(before !== undefined);
    const bytes = keys * key.length + (after ?? 0) - (before ?? 0);
    for (let tally = this.#innermost(key); tally !== undefined; tally = tally.outer) {
      tally.keys += keys;
      tally.bytes += bytes;
    }
  }

  /** Adds keys that existed before their quota. */
  add(prefix: ByteString, keys: number, bytes: number): void {
    const tally = this.#tallies.get(prefix)!;
    tally.keys += keys;
    tally.bytes += bytes;
  }

  #innermost(key: ByteString): Tally | undefined {
    if (isReserved(key)) return undefined;
    const sorted = this.#sorted;
    let from = 0;
    let to = sorted.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (sorted[middle]!.quota.prefix <= key) from = middle + 1;
      else to = middle;
    }
    return covering(sorted[from - 1], key);
  }
}

/**
 * Returns the tally with the longest prefix of `key`. `before` is the last tally whose prefix does
 * not sort after the key, so the result is `before` or a tally that encloses it.
 */
function covering(before: Tally | undefined, key: ByteString): Tally | undefined {
  let tally = before;
  while (tally !== undefined && !key.startsWith(tally.quota.prefix)) tally = tally.outer;
  return tally;
}

function byPrefix(a: Tally, b: Tally): number {
  return a.quota.prefix < b.quota.prefix ? -1 : 1;
}
