/**
 * Makes room in a full store, as a segmented LRU cache does. A session counts as used once it has
 * been written again, which happens when its cookie comes back.
 *
 *     the used sessions have        a new session replaces
 *     at most `USED_SHARE` of keys  the oldest unused ones, so a flood displaces only itself
 *     more                          the used ones that were written least recently
 */
import { compare, op, type Registry, type RegistryRecord } from '../../src/client/index.ts';
import type { SessionBound } from './session-bound.ts';

export const FIRST_PART = '000';
/** A round ends one session for so many of `maxKeys`, but at most `MAX_ROUND`. */
const KEYS_PER_ENDED = 200;
const MAX_ROUND = 100;
/** The rest gives a new login the time to be used. */
const USED_SHARE = 0.75;
/** A search reads all keys, so it chooses this share of its kind of session at once. */
const CHOSEN_SHARE = { used: 0.05, unused: 0.5 };
/** Other processes end the same sessions, so a longer choice would be mostly outdated. */
const MAX_CHOSEN = 5_000;
const PAGE_KEYS = 2_000;

type Candidate = Pick<RegistryRecord, 'key' | 'modRevision'>;

/** Counts the sessions of one kind, and keeps the oldest. */
class Candidates {
  #count = 0;
  #kept: Candidate[] = [];

  add(candidate: Candidate): void {
    this.#count += 1;
    if (this.#kept.push(candidate) === 2 * MAX_CHOSEN) this.#kept = this.oldest(1);
  }

  /** Returns this share of all sessions, the oldest last. */
  oldest(share: number): Candidate[] {
    const length = Math.min(Math.ceil(share * this.#count), MAX_CHOSEN);
    return this.#kept.toSorted((a, b) => b.modRevision - a.modRevision).slice(-length);
  }
}

export class OldestSessions {
  readonly #registry: Registry;
  readonly #prefix: string;
  readonly #bound: SessionBound;
  /** What is left of the last search, the oldest last. Some may have been used since. */
  #found: Candidate[] = [];
  #round: Promise<boolean> | undefined;

  constructor(registry: Registry, prefix: string, bound: SessionBound) {
    this.#registry = registry;
    this.#prefix = prefix;
    this.#bound = bound;
  }

  /** Resolves to false if no session may end. Concurrent callers share one round. */
  endSome(): Promise<boolean> {
    this.#round ??= this.#endSome().finally(() => (this.#round = undefined));
    return this.#round;
  }

  async #endSome(): Promise<boolean> {
    if (this.#found.length === 0) await this.#search();
    const roundSize = Math.min(Math.ceil(this.#bound.maxKeys / KEYS_PER_ENDED), MAX_ROUND);
    const ends = this.#found.splice(-roundSize).map(({ key, modRevision }) =>
      this.#registry
        .txn()
        .if(compare.modRevision(key).equals(modRevision))
        .then(op.deletePrefix(key.slice(0, -FIRST_PART.length)))
        .commit(),
    );
    return (await Promise.all(ends)).length > 0;
  }

  /** Reads each page at the latest revision, since a flood soon compacts an earlier one. */
  async #search(): Promise<void> {
    const [used, unused] = [new Candidates(), new Candidates()];
    const options = { prefix: this.#prefix, keysOnly: true, limit: PAGE_KEYS };
    let kind = unused;
    let usedKeys = 0;
    let after: string | undefined;
    do {
      const { records, more } = await this.#registry.list({ ...options, after });
      for (const { key, version, modRevision } of records) {
        if (key.endsWith(`/${FIRST_PART}`)) {
          kind = version > 1 ? used : unused;
          kind.add({ key, modRevision });
        }
        if (kind === used) usedKeys += 1;
      }
      after = more ? records.at(-1)?.key : undefined;
    } while (after !== undefined);
    const endsUsed = usedKeys > USED_SHARE * this.#bound.maxKeys;
    this.#found = endsUsed ? used.oldest(CHOSEN_SHARE.used) : unused.oldest(CHOSEN_SHARE.unused);
  }
}
