/** A store for express-rate-limit, whose counters all processes share. */
import { messageOf, Turns } from '../../src/base/index.ts';
import {
  compare,
  HoldfastError,
  op,
  type Registry,
  type RegistryRecord,
} from '../../src/client/index.ts';
import { warnOnce } from '../../src/system/index.ts';
import { checkArgument, keyPart, storeSettings } from './arguments.ts';
import { handled } from './handled.ts';
import { KeyCount } from './key-count.ts';
import { LocalCounters } from './local-counters.ts';

/** Options of `rateLimitStore`. */
export interface RateLimitStoreOptions {
  /** The keys begin with this prefix and the limiter's name; `rate-limits/` by default. */
  readonly prefix?: string;
  /**
   * How many callers have a shared counter at a time; 10,000 by default. Requests in flight in
   * other processes may exceed it.
   *
   * Each process counts further callers by itself until their window ends, so they get the limit
   * once in each process, and `resetKey` frees them only there. At 20,000 such callers a process
   * forgets the half with the fewest requests.
   */
  readonly maxKeys?: number;
}

/** The `Store` of express-rate-limit, which calls these methods. */
export interface RateLimitStore {
  readonly prefix: string;
  init(options: { readonly windowMs: number }): void;
  get(id: string): Promise<{ totalHits: number; resetTime: Date } | undefined>;
  increment(id: string): Promise<{ totalHits: number; resetTime: Date }>;
  /** Never rejects. After a failure the request stays counted, and the process warns once. */
  decrement(id: string): Promise<void>;
  resetKey(id: string): Promise<void>;
  resetAll(): Promise<void>;
}

type Hits = Awaited<ReturnType<RateLimitStore['increment']>>;

/** The requests of one caller that wait for the same write. */
interface Batch {
  size: number;
  /** The counter after all of them. */
  readonly hits: Promise<Hits>;
}

/**
 * Returns a store for one limiter of express-rate-limit. Stores with the same `name` share their
 * counters, so give each limiter its own. A request costs at most two reads and a write.
 * The store needs permission to read and write its prefix.
 */
export function rateLimitStore(
  registry: Registry,
  name: string,
  options: RateLimitStoreOptions = {},
): RateLimitStore {
  const { prefix, maxKeys } = storeSettings('rateLimitStore', registry, options, 'rate-limits/');
  checkArgument(
    typeof name === 'string' && name !== '',
    "each limiter needs its own name, as in rateLimitStore(node.registry, 'login')",
  );
  return new SharedCounters(registry, `${prefix}${keyPart(name)}/`, maxKeys);
}

class SharedCounters implements RateLimitStore {
  readonly prefix: string;
  readonly #registry: Registry;
  readonly #maxKeys: number;
  readonly #count: KeyCount;
  readonly #local = new LocalCounters();
  readonly #turns = new Turns();
  readonly #waiting = new Map<string, Batch>();
  #windowMs = 60_000;

  constructor(registry: Registry, prefix: string, maxKeys: number) {
    this.prefix = prefix;
    this.#registry = registry;
    this.#maxKeys = maxKeys;
    this.#count = new KeyCount(registry, prefix);
  }

  init({ windowMs }: { readonly windowMs: number }): void {
    this.#windowMs = Math.ceil(windowMs);
  }

  async get(id: string): Promise<Hits | undefined> {
    const key = this.#keyOf(id);
    const local = this.#local.get(key);
    if (local !== undefined) return { totalHits: local.hits, resetTime: new Date(local.resetAt) };
    const record = await this.#registry.get(key);
    return record && hitsOf(record);
  }

  /** The concurrent requests of a caller share one write, so a burst costs the cluster little. */
  async increment(id: string): Promise<Hits> {
    const key = this.#keyOf(id);
    const batch = this.#waiting.get(key) ?? this.#openBatch(key);
    const position = ++batch.size;
    const { totalHits, resetTime } = await batch.hits;
    return { totalHits: totalHits - batch.size + position, resetTime };
  }

  #openBatch(key: string): Batch {
    const hits = this.#turns.run(key, () => {
      this.#waiting.delete(key);
      return this.#incrementBy(key, batch.size);
    });
    const batch: Batch = { size: 0, hits };
    this.#waiting.set(key, batch);
    return batch;
  }

  async #incrementBy(key: string, by: number): Promise<Hits> {
    if (this.#local.get(key) !== undefined) return this.#incrementLocal(key, by);
    const [record] = await Promise.all([this.#registry.get(key), this.#count.refresh()]);
    try {
      if (record !== undefined) return await this.#incrementShared(key, by);
      if (this.#count.value >= this.#maxKeys) return this.#incrementLocal(key, by);
      return await this.#count.add(1, this.#incrementShared(key, by));
    } catch (error) {
      // With `passOnStoreError`, an error at a quota would let every request pass.
      if (!(error instanceof HoldfastError && error.code === 'state-full')) throw error;
      return this.#incrementLocal(key, Number(record?.text() ?? 0) + by, record?.ttlMs);
    }
  }

  async #incrementShared(key: string, by: number): Promise<Hits> {
    const { results } = await this.#registry
      .txn()
      .then(op.increment(key, by, { ttl: `${this.#windowMs}ms` }))
      .commit();
    return hitsOf(results[0]!);
  }

  #incrementLocal(key: string, by: number, windowMs = this.#windowMs): Hits {
    warnOnce(
      'HOLDFAST_RATE_LIMIT_FULL',
      `${this.prefix} has no room for more callers, so each process counts them by itself: ` +
        `if this is normal traffic, raise maxKeys (${this.#maxKeys}) and check holdfast status`,
    );
    const { hits, resetAt } = this.#local.increment(key, by, windowMs);
    return { totalHits: hits, resetTime: new Date(resetAt) };
  }

  async decrement(id: string): Promise<void> {
    const key = this.#keyOf(id);
    const local = this.#local.get(key);
    if (local !== undefined) {
      local.hits = Math.max(local.hits - 1, 0);
      return;
    }
    // The condition also fails for an expired counter, which would return without a TTL.
    const isPositive = compare.value(key).notEquals('0');
    try {
      await this.#registry.txn().if(isPositive).then(op.increment(key, -1)).commit();
    } catch (error) {
      // Most versions of express-rate-limit await this in a listener, where nothing catches.
      const text = `${this.prefix} may count a request that it should skip`;
      warnOnce('HOLDFAST_RATE_LIMIT_DECREMENT', `${text}: ${messageOf(error)}`);
    }
  }

  /** The limiter declares that its `resetKey` returns nothing, so programs do not await it. */
  resetKey(id: string): Promise<void> {
    this.#local.delete(this.#keyOf(id));
    return handled(this.#registry.delete(this.#keyOf(id)).then(() => undefined));
  }

  resetAll(): Promise<void> {
    this.#local.clear();
    return handled(this.#registry.deletePrefix(this.prefix).then(() => undefined));
  }

  #keyOf(id: string): string {
    return this.prefix + keyPart(id);
  }
}

function hitsOf(record: RegistryRecord): Hits {
  return {
    totalHits: Number(record.text()),
    resetTime: new Date(Date.now() + (record.ttlMs ?? 0)),
  };
}
