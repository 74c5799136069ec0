/** A store for express-rate-limit, whose counters all processes share. */
import { createHash } from 'node:crypto';
import { messageOf, Turns } from '../../src/base/index.ts';
import {
  branches,
  compare,
  HoldfastError,
  op,
  type Comparison,
  type IncrementOptions,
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
   * How many callers have a counter of their own at a time; 10,000 by default. Requests in flight
   * in other processes may exceed it.
   *
   * Further callers are divided into as many groups, each with one counter. So they may reach the
   * limit early, but never exceed it. `resetKey` gives such a caller its own counter.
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
    const record =
      (await this.#registry.get(key)) ?? (await this.#registry.get(this.#groupOf(key)));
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
      if (record !== undefined) return await this.#incrementShared(key, by, true);
      const hasRoom = this.#count.value < this.#maxKeys;
      if (!hasRoom) this.#warnOfGroups();
      return await this.#count.add(1, this.#incrementShared(key, by, hasRoom));
    } catch (error) {
      // With `passOnStoreError`, an error at a quota would let every request pass.
      if (!(error instanceof HoldfastError && error.code === 'state-full')) throw error;
      return this.#incrementLocal(key, Number(record?.text() ?? 0) + by, record?.ttlMs);
    }
  }

  /**
   * A caller without a counter stays in its group until that window ends, even if there is room
   * again. Otherwise it would get the limit once more.
   */
  async #incrementShared(key: string, by: number, hasRoom: boolean): Promise<Hits> {
    const group = this.#groupOf(key);
    const options = { ttl: `${this.#windowMs}ms` } satisfies IncrementOptions;
    const { results } = await this.#registry
      .txn()
      .if(compare.absent(key), ...(hasRoom ? [compare.exists(group)] : []))
      .then(op.increment(group, by, options))
      .else(op.increment(key, by, options))
      .commit();
    return hitsOf(results[0]);
  }

  #warnOfGroups(): void {
    warnOnce(
      'HOLDFAST_RATE_LIMIT_FULL',
      `${this.prefix} is full, so further callers share counters, and may be limited early: ` +
        `if this is normal traffic, raise maxKeys (${this.#maxKeys})`,
    );
  }

  #incrementLocal(key: string, by: number, windowMs = this.#windowMs): Hits {
    warnOnce(
      'HOLDFAST_RATE_LIMIT_LOCAL',
      `the state or the quota of ${this.prefix} is full, so each process counts callers by ` +
        'itself: check holdfast status',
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
    const group = this.#groupOf(key);
    const inGroup = branches()
      .if(compare.absent(key), isPositive(group))
      .then(op.increment(group, -1));
    try {
      await this.#registry
        .txn()
        .if(isPositive(key))
        .then(op.increment(key, -1))
        .else(op.txn(inGroup))
        .commit();
    } catch (error) {
      // Most versions of express-rate-limit await this in a listener, where nothing catches.
      const text = `${this.prefix} may count a request that it should skip`;
      warnOnce('HOLDFAST_RATE_LIMIT_DECREMENT', `${text}: ${messageOf(error)}`);
    }
  }

  /** The limiter declares that its `resetKey` returns nothing, so programs do not await it. */
  resetKey(id: string): Promise<void> {
    const key = this.#keyOf(id);
    this.#local.delete(key);
    // Deleting the group's counter would free its other callers too.
    const reset = this.#registry
      .txn()
      .if(compare.exists(this.#groupOf(key)))
      .then(op.put(key, '0', { ttl: `${this.#windowMs}ms` }))
      .else(op.delete(key))
      .commit();
    return handled(reset.then(() => undefined));
  }

  resetAll(): Promise<void> {
    this.#local.clear();
    return handled(this.#registry.deletePrefix(this.prefix).then(() => undefined));
  }

  #keyOf(id: string): string {
    return this.prefix + keyPart(id);
  }

  /** The key of the counter that a caller shares with others. No id's key has a plus sign. */
  #groupOf(key: string): string {
    const hash = createHash('sha256').update(key).digest().readUInt32BE();
    return `${this.prefix}+${hash % this.#maxKeys}`;
  }
}

/** This also fails for an expired counter, which a decrement would bring back without a TTL. */
function isPositive(key: string): Comparison {
  return compare.value(key).notEquals('0');
}

function hitsOf(record: RegistryRecord): Hits {
  return {
    totalHits: Number(record.text()),
    resetTime: new Date(Date.now() + (record.ttlMs ?? 0)),
  };
}
