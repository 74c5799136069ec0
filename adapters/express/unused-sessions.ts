/**
 * Makes room in a full store by ending the oldest sessions that were written only once. Their
 * cookies never came back, so a flood of anonymous callers displaces itself, and blocks no login.
 */
import { compare, op, type Registry, type RegistryRecord } from '../../src/client/index.ts';

export const FIRST_PART = '000';
/** A round ends one session for so many of `maxKeys`, but at most `MAX_ROUND`. */
const KEYS_PER_ENDED = 200;
const MAX_ROUND = 100;
/** A search reads all keys, so one that has found nothing is not repeated for this long. */
const SEARCH_PAUSE_MS = 1_000;

type Unused = Pick<RegistryRecord, 'key' | 'modRevision'>;

export class UnusedSessions {
  readonly #registry: Registry;
  readonly #prefix: string;
  readonly #roundSize: number;
  /** What is left of the last search, the oldest last. Some may have been used since. */
  #found: Unused[] = [];
  #nextSearchAt = 0;
  #round: Promise<boolean> | undefined;

  constructor(registry: Registry, prefix: string, maxKeys: number) {
    this.#registry = registry;
    this.#prefix = prefix;
    this.#roundSize = Math.min(Math.ceil(maxKeys / KEYS_PER_ENDED), MAX_ROUND);
  }

  /** Resolves to false if no session is unused. Concurrent callers share one round. */
  endOldest(): Promise<boolean> {
    this.#round ??= this.#endOldest().finally(() => (this.#round = undefined));
    return this.#round;
  }

  async #endOldest(): Promise<boolean> {
    if (this.#found.length === 0 && performance.now() >= this.#nextSearchAt) await this.#search();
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
    const found: Unused[] = [];
    const records = this.#registry.records({ prefix: this.#prefix, keysOnly: true });
    for await (const { key, version, modRevision } of records) {
      if (version === 1 && key.endsWith(`/${FIRST_PART}`)) found.push({ key, modRevision });
    }
    this.#found = found.toSorted((a, b) => b.modRevision - a.modRevision);
    if (found.length === 0) this.#nextSearchAt = performance.now() + SEARCH_PAUSE_MS;
  }
}
