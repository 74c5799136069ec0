import type { Compaction, HistoryPin } from '../store/compaction.ts';
import { KeyEntry, type KeyVersion } from '../store/key-version.ts';
import type { MvccStore } from '../store/mvcc-store.ts';
import { TREE_LOCK_KEY, TREE_SESSIONS } from '../schema/reserved-keys.ts';
import type { Session } from '../store/session-table.ts';
import { Hasher, isHashed, type TreeItem } from './tree-hash.ts';
import { TreeListing, TreeListings } from './tree-listing.ts';
import { TreeNode } from './tree-node.ts';
import { PendingChanges } from './pending-changes.ts';
import { prefixOf, subPrefixOf } from './tree-path.ts';
import { TreeSession, TreeSessions } from './tree-sessions.ts';
import type { TreePath, TreeState } from '../schema/tree-types.ts';
import type { ByteString, Revision, SessionId } from '../schema/basics.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';

/** The budget cost of rehashing a key, in addition to the bytes hashed. */
const ITEM_BYTES = 128;
/** Keys hashed between two checks of the budget, during a scan. */
const KEYS_PER_BATCH = 64;
/** A tree is discarded when the history that it pins exceeds `historyBytes` by this factor. */
const MAX_HISTORY = 2;
/** A query spends this much budget on a listing before it returns `ongoing_update`. */
const QUERY_BUDGET = 128 * 1024;

interface Limited {
  readonly limits: RegistryLimits;
}

/**
 * The hash tree of one replica: sums of the hashes of all keys and sessions at one log position,
 * called the tree's point. It is not part of the replicated state, and is built only on request.
 *
 * `advance` sets the point, between two commands. History is then pinned at that revision, so that
 * `step` can hash `entry.at(revision)` incrementally while commands continue. Keys that change
 * after the point are queued once for the next point. The first tree scans all keys, and later ones
 * rehash only the queued keys. Afterwards history is unpinned, unless the tree is locked: a locked
 * tree can also list its keys.
 */
export class HashTree implements HistoryPin {
  readonly #store: MvccStore;
  readonly #compaction: Compaction;
  /** The source of the cluster's current limits, which may change at any time. */
  readonly #within: Limited;
  readonly #hasher = new Hasher();
  readonly #listings = new TreeListings();
  /** The tree's root; undefined while no tree is built. */
  #root: TreeNode | undefined;
  #notes = new PendingChanges();
  #sessions = new TreeSessions([]);
  /**
   * The log index and revision that the tree reflects (its point), once `step` has no more work.
   */
  #index = 0;
  #revision = 0 as Revision;
  /** The value of `Compaction.changedBytes` when the tree was last advanced. */
  #changedBytes = 0;
  /** The key from which the current scan continues; undefined when there is no scan. */
  #scanAt: ByteString | undefined;
  /**
   * The revision at which the scan began. Compaction must keep it, so that the scan still finds
   * keys deleted after it.
   */
  #scanRevision = 0 as Revision;
  #scanChangedBytes = 0;
  #pinned = false;
  #resetWanted = false;
  /** A callback that reports work for `step`. It may fire again before that work is done. */
  onWork: (() => void) | undefined;

  constructor(store: MvccStore, compaction: Compaction, within: Limited) {
    this.#store = store;
    this.#compaction = compaction;
    this.#within = within;
  }

  /** The oldest revision that the tree still reads, which compaction must preserve. */
  get compactRevision(): Revision {
    return this.#scanning ? this.#scanRevision : this.#revision;
  }

  get locked(): boolean {
    return this.#store.find(TREE_LOCK_KEY)?.live !== undefined;
  }

  get state(): TreeState {
    if (this.#rehashing || this.#mayReset) return { type: 'ongoing_update' };
    if (this.#root === undefined) return { type: 'not_built' };
    const { keys } = this.#root;
    const { locked } = this;
    return { type: 'ready', index: this.#index, revision: this.#revision, keys, locked };
  }

  /** Whether `step` has anything to do. */
  get hasWork(): boolean {
    return this.#rehashing || this.#mayReset || this.#listings.anyUnfinished;
  }

  get #scanning(): boolean {
    return this.#scanAt !== undefined;
  }

  get #rehashing(): boolean {
    return this.#scanning || this.#notes.anyDue;
  }

  get #mayReset(): boolean {
    return this.#resetWanted && !this.locked;
  }

  /**
   * Makes the tree reflect the current state, once `step` has rehashed the changes. Call it between
   * two commands. It is fast, except that a new tree copies the list of sessions.
   */
  advance(): void {
    if (this.#root === undefined || this.#notes.overflowed || this.#resetWanted) this.#begin();
    this.#notes.freeze();
    this.#index = this.#store.index;
    this.#revision = this.#store.revision;
    this.#changedBytes = this.#compaction.changedBytes;
    this.#listings.clear();
    this.#pinned = true;
    this.#compaction.pin(this);
    this.onWork?.();
  }

  /** Begins a new tree. */
  #begin(): void {
    const { sessions, revision } = this.#store;
    this.#forget();
    this.#resetWanted = false;
    this.#root = new TreeNode('');
    this.#scanAt = '';
    this.#scanRevision = revision;
    this.#scanChangedBytes = this.#compaction.changedBytes;
    this.#sessions = new TreeSessions(sessions.values());
    this.#notes = new PendingChanges(this.#sessions.items());
    this.#store.listener = this;
    sessions.listener = this;
  }

  /** Discards the tree and all that is kept for it. */
  #forget(): void {
    this.#root = undefined;
    this.#scanAt = undefined;
    this.#notes = new PendingChanges();
    this.#sessions = new TreeSessions([]);
    this.#listings.clear();
    this.#unpin();
    this.#store.listener = undefined;
    this.#store.sessions.listener = undefined;
  }

  #unpin(): void {
    this.#pinned = false;
    this.#compaction.unpin(this);
  }

  /**
   * Discards the tree, so that the next one is built by a scan. For a locked tree this is deferred
   * until the lock ends or its holder updates the trees.
   */
  reset(): void {
    this.#resetWanted = true;
    if (!this.locked) this.#forget();
    this.onWork?.();
  }

  /**
   * Queues a key for rehashing after the next `advance`. With `ifMissing`, the key is queued only
   * if its hash is not in the tree.
   */
  insert(item: TreeItem, ifMissing: boolean = false): void {
    if (ifMissing && isHashed(item)) return;
    this.#notes.add(item, this.#store.liveKeys);
    if (this.#notes.overflowed && !this.#pinned) this.#forget();
  }

  /** Queues a key for rehashing. The store calls this when it writes a new version of the key. */
  changed(entry: KeyEntry, version: KeyVersion): void {
    const { previous } = version;
    // Queue the key only on its first change since the last `advance`.
    if (previous === undefined || previous.modRevision <= this.#revision) this.insert(entry);
    if (this.#pinned && this.#holdsTooMuch()) this.#forget();
    if (version.deleted && entry.key === TREE_LOCK_KEY) this.#unlocked();
  }

  opened(session: Session): void {
    // After the change queue overflows, the next `advance` builds a new tree, which copies all
    // sessions anyway.
    if (!this.#notes.overflowed) this.insert(this.#sessions.add(session));
  }

  ended(id: SessionId): void {
    const item = this.#sessions.get(id);
    if (item === undefined) return;
    item.endedAt = this.#store.index;
    this.insert(item);
  }

  #holdsTooMuch(): boolean {
    const since = this.#scanning ? this.#scanChangedBytes : this.#changedBytes;
    return this.#compaction.changedBytes - since > MAX_HISTORY * this.#within.limits.historyBytes;
  }

  #unlocked(): void {
    this.#listings.clear();
    if (this.#resetWanted) this.#forget();
    this.#settle();
    if (this.hasWork) this.onWork?.();
  }

  /** Releases the history and the queued changes that are no longer needed. */
  #settle(): void {
    if (!this.#pinned || this.#rehashing || this.locked) return;
    this.#unpin();
    if (this.#notes.overflowed) this.#forget();
  }

  /**
   * Continues scanning, rehashing and listing for about as long as hashing `budget` bytes takes.
   * Call it between commands. Returns false when no work is left.
   */
  step(budget: number): boolean {
    if (this.#mayReset) this.advance();
    let left = budget;
    while (left > 0 && this.#scanAt !== undefined) left = this.#scan(this.#scanAt, left);
    while (left > 0 && this.#notes.anyDue) left -= this.#rehash(this.#notes.next()!);
    if (left > 0) this.#listings.step(left);
    this.#settle();
    return this.hasWork;
  }

  /**
   * Hashes the next batch of keys from `start` on, discarding hashes left by an earlier tree.
   * Returns the rest of the budget.
   */
  #scan(start: ByteString, budget: number): number {
    let left = budget;
    let seen = 0;
    this.#scanAt = undefined;
    this.#store.scan(start, (entry) => {
      if (seen++ >= KEYS_PER_BATCH || left <= 0) {
        this.#scanAt = entry.key;
        return false;
      }
      entry.hashLow = 0;
      entry.hashHigh = 0;
      left -= this.#rehash(entry);
      return true;
    });
    return left;
  }

  /**
   * Updates the sums with the item's hash as of the last `advance`, and returns the budget cost.
   */
  #rehash(item: TreeItem): number {
    const hasher = this.#hasher;
    this.#hash(item);
    const { low, high } = hasher;
    const { hashLow, hashHigh } = item;
    if (low !== hashLow || high !== hashHigh) {
      const keys = Number((low | high) !== 0) - Number((hashLow | hashHigh) !== 0);
      this.#addToSums(item.key, low - hashLow, high - hashHigh, keys);
      item.hashLow = low;
      item.hashHigh = high;
    }
    return ITEM_BYTES + hasher.bytes;
  }

  #hash(item: TreeItem): void {
    const hasher = this.#hasher;
    hasher.none();
    if (item instanceof KeyEntry) {
      const version = item.at(this.#revision);
      if (version !== undefined) hasher.record(version);
    } else if (item instanceof TreeSession) {
      if (item.endedAt > this.#index) hasher.session(item.session);
      else this.#sessions.delete(item.session.id);
    }
  }

  #addToSums(key: ByteString, low: number, high: number, keys: number): void {
    const root = this.#root!;
    root.add(low, high, keys);
    const prefix = root.addToChild(prefixOf(key), low, high, keys);
    prefix.addToChild(subPrefixOf(key), low, high, keys);
  }

  /** Returns the tree node at a path; undefined if there is none, or the tree is not ready. */
  find(path: TreePath): TreeNode | undefined {
    if (this.state.type !== 'ready') return undefined;
    let node = this.#root;
    for (const name of path) node = node?.child(name);
    return node;
  }

  /**
   * Lists the keys of a sub-prefix by segment (a bucket of keys). The tree must be ready and
   * locked. Returns undefined while the listing is being built.
   */
  listing(prefix: ByteString, subPrefix: ByteString): TreeListing | undefined {
    let listing = this.#listings.find(prefix, subPrefix);
    if (listing === undefined) {
      listing =
        prefix === TREE_SESSIONS
          ? TreeListing.ofItems(prefix, this.#sessions.items())
          : TreeListing.ofKeys(this.#store, prefix, subPrefix);
      this.#listings.add(listing);
    }
    listing.step(QUERY_BUDGET);
    if (listing.done) return listing;
    this.onWork?.();
    return undefined;
  }
}
