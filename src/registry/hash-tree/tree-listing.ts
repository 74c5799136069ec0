import type { MvccStore } from '../store/mvcc-store.ts';
import { keyAfterGroup, prefixOf, rangeOf, subPrefixOf } from './tree-path.ts';
import { bucketOf, isHashed, type TreeItem } from './tree-hash.ts';
import { BucketSums, type TreeSum } from './tree-node.ts';
import type { ByteString } from '../schema/basics.ts';

/** Keys visited between two checks of the budget. */
const KEYS_PER_BATCH = 128;
/** The budget cost of visiting a key, in bytes. */
const VISIT_COST_BYTES = 64;
/** The most listings that are cached. Each holds a reference to every key of its sub-prefix. */
const MAX_LISTINGS = 2;

/**
 * The keys of one sub-prefix by segment (a bucket of keys), with their hashes in the tree. It is
 * built on demand and incrementally: only replicas that differ need segments, and maintaining them
 * would cost memory for every key. It is valid until the tree advances.
 */
export class TreeListing {
  readonly prefix: ByteString;
  readonly subPrefix: ByteString;
  readonly #batches: Iterator<readonly TreeItem[]>;
  readonly #sums = new BucketSums();
  /** The keys of each segment, in key order. */
  readonly #segments: TreeItem[][] = [];
  #done = false;

  private constructor(
    prefix: ByteString,
    subPrefix: ByteString,
    batches: Iterator<readonly TreeItem[]>,
  ) {
    this.prefix = prefix;
    this.subPrefix = subPrefix;
    this.#batches = batches;
  }

  static ofKeys(store: MvccStore, prefix: ByteString, subPrefix: ByteString): TreeListing {
    return new TreeListing(prefix, subPrefix, keysOf(store, prefix, subPrefix));
  }

  static ofItems(prefix: ByteString, items: Iterable<TreeItem>): TreeListing {
    return new TreeListing(prefix, '', inBatches(items));
  }

  get done(): boolean {
    return this.#done;
  }

  /**
   * Continues the listing for about as long as hashing `budget` bytes takes. Returns the rest of
   * the budget.
   */
  step(budget: number): number {
    let left = budget;
    while (!this.#done && left > 0) {
      const batch = this.#batches.next();
      if (batch.done === true) this.#done = true;
      else for (const item of batch.value) this.#take(item);
      left -= KEYS_PER_BATCH * VISIT_COST_BYTES;
    }
    return left;
  }

  /** The sums of all segments that have keys. */
  sums(): TreeSum[] {
    return this.#sums.list((segment) => this.#segments[segment] !== undefined);
  }

  /** The keys of a segment, in key order. */
  keys(segment: number): readonly TreeItem[] {
    return this.#segments[segment] ?? [];
  }

  #take(item: TreeItem): void {
    // A key that was created after the tree's log position has no hash, and is not listed.
    if (!isHashed(item)) return;
    const segment = bucketOf(item.key);
    (this.#segments[segment] ??= []).push(item);
    this.#sums.add(segment, item.hashLow, item.hashHigh);
  }
}

/** A cache of listings, the most recently used first. */
export class TreeListings {
  #listings: TreeListing[] = [];

  get anyUnfinished(): boolean {
    return this.#listings.some((listing) => !listing.done);
  }

  find(prefix: ByteString, subPrefix: ByteString): TreeListing | undefined {
    const at = this.#listings.findIndex(
      (one) => one.prefix === prefix && one.subPrefix === subPrefix,
    );
    const [found] = at < 0 ? [] : this.#listings.splice(at, 1);
    if (found !== undefined) this.#listings.unshift(found);
    return found;
  }

  add(listing: TreeListing): void {
    this.#listings.unshift(listing);
    this.#listings.length = Math.min(this.#listings.length, MAX_LISTINGS);
  }

  step(budget: number): number {
    let left = budget;
    for (const listing of this.#listings) left = listing.step(left);
    return left;
  }

  clear(): void {
    this.#listings = [];
  }
}

/**
 * Yields the keys of a sub-prefix in batches, skipping other sub-prefixes within its range. The
 * store may change between two batches.
 */
function* keysOf(
  store: MvccStore,
  prefix: ByteString,
  subPrefix: ByteString,
): Generator<readonly TreeItem[]> {
  const { start, end } = rangeOf(prefix, subPrefix);
  let from: ByteString | undefined = start;
  while (from !== undefined) {
    const batch: TreeItem[] = [];
    let seen = 0;
    let next: ByteString | undefined;
    store.scan(from, (entry) => {
      const { key } = entry;
      if (end !== undefined && key >= end) return false;
      if (seen++ >= KEYS_PER_BATCH) next = key;
      else if (prefixOf(key) === prefix && subPrefixOf(key) === subPrefix) batch.push(entry);
      else next = keyAfterGroup(key, prefix);
      return next === undefined;
    });
    yield batch;
    from = next;
  }
}

function* inBatches(items: Iterable<TreeItem>): Generator<readonly TreeItem[]> {
  let batch: TreeItem[] = [];
  for (const item of items) {
    if (batch.length >= KEYS_PER_BATCH) {
      yield batch;
      batch = [];
    }
    batch.push(item);
  }
  yield batch;
}
