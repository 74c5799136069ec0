/**
 * Makes room in a full store, as a segmented LRU cache does. A session counts as used once it has
 * been written again, which happens when its cookie comes back.
 *
 *     the used sessions have        a new session replaces
 *     at most `USED_SHARE` of keys  the oldest unused ones, so a flood displaces only itself
 *     more                          the used ones that were written least recently
 */
import { compare, op, type Registry, type RegistryRecord } from '../../src/client/index.ts';

export const FIRST_PART = '000';
/** A round ends one session for so many of `maxKeys`, but at most `MAX_ROUND`. */
const KEYS_PER_ENDED = 200;
const MAX_ROUND = 100;
/** The rest gives a new login the time to be used. */
const USED_SHARE = 0.75;
/** A search reads all keys, so it chooses this share of its kind of session at once. */
const CHOSEN_SHARE = { used: 0.05, unused: 0.5 };

type Candidate = Pick<RegistryRecord, 'key' | 'modRevision'>;

export class OldestSessions {
  readonly #registry: Registry;
  readonly #prefix: string;
  readonly #maxKeys: number;
  readonly #roundSize: number;
  /** What is left of the last search, the oldest last. Some may have been used since. */
  #found: Candidate[] = [];
  #round: Promise<boolean> | undefined;

  constructor(registry: Registry, prefix: string, maxKeys: number) {
    this.#registry = registry;
    this.#prefix = prefix;
    this.#maxKeys = maxKeys;
    this.#roundSize = Math.min(Math.ceil(maxKeys / KEYS_PER_ENDED), MAX_ROUND);
  }

  /** Resolves to false if no session may end. Concurrent callers share one round. */
  endSome(): Promise<boolean> {
    this.#round ??= this.#endSome().finally(() => (this.#round = undefined));
    return this.#round;
  }

  async #endSome(): Promise<boolean> {
    if (this.#found.length === 0) await this.#search();
    const ends = this.#found.splice(-this.#roundSize).map(({ key, modRevision }) =>
      this.#registry
        .txn()
        .if(compare.modRevision(key).equals(modRevision))
        .then(op.deletePrefix(key.slice(0, -FIRST_PART.length)))
        .commit(),
    );
    return (await Promise.all(ends)).length > 0;
  }

  async #search(): Promise<void> {
    const [used, unused]: [Candidate[], Candidate[]] = [[], []];
    let kind = unused;
    let usedKeys = 0;
    const records = this.#registry.records({ prefix: this.#prefix, keysOnly: true });
    for await (const { key, version, modRevision } of records) {
      if (key.endsWith(`/${FIRST_PART}`)) {
        kind = version > 1 ? used : unused;
        kind.push({ key, modRevision });
      }
      if (kind === used) usedKeys += 1;
    }
    const endsUsed = usedKeys > USED_SHARE * this.#maxKeys;
    const sorted = (endsUsed ? used : unused).toSorted((a, b) => b.modRevision - a.modRevision);
    const share = endsUsed ? CHOSEN_SHARE.used : CHOSEN_SHARE.unused;
    this.#found = sorted.slice(-Math.ceil(share * sorted.length));
  }
}
