/** Named maps: typed collections that are cached, decoded, in each process that opens them. */

import type { z } from 'zod';
import type { ValueIssue } from '../../base/index.ts';
import type { StandardSchema } from '../../base/standard-schema.ts';
import type { Accepted } from './accepted.ts';
import type { CallOptions, Codec, JsonValue, Value } from './common.ts';
import type { ReadOptions, RegistryRecord, WriteOptions } from './keys.ts';
import type { SessionRef } from './sessions.ts';

/** Options of a map. `persist` and `prune` must be the same in every process that opens it. */
export interface MapOptions extends CallOptions {
  /**
   * With `false` the map and its entries are dropped when the last session that has it open
   * detaches or ends. True by default, so that no data is lost unintentionally.
   */
  readonly persist?: boolean;
  /** With `true` an entry is removed when the session that last put it ends; false by default. */
  readonly prune?: boolean;
  /**
   * Open the map for this session instead of the registry's own. When the session ends, the map
   * closes in this process.
   */
  readonly session?: SessionRef;
  /**
   * Called for each stored value that the schema or codec rejects. `RegistryMap.invalid` lists
   * them.
   */
  readonly onInvalid?: (entry: InvalidMapEntry) => void;
}

/** Options of a map whose values are validated and typed by a zod 4 schema. */
export interface SchemaMapOptions<Schema extends z.core.$ZodType> extends MapOptions {
  /** The schema that validates values when they are put and read. It must be synchronous. */
  readonly schema: Schema;
  /** Converts a value, as given to `put`, to and from bytes; JSON by default. */
  readonly codec?: Codec<z.input<Schema>>;
}

/**
 * Options of a map with a Standard Schema, as zod 3, valibot, ArkType and other libraries offer.
 */
export interface StandardSchemaMapOptions<In, Out> extends MapOptions {
  /** The schema that validates values when they are put and read. It must be synchronous. */
  readonly schema: StandardSchema<In, Out>;
  /** Converts a value, as given to `put`, to and from bytes; JSON by default. */
  readonly codec?: Codec<In>;
}

/**
 * Options of a map without a schema. Values may be anything that the codec can encode; without a
 * codec, anything that JSON can express.
 */
export interface PlainMapOptions<T> extends MapOptions {
  /**
   * Validates values when they are put and when they are read. Any result other than `true` rejects
   * the value.
   */
  readonly validate?: ((value: T) => boolean) | ((value: unknown) => value is T);
  /** Converts a value to and from bytes; JSON by default. */
  readonly codec?: Codec<T>;
}

/** An entry of a map. */
export interface MapEntry<T> {
  readonly key: string;
  readonly value: T;
  /** The revision that last changed the entry. */
  readonly revision: number;
}

/** A stored value that the schema or codec rejects. Lists of the map and its `size` omit it. */
export interface InvalidMapEntry {
  /** The key as text. Bytes that are not valid UTF-8 appear as U+FFFD. */
  readonly key: string;
  readonly revision: number;
  readonly issues: readonly ValueIssue[];
}

/** A change that a subscription yields. */
export type MapEvent<T> =
  | { readonly type: 'put'; readonly key: string; readonly value: T; readonly revision: number }
  | { readonly type: 'remove'; readonly key: string; readonly revision: number }
  /**
   * The schema or codec rejects the new value. `get` throws until the key has a valid value.
   */
  | ({ readonly type: 'invalid' } & InvalidMapEntry);

/** Options of `subscribe`. */
export interface MapSubscribeOptions {
  /** Begin with all entries as of one revision, followed by the changes after it. */
  readonly initial?: boolean;
  /**
   * First revision to include. By default the subscription begins with the next one. Cannot be
   * combined with `initial`.
   */
  readonly from?: number;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal;
}

/**
 * The changes of a map, in order, without gaps or repeats, also across reconnects and leader
 * changes. A change is visible in the map by the time it is yielded. A subscription has the same
 * backpressure as a watch. It ends without an error when the map is dropped or detached.
 *
 * Throws `compacted` if the history no longer reaches back far enough, and `overrun` if a revision
 * is too large to send. Both errors carry `resumeFrom`, the revision at which to continue.
 * Subscribe again with `initial` to miss nothing.
 */
export interface MapSubscription<T> extends AsyncIterable<MapEvent<T>>, AsyncDisposable {
  /** Resolves once the subscription is active: it will yield all changes after this revision. */
  readonly started: Promise<{ readonly revision: number }>;
  close(): Promise<void>;
}

/**
 * A map that is open in this process, which holds a decoded copy of all its values. Plain data is
 * frozen. Synchronous methods read this local copy. A watch keeps the copy up to date, so it may be
 * slightly stale, but changes made through this object are visible immediately. `fetch` and
 * `fetchAll` read from the cluster.
 *
 * The map closes in this process when any client drops it, when it is detached, or when the session
 * it was opened for ends. Then `signal` aborts, and all methods throw or reject with the reason. If
 * the registry's own session ends, it is replaced and the map stays open. However, a map with
 * `persist: false` may have been dropped by then if no other session had it open.
 */
export interface RegistryMap<Out, In = Out> extends AsyncDisposable {
  readonly name: string;
  /**
   * The revision that created the map. It distinguishes the map from a later one of the same name.
   */
  readonly createRevision: number;
  /**
   * Aborts when the map closes. The reason is `no-such-map` (dropped), `closed`, `session-expired`,
   * or another error that stopped the updates of the local copy.
   */
  readonly signal: AbortSignal;
  /** The revision up to which this process's copy of the map contains all changes. */
  readonly revision: number;
  readonly size: number;
  /** Throws `invalid-value` if the stored value fails the schema or codec. */
  get(key: string): Out | undefined;
  /** Whether the key has a value, valid or not. */
  has(key: string): boolean;
  /** The keys of all valid values, in byte order. `entries` and `toList` use the same order. */
  keys(): readonly string[];
  entries(): readonly MapEntry<Out>[];
  /** All entries as pairs, ready for `new Map`. */
  toList(): readonly (readonly [key: string, value: Out])[];
  /**
   * The stored values that the schema or codec rejects, for example because another version of the
   * program or a plain `put` wrote them.
   */
  invalid(): readonly InvalidMapEntry[];
  /**
   * Reads a value from the cluster. Rejects with `invalid-value` if it fails the schema or codec.
   */
  fetch(key: string, options?: ReadOptions): Promise<Out | undefined>;
  /** Reads all valid entries from the cluster, as of one revision. */
  fetchAll(options?: ReadOptions): Promise<readonly MapEntry<Out>[]>;
  /**
   * Validates a value, then puts it. Rejects with `invalid-value`, which carries the schema's
   * `issues`, before anything is sent. Rejects with `too-large` if it exceeds the registry's
   * limits.
   */
  put(key: string, value: Accepted<In>, options?: WriteOptions): Promise<MapEntry<Out>>;
  /** Removes an entry, and resolves to whether it existed. */
  remove(key: string, options?: WriteOptions): Promise<boolean>;
  /** The same as `remove`. */
  delete(key: string, options?: WriteOptions): Promise<boolean>;
  /**
   * Yields the changes of the map as they are committed.
   *
   * @example
   * for await (const event of flags.subscribe({ initial: true })) {
   *   if (event.type === 'put') apply(event.key, event.value);
   * }
   */
  subscribe(options?: MapSubscribeOptions): MapSubscription<Out>;
  /**
   * Closes the map in this process, for all code that uses it. A map with `persist: false` is
   * dropped when no other session has it open.
   */
  detach(options?: CallOptions): Promise<void>;
  /** Removes the map and all its entries from the cluster. */
  drop(options?: CallOptions): Promise<void>;
}

/** A map as `maps` lists it. */
export interface MapDetails {
  readonly name: string;
  readonly persist: boolean;
  readonly prune: boolean;
  /** The revision that created the map. */
  readonly createRevision: number;
}

/**
 * A map in its stored form, for tools. Nothing is opened or cached, and there is no schema. Values
 * are encoded as in `Registry.put`; a map opened without a codec parses them as JSON. Calls reject
 * with `no-such-map` if the map does not exist.
 */
export interface RawMap {
  readonly name: string;
  details(options?: ReadOptions): Promise<MapDetails>;
  get(key: string, options?: ReadOptions): Promise<RegistryRecord | undefined>;
  /** Yields all entries in key order as of one revision, reading them in pages. */
  records(options?: ReadOptions): AsyncIterable<RegistryRecord>;
  /**
   * Puts an entry. A map with `prune: true` requires `session`, the session whose end removes the
   * entry.
   */
  put(key: string, value: Value | object, options?: WriteOptions): Promise<RegistryRecord>;
  /** Removes an entry, and resolves to whether it existed. */
  remove(key: string, options?: WriteOptions): Promise<boolean>;
  subscribe(options?: MapSubscribeOptions): MapSubscription<Uint8Array>;
  drop(options?: CallOptions): Promise<void>;
}

/** The methods of a registry that deal with maps. */
export interface RegistryMaps {
  /**
   * Opens a map, creating it if it does not exist, and resolves once the local copy is complete. A
   * second call with the same options returns the same map. A call with other options or another
   * schema rejects with `map-conflict`.
   *
   * @example
   * const flags = await registry.map('flags', {
   *   schema: z.object({ enabled: z.boolean(), share: z.number().min(0).max(1).default(1) }),
   * });
   * await flags.put('new-checkout', { enabled: true });
   * if (flags.get('new-checkout')?.enabled) console.log('the new checkout is on');
   */
  map<Schema extends z.core.$ZodType>(
    name: string,
    options: SchemaMapOptions<Schema>,
  ): Promise<RegistryMap<z.output<Schema>, z.input<Schema>>>;
  map<In, Out>(
    name: string,
    options: StandardSchemaMapOptions<In, Out>,
  ): Promise<RegistryMap<Out, In>>;
  map<T = JsonValue>(name: string, options?: PlainMapOptions<T>): Promise<RegistryMap<T>>;
  /** Returns a map in its stored form without opening it, for tools. */
  rawMap(name: string): RawMap;
  /** Returns all maps in the order of their names. */
  maps(options?: ReadOptions): Promise<readonly MapDetails[]>;
}
