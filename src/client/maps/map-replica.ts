/** The local copy of a map: its decoded values, including changes made by this process. */
import { HoldfastError, utf8ToByteString } from '../../base/index.ts';
import { issuesText } from '../../base/standard-schema.ts';
import { callGuarded, queueMicrotask } from '../../system/index.ts';
import type { MapChange } from './map-changes.ts';
import type { InvalidMapEntry, MapEntry } from '../api/maps.ts';

/**
 * Maximum number of tombstones. A tombstone remembers a removal by this process until the watch has
 * passed its revision, so that an older event cannot bring the key back. Removing an absent key
 * causes no event, so in an idle map tombstones pile up. If a tombstone is dropped early, its key
 * may reappear briefly.
 */
const MAX_UNCONFIRMED = 1_024;

/**
 * Holds the entries of a map. Changes arrive by two routes: through the watch, in the order of
 * revisions, and from this process's own calls and subscriptions, which may be ahead of the watch.
 * For each key the newer revision wins.
 */
export class MapReplica<T> {
  readonly #onInvalid: (entry: InvalidMapEntry) => void;
  #known = new Map<string, MapChange<T>>();
  /**
   * The keys of the tombstones in `#known`: removals that the watch has not reached, oldest first.
   */
  readonly #unconfirmed = new Set<string>();
  #size = 0;
  #order: readonly string[] | undefined = undefined;
  /** The result of `entries`, until the next change. */
  #entries: readonly MapEntry<T>[] | undefined = undefined;
  #revision = 0;

  constructor(onInvalid: (entry: InvalidMapEntry) => void) {
    this.#onInvalid = onInvalid;
  }

  /** The revision up to which the copy has all changes, from loading or from the watch. */
  get revision(): number {
    return this.#revision;
  }

  get size(): number {
    return this.#size;
  }

  /** @throws HoldfastError `invalid-value` if the map's schema or codec rejects the value */
  get(key: string): T | undefined {
    const known = this.#known.get(key);
    if (known?.type !== 'invalid') return known?.type === 'put' ? known.entry.value : undefined;
    const { issues } = known.entry;
    const fact = `the map's key '${key}' has an invalid value: ${issuesText(issues)}`;
    throw new HoldfastError('invalid-value', `${fact}. Put a valid one, or remove it`, { issues });
  }

  has(key: string): boolean {
    return (this.#known.get(key)?.type ?? 'remove') !== 'remove';
  }

  /** Returns the keys in the order of their bytes, as a copy that the caller may sort. */
  keys(): string[] {
    this.#order ??= this.#inOrder();
    return this.#order.slice();
  }

  /** Like `keys`, with the values. */
  entries(): MapEntry<T>[] {
    this.#entries ??= this.#listEntries();
    return this.#entries.slice();
  }

  #listEntries(): MapEntry<T>[] {
    const found: MapEntry<T>[] = [];
    for (const key of this.keys()) {
      const known = this.#known.get(key);
      if (known?.type === 'put') found.push(known.entry);
    }
    return found;
  }

  invalid(): readonly InvalidMapEntry[] {
    const found: InvalidMapEntry[] = [];
    for (const known of this.#known.values()) {
      if (known.type === 'invalid') found.push(known.entry);
    }
    return found;
  }

  /** Replaces all entries with those of a revision. Newer changes made by this process are kept. */
  replace(all: readonly MapChange<T>[], revision: number): void {
    const before = this.#known;
    this.#known = new Map();
    this.#unconfirmed.clear();
    this.#size = 0;
    this.#order = this.#entries = undefined;
    this.#revision = revision;
    for (const change of all) {
      this.#set(change, undefined);
      // Reports each invalid value once, even if it is loaded several times.
      if (before.get(change.key)?.revision !== change.revision) this.#report(change);
    }
    for (const change of before.values()) this.#applyIfNewer(change);
  }

  /**
   * Applies the next event of the watch.
   * @param last whether it is the last event of its revision
   */
  applyWatched(change: MapChange<T>, last: boolean): void {
    const known = this.#known.get(change.key);
    if (known === undefined || known.revision < change.revision) {
      this.#set(change, known);
      this.#report(change);
    }
    if (last) this.#passed(change.revision);
  }

  /**
   * Applies a change that did not come through the watch but from a call's result or a
   * subscription. It may be ahead of the watch.
   */
  applyAhead(change: MapChange<T>): void {
    if (this.#applyIfNewer(change)) this.#report(change);
  }

  /**
   * Applies a change and returns true, unless the copy already has it or a newer change of the key.
   */
  #applyIfNewer(change: MapChange<T>): boolean {
    // The watch has already passed this revision, so the copy has this change or a newer one.
    if (change.revision <= this.#revision) return false;
    const known = this.#known.get(change.key);
    if (known !== undefined && known.revision >= change.revision) return false;
    this.#set(change, known);
    if (change.type !== 'remove') return true;
    this.#known.set(change.key, change);
    this.#unconfirmed.add(change.key);
    const [oldest] = this.#unconfirmed;
    if (this.#unconfirmed.size > MAX_UNCONFIRMED && oldest !== undefined) this.#forget(oldest);
    return true;
  }

  #set(change: MapChange<T>, known: MapChange<T> | undefined): void {
    const { key } = change;
    const wasServed = known?.type === 'put';
    const isServed = change.type === 'put';
    if (change.type === 'remove') this.#known.delete(key);
    else this.#known.set(key, change);
    this.#unconfirmed.delete(key);
    this.#entries = undefined;
    if (wasServed !== isServed) {
      this.#size += isServed ? 1 : -1;
      this.#order = undefined;
    }
  }

  /** Calls `onInvalid` in a separate microtask, so that it sees the copy in a consistent state. */
  #report(change: MapChange<T>): void {
    if (change.type !== 'invalid') return;
    queueMicrotask(() => callGuarded('`onInvalid` of a map', () => this.#onInvalid(change.entry)));
  }

  #passed(revision: number): void {
    this.#revision = revision;
    for (const key of this.#unconfirmed) {
      if ((this.#known.get(key)?.revision ?? 0) > revision) return;
      this.#forget(key);
    }
  }

  #forget(key: string): void {
    this.#unconfirmed.delete(key);
    this.#known.delete(key);
  }

  #inOrder(): readonly string[] {
    const served: { readonly key: string; readonly bytes: string }[] = [];
    for (const { type, key } of this.#known.values()) {
      if (type === 'put') served.push({ key, bytes: utf8ToByteString(key) });
    }
    return served.toSorted((a, b) => (a.bytes < b.bytes ? -1 : 1)).map(({ key }) => key);
  }
}
